/** `quorate.v1.LockService`. */
import { assert, present } from '../../../base/assert.js';
import { type Key, revision } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { rangeQuery } from '../../../core/machine/kv/range-query.js';
import type { TxnCommand } from '../../../core/machine/types.js';
import { checkLease, checkRequestId, checkTtl } from '../../../core/model/validate.js';
import { RecordTxn } from '../../../server/call/record-txn.js';
import type { UnaryCall } from '../../../server/call/unary-call.js';
import type { Handlers } from '../../../server/grpc/handlers.js';
import { LockState } from '../../../wire/proto/gen/quorate/v1/LockState.js';
import {
  type AcquireLockRequest,
  type AcquireLockResponseIn,
  lockService,
  type ReleaseLockRequest,
  type ReleaseLockResponseIn,
} from '../../../wire/proto/gen/quorate.js';
import { LockQueue } from './queue.js';
import { watchLock } from './watch.js';

export function serveLocks(table: Handlers): void {
  table.unary(lockService.acquire, onAcquire);
  table.serverStream(lockService.watch, watchLock);
  table.unary(lockService.release, onRelease);
}

function onAcquire({ name, ttlMs, requestId }: AcquireLockRequest, call: UnaryCall<AcquireLockResponseIn>): void {
  const queue = new LockQueue(name);
  if (ttlMs !== 0) checkTtl(ttlMs);
  checkRequestId(requestId);
  call.require(queue.permission);
  if (!call.machine.hasCachedOutcome(requestId, call.caller.principal)) queue.checkRoom(call.machine);
  const txn = new RecordTxn(call.machine);
  const granted = txn.grant(ttlMs || limits.lockTtlMs);
  const key = queue.keyOf(granted);
  txn.put(key, '', granted);
  const write = txn.command(true);
  // A retry gets the first attempt's result, and learns that attempt's lease from this read.
  const read = rangeQuery(key, `${key}\0` as Key, { revision: revision(0), limit: 1, keysOnly: true });
  const command: TxnCommand = { ...write, success: [...write.success, read], needs: call.caller.needs };
  call.executeAndReply(command, requestId, 'txn', ({ responses }, header, machine) => {
    const found = responses.at(-1);
    assert(found?.kind === 'range', 'the last operation is the read');
    const { lease, createRevision } = present(found.items[0], 'the key has just been written');
    const { state } = queue.positionOf(machine, lease);
    const leaseTtlMs = state === LockState.LOCK_STATE_ENDED ? 0 : machine.leaseTimes(lease)?.ttlMs;
    return { header, lease, ttlMs: leaseTtlMs, token: createRevision, state };
  });
}

function onRelease(request: ReleaseLockRequest, call: UnaryCall<ReleaseLockResponseIn>): void {
  const queue = new LockQueue(request.name);
  const lease = checkLease(request.lease);
  call.require(queue.permission);
  const key = queue.keyOf(lease);
  const txn = new RecordTxn(call.machine);
  txn.delete(key);
  txn.release(lease);
  const command: TxnCommand = {
    ...txn.command(true),
    // The permission covers only the leases in this queue.
    compares: [{ operator: 'equal', key, end: undefined, target: { kind: 'lease', value: lease } }],
    needs: call.caller.needs,
  };
  call.executeAndReply(command, '', 'txn', (_, header) => ({ header }));
}
