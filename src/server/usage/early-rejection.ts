/** Keeps a loop of writes that exceed a replicated quota out of the Raft log and off the disks. */

import type { Principal } from '../../base/ids.js';
import { wallNow } from '../../base/wall-clock.js';
import type { Command } from '../../core/machine/commands/all.js';
import type { OutcomeCallback, Replica, RequestHandle } from '../../replica/types.js';
import { rejectionError } from './rejections.js';

/**
 * Rejects a command if the state machine would reject it for a quota, and replicates it otherwise. A read barrier comes
 * before a rejection, because this member may not know yet that space was freed, the quota was raised, or the request
 * was already applied.
 */
export function replicateUnlessOverQuota(
  replica: Pick<Replica, 'machine' | 'readBarrier'>,
  { command, requestId, principal }: { command: Command; requestId: string; principal: Principal },
  deadlineMs: number,
  done: OutcomeCallback,
  replicate: () => RequestHandle,
): RequestHandle {
  const check = () => replica.machine.checkQuota(command, principal, wallNow());
  if (!check()) return replicate();
  let replicated: RequestHandle | undefined;
  const barrier = replica.readBarrier(deadlineMs, (error) => {
    if (error) return done(error, undefined);
    const rejection = !replica.machine.hasCachedOutcome(requestId, principal) && check();
    if (rejection) done(rejectionError(rejection), undefined);
    else replicated = replicate();
  });
  return { cancel: () => (replicated ?? barrier).cancel() };
}
