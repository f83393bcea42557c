import { Code } from '../../base/errors.js';
import { keyBytes, keyOf, revision as revisionOf } from '../../base/ids.js';
import { need } from '../../core/model/grant.js';
import type { Handlers } from '../../server/grpc/handlers.js';
import {
  type LockRequest,
  type LockResponseIn,
  lockService,
  type UnlockRequest,
  type UnlockResponseIn,
} from '../../wire/proto/gen/etcd.js';
import { otherEtcdError } from './errors.js';
import { int64OfLease } from './int64.js';
import {
  type Claim,
  checkSize,
  claimKey,
  claimPrefix,
  firstOf,
  foundIn,
  inSteps,
  needsToClaim,
  putOf,
  rangeOf,
  type Steps,
} from './lock-steps.js';

const noValue = Buffer.alloc(0);

/**
 * Implements the `v3lockpb.Lock` service. The owner of the oldest key under a name holds the lock until the key is
 * deleted or its lease expires.
 */
export function serveLock(table: Handlers): void {
  table.unary(lockService.lock, inSteps(needsToClaim, lock));
  table.unary(
    lockService.unlock,
    inSteps(({ key }) => [need.keys('write', keyOf(key))], unlock),
  );
}

async function lock(steps: Steps, { name, lease: int64 }: LockRequest): Promise<LockResponseIn> {
  const prefix = claimPrefix(name);
  const lease = await steps.lease(int64);
  const key = claimKey(prefix, int64OfLease(lease));
  checkSize(key, noValue);
  const oldest = firstOf(prefix, 'ascend');
  const absent: Claim = { key, createRevision: revisionOf(0) };
  const { result, revision } = await steps.txn(absent, [putOf(key, noValue, lease), oldest], [rangeOf(key), oldest]);
  const own = result.succeeded ? undefined : foundIn(result, 0);
  const claim: Claim = { key, createRevision: own?.createRevision ?? revision };
  const holder = foundIn(result, 1);
  if (!holder || holder.createRevision === claim.createRevision) {
    if (steps.cancelled && !own) await steps.release(claim);
    return { header: steps.headerAt(revision), key: keyBytes(key) };
  }
  try {
    await steps.waitForTurn(prefix, claim);
  } catch (thrown) {
    await steps.release(claim);
    throw thrown;
  }
  if (steps.find({ ...rangeOf(key), keysOnly: true }).length === 0)
    throw otherEtcdError(Code.UNKNOWN, 'mutex: session is expired');
  return { header: steps.header, key: keyBytes(key) };
}

async function unlock(steps: Steps, request: UnlockRequest): Promise<UnlockResponseIn> {
  const key = keyOf(request.key);
  checkSize(key, noValue);
  const { revision } = await steps.submit({ kind: 'deleteRange', key, end: undefined, prevKv: false });
  return { header: steps.headerAt(revision) };
}
