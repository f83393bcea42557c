import { useRef } from 'preact/hooks';
import type { StreamEvent } from './stream-messages.js';

const heartbeatsPerRead = 5;

/** Returns an `outdates` callback that fires every 10 s, for expensive data that has no events. */
export function useSlowPoll(): (event: StreamEvent) => boolean {
  const heartbeats = useRef(0);
  return (event) => event.name === 'heartbeat' && ++heartbeats.current % heartbeatsPerRead === 0;
}
