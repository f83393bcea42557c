/** A lock's queue: the raw keys `NAME/LEASE`, in the order of their creation. etcd's lock API uses the same keys. */
import { QuorateError } from '../../../base/errors.js';
import { type Key, keyOfText, type LeaseId, revision } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { prefixEnd, RESERVED_ROOT } from '../../../base/ranges.js';
import { currentVersion, rangeQuery } from '../../../core/machine/kv/range-query.js';
import { isReserved } from '../../../core/machine/kv/reserved.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import { need, type RequiredPermission } from '../../../core/model/grant.js';
import type { KeyVersion } from '../../../core/model/key-version.js';
import { checkAtMost, invalidField, shown } from '../../../core/model/validate.js';
import { LockState } from '../../../wire/proto/gen/quorate/v1/LockState.js';

/** A lease ID as etcd prints it. Other keys under the name are data, or belong to locks with longer names. */
const leaseSuffix = /^-?[0-9a-f]{1,16}$/;

export interface Position {
  readonly state: LockState;
  /** The key just ahead of a waiter. */
  readonly ahead?: Key;
}

/** @throws QuorateError INVALID_FIELD, RESERVED_KEY */
export function checkLockName(name: string, field: string): void {
  if (name === '') throw invalidField(field, 'must not be empty');
  checkAtMost(field, Buffer.byteLength(name), 'bytes', limits.lockNameBytes);
  if (isReserved(keyOfText(`${name}/`)))
    throw new QuorateError('RESERVED_KEY', `keys under ${RESERVED_ROOT} are reserved; choose another lock name`);
}

export class LockQueue {
  private readonly prefix: Key;
  private readonly end: Key;

  /** @throws QuorateError INVALID_FIELD, RESERVED_KEY */
  constructor(private readonly name: string) {
    checkLockName(name, 'name');
    this.prefix = keyOfText(`${name}/`);
    this.end = prefixEnd(this.prefix);
  }

  get permission(): RequiredPermission {
    return need.keys('readwrite', this.prefix, this.end);
  }

  keyOf(lease: LeaseId): Key {
    return (this.prefix + lease) as Key;
  }

  has(machine: StateMachine, lease: LeaseId): boolean {
    return machine.leaseOf(this.keyOf(lease)) === lease;
  }

  /** @throws QuorateError LOCK_QUEUE_FULL */
  checkRoom(machine: StateMachine): void {
    const limit = limits.keysPerLock;
    const { keys } = machine.keysAt({ key: this.prefix, end: this.end, revision: machine.revision, limit });
    if (keys.length < limit) return;
    throw new QuorateError(
      'LOCK_QUEUE_FULL',
      `lock ${shown(this.name)} already has ${limit} waiters or other keys under its name; choose another name`,
    );
  }

  /** No key can appear ahead of an existing one, so a member that has the lease's key needs no read barrier for HELD. */
  positionOf(machine: StateMachine, lease: LeaseId): Position {
    const own = currentVersion(machine, this.keyOf(lease));
    if (own?.lease !== lease) return { state: LockState.LOCK_STATE_ENDED };
    const all = rangeQuery(this.prefix, this.end, { revision: machine.revision, limit: 0, keysOnly: true });
    let ahead: KeyVersion | undefined;
    for (const each of machine.range({ ...all, maxCreateRevision: revision(own.createRevision - 1) }).items)
      if (each.createRevision > (ahead?.createRevision ?? 0) && leaseSuffix.test(each.key.slice(this.prefix.length)))
        ahead = each;
    return ahead ? { state: LockState.LOCK_STATE_WAITING, ahead: ahead.key } : { state: LockState.LOCK_STATE_HELD };
  }
}
