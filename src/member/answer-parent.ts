import type { Replica } from '../replica/types.js';
import { type ReadyAnswer, readyQuestion } from './parent-channel.js';

const readMs = 1_000;

/** To be called when the ports are open. Node.js keeps a question that came earlier. */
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
      // A parent that is gone stops the member in another way.
      process.send?.(answer, undefined, undefined, () => {});
    });
  });
}
