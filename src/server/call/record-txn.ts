/**
 * How a protocol changes records of its own: it reads them as this member has them, and says what they are to be; the txn then takes effect only if all that was
 * read is still so, else it is made anew (software transactional memory, as in etcd's clientv3/concurrency). So the machine needs no rules for each protocol.
 */

import { randomBytes } from 'node:crypto';
import { asBuffer } from '../../base/bytes.js';
import { QuorateError } from '../../base/errors.js';
import {
  type Key,
  keyOf,
  type LeaseId,
  MEMBER,
  NO_LEASE,
  type Revision,
  revision as revisionOf,
} from '../../base/ids.js';
import { since } from '../../base/levels.js';
import { limits } from '../../base/limits.js';
import { prefixRange } from '../../base/ranges.js';
import { maxRecordsAt } from '../../core/machine/commands/txn-validation.js';
import { asError } from '../../core/machine/failure.js';
import { current, rangeQuery } from '../../core/machine/kv/range-query.js';
import type { Machine } from '../../core/machine/machine.js';
import { isObject, type JsonObject, objectBytes, parseObject } from '../../core/machine/registry/json-object.js';
import { withNodeFault } from '../../core/machine/registry/reported-health.js';
import type { Compare, InstanceWrite, NodeFault, Operation, TxnCommand } from '../../core/machine/types.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import { markKey } from '../../core/model/registry-keys.js';
import type { Replica } from '../../replica/types.js';
import type { KeyRange } from '../../replica/watch/types.js';
import type { CommandQueue } from '../../replica/writes/command-queue.js';
import { isRedundant, resultOfWrite } from '../registry/instance-writes.js';
import { leaseCommands, sendWithLeases } from '../registry/txn-fallback.js';
import type { Call } from './call.js';
import { atLevel, levelNotKnown } from './level.js';

/** So often a txn is made anew when others change the same records in the same moment. */
const mostTries = 100;
/** A call starts no further attempt after this long. On a busy member, all attempts together could take minutes. */
const retryForMs = 15_000;

interface CleanUp {
  /** The most records that it writes. */
  readonly records: number;
  readonly step: (txn: RecordTxn) => void;
}

/** What a txn has read and is to write. Each key is written once. */
export class RecordTxn {
  private readonly compares = new Map<string, Compare>();
  private readonly writes = new Map<Key, Operation>();
  /** The keys that were put with each lease. A later write may have replaced one. */
  private readonly attached = new Map<LeaseId, Set<Key>>();
  private readonly instances = new Map<Key, InstanceWrite>();
  /** By the name of the node. */
  private readonly nodeFaults = new Map<string, NodeFault>();
  private readonly grants = new Map<LeaseId, number>();
  private readonly renewals = new Set<LeaseId>();
  private readonly releases = new Set<LeaseId>();
  private readonly cleanUps: CleanUp[] = [];
  private hasPostponed = false;
  private abandoned = false;

  constructor(
    readonly machine: Machine,
    private readonly newLeaseId = randomLeaseId,
  ) {}

  /** As this txn leaves it so far; its revision is not known yet where this txn has written it. Undefined: there is no such key. */
  get(key: Key): KeyVersion | undefined {
    const instance = this.instances.get(key);
    const written = instance ? this.asOperation(instance) : this.writes.get(key);
    if (written?.kind === 'deleteRange') return undefined;
    const found = current(this.machine, key);
    this.expect({ key, end: undefined }, 'equal', found?.modRevision ?? 0);
    if (written?.kind !== 'put') return found;
    const { value, lease } = written;
    const modRevision = revisionOf(this.machine.revision + 1);
    const { createRevision = modRevision, version = 0 } = found ?? {};
    return { key, value, lease, createRevision, modRevision, sub: 0, version: version + 1, deleted: false };
  }

  /** Nothing was put into the range since it was read. */
  unchanged(range: KeyRange): void {
    this.expect(range, 'less', this.machine.revision + 1);
  }

