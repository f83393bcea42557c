import type { Replica } from '../replica/types.js';
import { type ReadyResponse, readyQuery } from './parent-channel.js';

const readTimeoutMs = 1_000;

/** Handles readiness queries from `quorate up`. Call it once the ports are open; Node.js queues earlier messages. */
export function serveParentReadiness(replica: Replica): void {
  if (!process.connected) return;
  process.on('message', (message) => {
    if (message !== readyQuery) return;
    replica.readBarrier(performance.now() + readTimeoutMs, (error) => {
      const { term, leader } = replica.status();
      const response: ReadyResponse = {
        term,
        leader: error ? undefined : replica.members.find(({ id }) => id === leader)?.name,
      };
      // Send errors are ignored: the parent's exit stops the member by another path.
      process.send?.(response, undefined, undefined, () => {});
    });
  });
}
