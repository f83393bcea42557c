/**
 * Optimistic transactions with which a protocol updates its own records. A transaction reads local state and buffers
 * its writes. It commits only if everything it read is unchanged, and is retried otherwise (software transactional
 * memory, as in etcd's clientv3/concurrency). The state machine therefore needs no protocol-specific rules.
 */

import { randomBytes } from 'node:crypto';
import { QuorateError } from '../../base/errors.js';
import { type Key, type LeaseId, NO_LEASE, type Revision, revision as revisionOf } from '../../base/ids.js';
import { isObject, type JsonObject, objectBytes, parseObject } from '../../base/json/json-object.js';
import { limits } from '../../base/limits.js';
import { currentVersion, rangeQuery } from '../../core/machine/kv/range-query.js';
import { withNodeFault } from '../../core/machine/registry/reported-health.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { Compare, InstanceWrite, NodeFault, Operation, TxnCommand } from '../../core/machine/types.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import { statusOverrideKey } from '../../core/model/registry-keys.js';
import type { Replica } from '../../replica/types.js';
import type { KeyRange } from '../../replica/watch/types.js';
import type { CommandQueue } from '../../replica/writes/command-queue.js';
import { submitAsMember } from '../../replica/writes/submit.js';
import { isRedundant, resultOfWrite } from '../registry/instance-writes.js';
import type { Call } from './call.js';

/** Maximum attempts for a transaction that conflicts with concurrent writes. */
const maxAttempts = 100;
/** A request starts no further attempt after this long. On a busy member, all attempts together could take minutes. */
const retryForMs = 15_000;

interface CleanUp {
  /** The maximum number of records that the step writes. */
  readonly records: number;
  readonly step: (txn: RecordTxn) => void;
}

/** The read set and the buffered writes of a transaction. Each key is written at most once. */
export class RecordTxn {
  private readonly compares = new Map<string, Compare>();
  private readonly writes = new Map<Key, Operation>();
  /** The keys that were put with each lease. A later write may have replaced one. */
  private readonly attached = new Map<LeaseId, Set<Key>>();
  private readonly instances = new Map<Key, InstanceWrite>();
  /** The health changes of Consul nodes to apply to their instances, keyed by node name. */
  private readonly nodeFaults = new Map<string, NodeFault>();
  private readonly grants = new Map<LeaseId, number>();
  private readonly renewals = new Set<LeaseId>();
  private readonly releases = new Set<LeaseId>();
  private readonly cleanUps: CleanUp[] = [];
  private hasPostponed = false;
  private abandoned = false;

  constructor(
    readonly machine: StateMachine,
    private readonly newLeaseId = randomLeaseId,
  ) {}

  /**
   * Reads a key, including this transaction's own writes, whose revision is only an estimate. Returns undefined if the
   * key does not exist.
   */
  get(key: Key): KeyVersion | undefined {
    const instance = this.instances.get(key);
    const written = instance ? this.asOperation(instance) : this.writes.get(key);
    if (written?.kind === 'deleteRange') return undefined;
    const found = currentVersion(this.machine, key);
    this.expect({ key, end: undefined }, 'equal', found?.modRevision ?? 0);
    if (written?.kind !== 'put') return found;
    const { value, lease } = written;
    const modRevision = revisionOf(this.machine.revision + 1);
    const { createRevision = modRevision, version = 0 } = found ?? {};
    return { key, value, lease, createRevision, modRevision, sub: 0, version: version + 1, deleted: false };
  }

  /** Makes the transaction fail if a key in the range is written before it commits. */
  unchanged(range: KeyRange): void {
    this.expect(range, 'less', this.machine.revision + 1);
  }

  /**
   * Lists a range, including this transaction's own writes. The transaction fails if a key in the range is written
   * before it commits.
   */
  list(range: { readonly key: Key; readonly end: Key }): readonly KeyVersion[] {
    this.unchanged(range);
    const { key, end } = range;
    const stored = this.machine.range(
      rangeQuery(key, end, { revision: this.machine.revision, limit: 0, keysOnly: false }),
    );
    const written = [...this.writes.keys()].filter((each) => each >= key && each < end);
    return [
      ...stored.items.filter((item) => !this.writes.has(item.key)),
      ...written.flatMap((each) => this.get(each) ?? []),
    ];
  }

  /** Returns the keys attached to a lease, including this transaction's own writes. */
  keysOn(lease: LeaseId): readonly Key[] {
    const keys = new Set([...(this.machine.lease(lease)?.keys ?? []), ...(this.attached.get(lease) ?? [])]);
    return lease === NO_LEASE ? [] : [...keys].filter((key) => this.get(key)?.lease === lease);
  }

  /**
   * Buffers a write of a key.
   * @param lease an existing lease, or one that this transaction creates
   */
  put(key: Key, value: string | Uint8Array, lease: LeaseId = NO_LEASE): void {
    this.writes.set(key, putOf(key, typeof value === 'string' ? Buffer.from(value) : value, lease));
    if (lease !== NO_LEASE) this.attached.set(lease, (this.attached.get(lease) ?? new Set<Key>()).add(key));
  }

