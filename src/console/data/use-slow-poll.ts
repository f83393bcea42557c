import { useRef } from 'preact/hooks';
import type { StreamEvent } from './stream-messages.js';

const heartbeatsPerRead = 5;

/** An `outdates` for what has no events and is not cheap to read: every 10 s. */
export function useSlowPoll(): (event: StreamEvent) => boolean {
  const heartbeats = useRef(0);
  return (event) => event.name === 'heartbeat' && ++heartbeats.current % heartbeatsPerRead === 0;
}
