import type { QuorateError } from '../../base/errors.js';
import type { Principal } from '../../base/ids.js';
import type { OutcomeCallback, Replica, RequestHandle } from '../types.js';

export type RetryLookup = Pick<Replica, 'machine' | 'readBarrier'>;

/**
 * Rejects a command that exceeds the quota, unless it is a retry of one that was already applied. A retry gets the
 * original response, and a read barrier ensures that this member knows about it.
 * @param resubmit replicates the command despite the quota
 */
export function rejectUnlessRetry(
  replica: RetryLookup,
  rejection: QuorateError,
  requestId: string,
  deadlineMs: number,
  done: OutcomeCallback,
  resubmit: () => RequestHandle,
  principal?: Principal,
): RequestHandle {
  if (requestId === '') {
    done(rejection, undefined);
    return { cancel() {} };
  }
  let resubmitted: RequestHandle | undefined;
  const barrier = replica.readBarrier(deadlineMs, (error) => {
    if (!error && replica.machine.hasCachedOutcome(requestId, principal)) resubmitted = resubmit();
    else done(error ?? rejection, undefined);
  });
  return { cancel: () => (resubmitted ?? barrier).cancel() };
}
