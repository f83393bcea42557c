import type { QuorateError } from '../../base/errors.js';
import type { Principal } from '../../base/ids.js';
import type { OutcomeCallback, Replica, Waiting } from '../types.js';

/**
 * Rejects a command that exceeds the quota, unless it is a retry of one that was already applied. A retry gets the
 * original response, and a read barrier ensures that this member knows about it.
 * @param resubmit replicates the command despite the quota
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
