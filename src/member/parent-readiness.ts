import { isSupervised, type ReadyResponse, readyQuery, stopRequest } from '../base/system/parent-channel.js';
import { requestTermination } from '../base/system/termination-signals.js';
import type { Replica } from '../replica/types.js';

const readTimeoutMs = 1_000;

/** Handles the messages of `quorate up`. Call it once the ports are open; Node.js queues earlier messages. */
export function serveParentReadiness(replica: Replica): void {
  if (!isSupervised()) return;
  process.on('message', (message) => {
    if (message === stopRequest) requestTermination();
    if (message !== readyQuery) return;
    replica.readBarrier(performance.now() + readTimeoutMs, (error) => {
      const { term, leader } = replica.status();
      const response: ReadyResponse = {
        term,
        leader: error ? undefined : replica.members.find(({ id }) => id === leader)?.name,
      };
      // Ignore send errors. They mean that the parent process has exited, which is handled elsewhere and stops the
      // member.
      process.send?.(response, undefined, undefined, () => {});
    });
  });
}
