import type { QuorateError } from '../../base/errors.js';
import type { Principal } from '../../base/ids.js';
import type { OutcomeCallback, Replica, Waiting } from '../types.js';

/**
 * Answers a command that there is no room for. A repeat of one that was taken before gets its first answer; this member may have to catch up to know of it.
 * @param take replicates the command all the same
 */
export function refuseUnlessKnown(
  replica: Pick<Replica, 'machine' | 'readBarrier'>,
  refusal: QuorateError,
  requestId: string,
  deadlineMs: number,
  done: OutcomeCallback,
  take: () => Waiting,
  principal?: Principal,
): Waiting {
  if (requestId === '') {
    done(refusal, undefined);
    return { cancel() {} };
  }
  let taken: Waiting | undefined;
  const asked = replica.readBarrier(deadlineMs, (error) => {
    if (!error && replica.machine.remembers(requestId, principal)) taken = take();
    else done(error ?? refusal, undefined);
  });
  return { cancel: () => (taken ?? asked).cancel() };
}