  delete(key: Key): void {
    this.writes.set(key, deleteOf(key));
  }

  /** Buffers the deletion of a key range. The same transaction must not put any key in the range. */
  deleteRange({ key, end }: KeyRange): void {
    this.writes.set(`${key}\0${end}` as Key, { kind: 'deleteRange', key, end, prevKv: false });
  }

  /** Registers an instance that has no lease. @param json from `instanceJson` */
  register(key: Key, json: Uint8Array): void {
    this.get(key);
    this.get(statusOverrideKey(key));
    // Cancel any buffered write of the instance's status override. The state machine applies the registration first and
    // copies the stored override into the instance, so the override record must not change afterward.
    this.writes.delete(statusOverrideKey(key));
    this.instances.set(key, { action: 'register', key, json, atMs: 0 });
  }

  /**
   * Changes an instance's `address`, or the check results in its `agent` field.
   * @param instance the instance as read, with the change applied
   */
  update(key: Key, instance: JsonObject, atMs: number): void {
    const pending = this.instances.get(key);
    if (pending?.action !== 'register')
      this.instances.set(key, { action: 'update', key, json: objectBytes(instance), atMs });
    else
      this.register(
        key,
        objectBytes(parseObject(pending.json) ?? {}, { address: instance.address, agent: instance.agent }),
      );
  }

  deregister(key: Key): void {
    this.instances.set(key, { action: 'deregister', key, json: new Uint8Array(0), atMs: 0 });
  }

  /** Marks all instances on a node as failing or recovered. */
  setNodeFault(node: string, fault: NodeFault): void {
    this.nodeFaults.set(node, fault);
  }

  /** Call after deleting a node with its instances, so that its fault does not apply to a successor in this txn. */
  forgetNodeFault(node: string): void {
    this.nodeFaults.delete(node);
  }

  /** Returns a new lease, which exists only if the txn takes effect and attaches a key to it. */
  grant(ttlMs: number): LeaseId {
    const id = this.newLeaseId();
    this.grants.set(id, Math.max(1, Math.ceil(ttlMs)));
    return id;
  }

  renew(lease: LeaseId): void {
    this.renewals.add(lease);
  }

  /** Revokes a lease if the txn leaves no key attached to it. */
  release(lease: LeaseId): void {
    if (lease !== NO_LEASE) this.releases.add(lease);
  }

  /** Call after `command`. Returns the revision of a key that the transaction read but does not write, or undefined. */
  unchangedSince(key: Key): number | undefined {
    const target = this.compares.get(`${key}\0${undefined}`)?.target;
    return target?.kind !== 'modRevision' || this.writes.has(key) || this.instances.has(key) ? undefined : target.value;
  }

  /**
   * Removes any number of records that depend on this transaction's changes. If the steps do not all fit in one
   * command, they are applied first, in batches, and the transaction is then planned again. A step must remove at least
   * one record, and the next plan must not repeat it.
   * @param records the maximum number of records that the step writes
   */
  cleanUp(records: number, step: (txn: RecordTxn) => void): void {
    this.cleanUps.push({ records, step });
    this.hasPostponed ||= !this.hasRoomFor(records);
    if (!this.hasPostponed) step(this);
  }

  /**
   * Returns the cleanup batch to apply before this transaction is planned again, if any. The batch also commits only if
   * everything that this transaction read is unchanged.
   */
  firstBatch(): RecordTxn | undefined {
    if (!this.hasPostponed || this.abandoned) return undefined;
    const batch = new RecordTxn(this.machine, this.newLeaseId);
    for (const [key, compare] of this.compares) batch.compares.set(key, compare);
    for (const { records, step } of this.cleanUps) {
      if (!batch.hasRoomFor(records)) break;
      step(batch);
    }
    return batch;
  }

  /**
   * Whether a cleanup step that writes this many records fits. Half of the record limit is reserved for the rest of the
   * transaction.
   */
  private hasRoomFor(records: number): boolean {
    return this.writes.size + records <= limits.recordsPerRegistryTxn / 2;
  }

  /** Discards the transaction's writes. */
  abandon(): void {
    this.abandoned = true;
  }

  /**
   * Builds the command that commits this transaction.
   * @param writes if false, the command only validates the read set
   */
  command(writes: boolean): TxnCommand {
    const { success, registry } = writes && !this.abandoned ? this.changes() : { success: [], registry: undefined };
    return { kind: 'txn', compares: [...this.compares.values()], success, failure: [], ownsRecords: true, registry };
  }

  private changes(): Pick<TxnCommand, 'success' | 'registry'> {
    const success = [...this.writes.values()];
    for (const [key, pending] of this.instances) {
      const write = this.withFaultOfNode(pending);
      if (isRedundant(this.machine, write)) this.instances.delete(key);
      else this.instances.set(key, write);
    }
    const registry = {
      grants: [...this.grants].map(([id, ttlMs]) => ({ id, ttlMs })),
      renewals: [...this.renewals],
      releases: [...this.releases],
      instances: [...this.instances.values()],
      nodeFaults: [...this.nodeFaults.values()],
    };
    return { success, registry: Object.values(registry).some(({ length }) => length > 0) ? registry : undefined };
  }