  /** The records of a range as this txn leaves them so far. The txn takes effect only if none is put meanwhile. */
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

  /** The keys that are attached to a lease as this txn leaves them so far. */
  keysOn(lease: LeaseId): readonly Key[] {
    const keys = new Set([...(this.machine.lease(lease)?.keys ?? []), ...(this.attached.get(lease) ?? [])]);
    return lease === NO_LEASE ? [] : [...keys].filter((key) => this.get(key)?.lease === lease);
  }

  /** @param lease that must exist, or that this txn grants */
  put(key: Key, value: string | Uint8Array, lease: LeaseId = NO_LEASE): void {
    this.writes.set(key, putOf(key, typeof value === 'string' ? Buffer.from(value) : value, lease));
    if (lease !== NO_LEASE) this.attached.set(lease, (this.attached.get(lease) ?? new Set<Key>()).add(key));
  }

  delete(key: Key): void {
    this.writes.set(key, deleteOf(key));
  }

  /** No key of it may be put in the same txn. */
  deleteRange({ key, end }: KeyRange): void {
    this.writes.set(`${key}\0${end}` as Key, { kind: 'deleteRange', key, end, prevKv: false });
  }

  /** Registers an instance that has no lease. @param json from `instanceJson` */
  register(key: Key, json: Uint8Array): void {
    this.get(key);
    this.get(markKey(key));
    // The registration is applied first and copies the mark, so the mark has to stay.
    this.writes.delete(markKey(key));
    this.instances.set(key, { action: 'register', key, json, atMs: 0 });
  }

  /** Changes an instance's `address`, or the check results in its `agent`. @param instance as read, with the change */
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

  /** Makes all instances of a node fail or recover. */
  setNodeFault(node: string, fault: NodeFault): void {
    this.nodeFaults.set(node, fault);
    if (this.machine.level >= since.registryTxn) return;
    // Older members cannot do this themselves, so the txn has to read every instance.
    for (const { value } of this.list(prefixRange(fault.index))) {
      const version = this.get(keyOf(asBuffer(value)));
      const changed = version && withNodeFault(parseObject(version.value) ?? {}, fault.reason);
      if (changed) this.update(version.key, changed, fault.atMs);
    }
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

  /** After `command`: the revision of a key that the txn has read and does not write; otherwise undefined. */
  unchangedSince(key: Key): number | undefined {
    const target = this.compares.get(`${key}\0${undefined}`)?.target;
    return target?.kind !== 'modRevision' || this.writes.has(key) || this.instances.has(key) ? undefined : target.value;
  }

  /**
   * Removes records that depend on what this txn changes, of which there may be any number. If the steps do not all fit, they are applied first, in batches,
   * and the txn is then planned again. A step must remove at least one record, and the next plan must not repeat it.
   * @param records the most that the step writes
   */
  cleanUp(records: number, step: (txn: RecordTxn) => void): void {
    this.cleanUps.push({ records, step });
    this.hasPostponed ||= !this.hasRoomFor(records);
    if (!this.hasPostponed) step(this);
  }

  /** The txn to apply before this one is planned again, if any. It too takes effect only if all that this one has read is unchanged. */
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

  /** Half of the limit is left for the rest of the plan. */
  private hasRoomFor(records: number): boolean {
    return this.writes.size + records <= maxRecordsAt(this.machine.level) / 2;
  }

  /** Nothing is to be written after all. */
  abandon(): void {
    this.abandoned = true;
  }

  /** @param writes false: only whether all is as it was read */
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
    const instances = [...this.instances.values()];
    const isNative = this.machine.level >= since.registryTxn;
    if (!isNative) for (const write of instances) success.push(this.asOperation(write));
    const registry = {
      grants: [...this.grants].map(([id, ttlMs]) => ({ id, ttlMs })),
      renewals: [...this.renewals],
      releases: [...this.releases],
      instances: isNative ? instances : [],
      nodeFaults: isNative ? [...this.nodeFaults.values()] : [],
    };
    return { success, registry: Object.values(registry).some(({ length }) => length > 0) ? registry : undefined };
  }

