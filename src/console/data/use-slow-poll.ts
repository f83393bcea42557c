import { useMemo } from 'preact/hooks';
import type { StreamEvent } from './stream-messages.js';

const heartbeatsPerRead = 5;

/** Returns an `outdates` callback that fires every 10 s, for expensive data that has no events. */
export function slowPoll(): (event: StreamEvent) => boolean {
  let heartbeats = 0;
  return (event) => event.name === 'heartbeat' && ++heartbeats % heartbeatsPerRead === 0;
}

export function useSlowPoll(): (event: StreamEvent) => boolean {
  return useMemo(slowPoll, []);
}