  /**
   * Applies a change in a Consul node's health to an instance that this transaction writes. The state machine updates
   * the node's other instances, but skips those that the same transaction writes.
   */
  private withFaultOfNode(write: InstanceWrite): InstanceWrite {
    const instance = this.nodeFaults.size > 0 ? parseObject(write.json) : undefined;
    const fault =
      isObject(instance?.agent) && typeof instance.agent.node === 'string' && this.nodeFaults.get(instance.agent.node);
    const changed = instance && fault && withNodeFault(instance, fault.reason);
    return changed ? { ...write, json: objectBytes(changed) } : write;
  }

  private asOperation(write: InstanceWrite): Operation {
    const { action, key } = write;
    const value = resultOfWrite(this.machine, write);
    if (!value) return deleteOf(key);
    return putOf(key, value, action === 'update' ? (this.machine.leaseOf(key) ?? NO_LEASE) : NO_LEASE);
  }

  private expect({ key, end }: KeyRange, operator: Compare['operator'], revision: number): void {
    const compare = { operator, key, end, target: { kind: 'modRevision', value: revision } } as const;
    this.compares.set(`${key}\0${end}`, compare);
  }
}

function putOf(key: Key, value: Uint8Array, lease: LeaseId): Operation {
  return { kind: 'put', key, value, lease, prevKv: false, ignoreValue: false, ignoreLease: false };
}

function deleteOf(key: Key): Operation {
  return { kind: 'deleteRange', key, end: undefined, prevKv: false };
}

/** In the very unlikely case that the ID is already in use, the transaction is rejected. */
function randomLeaseId(): LeaseId {
  return (randomBytes(8).readBigUInt64BE() >> 1n).toString(16) as LeaseId;
}

/** Submits a transaction and calls `settled` with whether it committed. */
export type Send = (txn: TxnCommand, settled: (succeeded: boolean, revision: Revision) => void) => void;

/**
 * Plans and submits a transaction, retrying on conflict.
 * @param plan reads and writes through the transaction; if it throws, the error is rethrown once its reads have been
 * validated
 * @param done receives the plan's return value
 */
export function transactBy<T>(
  machine: () => StateMachine,
  send: Send,
  plan: (txn: RecordTxn) => T,
  done: (result: T, revision: Revision) => void,
  newLeaseId = randomLeaseId,
  attemptsLeft = maxAttempts,
): void {
  if (attemptsLeft === 0) throw contended();
  const txn = new RecordTxn(machine(), newLeaseId);
  let finish: (revision: Revision) => void;
  let hasThrown = false;
  try {
    const result = plan(txn);
    finish = (revision) => done(result, revision);
  } catch (thrown) {
    hasThrown = true;
    finish = () => {
      throw thrown;
    };
  }
  const batch = hasThrown ? undefined : txn.firstBatch();
  send((batch ?? txn).command(!hasThrown), (succeeded, revision) => {
    if (succeeded && !batch) finish(revision);
    else transactBy(machine, send, plan, done, newLeaseId, succeeded ? attemptsLeft : attemptsLeft - 1);
  });
}

/** Runs a transaction on the member's own behalf, outside any request. */
export function transactAsMember<T>(
  replica: Pick<Replica, 'machine' | 'submit'>,
  queue: CommandQueue,
  plan: (txn: RecordTxn) => T,
  done: (error: unknown, result: T | undefined) => void,
): void {
  const send: Send = (txn, settled) => {
    void submitAsMember(replica, txn, {
      queue,
      done({ error, outcome }) {
        if (outcome?.result.kind !== 'txn') return done(error, undefined);
        const { succeeded } = outcome.result;
        catching(() => settled(succeeded, outcome.revision));
      },
    });
  };
  const catching = (step: () => void): void => {
    try {
      step();
    } catch (thrown) {
      done(thrown, undefined);
    }
  };
  catching(() =>
    transactBy(
      () => replica.machine,
      send,
      plan,
      (result) => done(undefined, result),
    ),
  );
}

/**
 * Runs a transaction for a request. An exception in `plan` or `done` becomes the error response. The request's required
 * permissions, including those added in `plan`, are checked again when the transaction is applied.
 */
export function transact<T, Res>(
  call: Call<Res>,
  plan: (txn: RecordTxn) => T,
  done: (result: T, revision: Revision) => void,
): void {
  const giveUpAt = performance.now() + retryForMs;
  const send: Send = (txn, settled) => {
    if (performance.now() > giveUpAt) throw contended();
    // Without users, roles or auditing, the required permissions are omitted to keep the Raft log small. If
    // authentication is enabled in the meantime, the transaction is rejected.
    const { users, roles } = call.machine.auth;
    const needs = users.size + roles.size > 0 || call.caller.audit ? call.caller.needs : undefined;
    call.executeOrFail({ ...txn, needs }, '', 'txn', ({ succeeded }, revision) => settled(succeeded, revision));
  };
  transactBy(() => call.machine, send, plan, done);
}

function contended(): QuorateError {
  return new QuorateError('OVERLOADED', 'too many concurrent updates to the same records; try again');
}
