import { now } from '../data/live.js';
import { useStore } from '../data/store.js';
import { ago, clock, duration, timeOfDay } from '../text/times.js';

const forms = {
  ago,
  clock,
  timeOfDay,
  /** The time elapsed since `at`. */
  span: (at: number, until: number) => duration(Math.max(1, Math.floor((until - at) / 1000)) * 1000),
};

/** @param props.at Unix time in milliseconds. */
export function Time({ at, as = 'ago' }: { at: number; as?: keyof typeof forms }) {
  const exact = new Date(at);
  return (
    <time dateTime={exact.toISOString()} title={exact.toString()}>
      {forms[as](at, useStore(now))}
    </time>
  );
}
