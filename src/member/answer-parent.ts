import type { Replica } from '../replica/types.js';
import { type ReadyAnswer, readyQuestion } from './parent-channel.js';

const readMs = 1_000;

/** Handles readiness queries from `quorate up`. Call it once the ports are open; Node.js queues earlier messages. */
export function answerParent(replica: Replica): void {
  if (!process.connected) return;
  process.on('message', (message) => {
    if (message !== readyQuestion) return;
    replica.readBarrier(performance.now() + readMs, (error) => {
      const { term, leader } = replica.status();
      const answer: ReadyAnswer = {
        term,
        leader: error ? undefined : replica.members.find(({ id }) => id === leader)?.name,
      };
      // Send errors are ignored: the parent's exit stops the member by another path.
      process.send?.(answer, undefined, undefined, () => {});
    });
  });
}