  /** The machine leaves out the instances that the txn writes itself when it applies the fault of a node. */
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

/** If the ID is taken, which is very unlikely, the txn is rejected. */
function randomLeaseId(): LeaseId {
  return (randomBytes(8).readBigUInt64BE() >> 1n).toString(16) as LeaseId;
}

/** Sends a txn; `settled` hears whether it took effect. */
export type Send = (txn: TxnCommand, settled: (succeeded: boolean, revision: Revision) => void) => void;

/**
 * Makes a txn until it takes effect.
 * @param plan what is to be done; what it throws is thrown by the last step, once it is sure that what it has read was so
 * @param done gets what the plan has returned
 */
export function transactBy<T>(
  machine: () => Machine,
  send: Send,
  plan: (txn: RecordTxn) => T,
  done: (result: T, revision: Revision) => void,
  newLeaseId = randomLeaseId,
  triesLeft = mostTries,
): void {
  if (machine().level < since.ownedRecords) throw levelNotKnown();
  if (triesLeft === 0) throw contended();
  const txn = new RecordTxn(machine(), newLeaseId);
  let finish: (revision: Revision) => void;
  let isRefused = false;
  try {
    const result = plan(txn);
    finish = (revision) => done(result, revision);
  } catch (thrown) {
    isRefused = true;
    finish = () => {
      throw thrown;
    };
  }
  const batch = isRefused ? undefined : txn.firstBatch();
  send((batch ?? txn).command(!isRefused), (succeeded, revision) => {
    if (succeeded && !batch) finish(revision);
    else transactBy(machine, send, plan, done, newLeaseId, succeeded ? triesLeft : triesLeft - 1);
  });
}

/** For the member itself. */
export function transactAlone<T>(
  replica: Pick<Replica, 'machine' | 'submit'>,
  queue: CommandQueue,
  plan: (txn: RecordTxn) => T,
  done: (error: unknown, result: T | undefined) => void,
): void {
  const send: Send = (txn, settled) =>
    sendWithLeases(leaseCommands(replica, queue, MEMBER), txn, (sent) => submit(sent, settled));
  const submit: Send = (txn, settled) => {
    replica.submit(
      txn,
      '',
      performance.now() + limits.defaultDeadlineMs,
      (error, outcome) => {
        const result = outcome?.result;
        if (result?.kind !== 'txn') done(error ?? (result?.kind === 'error' && asError(result)), undefined);
        else catching(() => settled(result.succeeded, outcome?.revision ?? replica.machine.revision));
      },
      queue,
      MEMBER,
    );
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

/** For a call: what `plan` and `done` throw is its answer. What the call has required, in `plan` too, is checked again when the txn is applied. */
export function transact<T, Answer>(
  call: Call<Answer>,
  plan: (txn: RecordTxn) => T,
  done: (result: T, revision: Revision) => void,
): void {
  const giveUpAt = performance.now() + retryForMs;
  const send: Send = (txn, settled) => {
    if (performance.now() > giveUpAt) throw contended();
    // The log of a cluster without users, roles and audit is spared them: should users come on meanwhile, the txn is refused.
    const { users, roles } = call.machine.auth;
    const needs = users.size + roles.size > 0 || call.caller.audit ? call.caller.needs : undefined;
    sendWithLeases(call.leaseCommands, { ...txn, needs }, (sent) =>
      call.apply(sent, '', 'txn', ({ succeeded }, revision) => settled(succeeded, revision)),
    );
  };
  atLevel(call, since.ownedRecords, () => transactBy(() => call.machine, send, plan, done));
}

function contended(): QuorateError {
  return new QuorateError('OVERLOADED', 'too many callers change the same records; ask again');
}
