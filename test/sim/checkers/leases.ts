/**
 * Checks that a lease expires with the first entry stamped at or after its deadline and never earlier, that only an
 * overload extends it, that an acknowledged renewal is committed, and that the cluster clock does not outrun real time.
 */

import { type Key, type LeaseId, NO_LEASE } from '../../../src/base/ids.js';
import type { Batch } from '../../../src/core/machine/batch.js';
import { INSTANCE_OVERRIDE_RETENTION_MS, MAINTENANCE_RETENTION_MS } from '../../../src/core/machine/bounds.js';
import type { Command } from '../../../src/core/machine/commands/all.js';
import type { ApplyResult, LeaseState, RevisionChanges, Write } from '../../../src/core/machine/types.js';
import { mayHaveAgent } from '../../../src/core/model/agent-record.js';
import type { KeyVersion } from '../../../src/core/model/key-version.js';
import type { World } from '../world.js';

interface Known {
  readonly ttlMs: number;
  readonly deadline: number;
  readonly renewedAt: number;
  readonly ofMachine: boolean;
}

const ending = new Set(['leaseRevoke', 'deregister', 'register']);

export class Leases {
  private readonly known = new Map<LeaseId, Known>();
  private readonly attached = new Map<Key, LeaseId>();
  private clock = 0;
  /** By lease: the virtual time at which its last acknowledged renewal was sent. */
  private readonly promised = new Map<LeaseId, number>();
  /** By lease: the virtual time at which its last keep-alive was first applied. */
  private readonly keptAlive = new Map<LeaseId, number>();

  /**
   * @param fastest the maximum clock rate relative to real time. Undefined if clocks jump, which disables the real-time
   * check.
   * @param stepMs the maximum advance of the cluster clock between two commits, regardless of the leader's clock
   */
  constructor(
    private readonly world: World,
    private readonly fastest: number | undefined,
    private readonly stepMs: number,
  ) {}

  get count(): number {
    return this.known.size;
  }

  /** Records an acknowledged renewal that was sent at `calledAt`. */
  onRenewed(id: LeaseId, calledAt: number): void {
    if ((this.keptAlive.get(id) ?? -1) < calledAt)
      this.world.violated('leases', `a keep-alive of lease ${id} was acknowledged, but is not committed`);
    this.promised.set(id, Math.max(calledAt, this.promised.get(id) ?? 0));
  }

  /** Called the first time any member applies an entry. */
  onApplied(batch: Batch, { meta, writes, changes }: ApplyResult): void {
    const { clock } = meta;
    for (const { command } of batch.runs.flatMap(({ requests }) => requests))
      if (command.kind === 'leaseKeepAlive') for (const id of command.ids) this.keptAlive.set(id, this.world.now);
    if (batch.runs.length === 0) this.onExpiries(writes, changes, clock);
    for (const each of changes) for (const { current } of each.changes) this.attach(current);
    if (clock < this.clock) this.world.violated('leases', `the cluster clock went back from ${this.clock} to ${clock}`);
    if (clock > this.clock + this.stepMs)
      this.world.violated('leases', `the cluster clock jumped from ${this.clock} to ${clock}`);
    this.clock = clock;
    for (const write of writes) {
      if (write.kind !== 'lease') continue;
      if (write.lease?.extendedMs) this.onExtended(write.id, write.lease, batch);
      else if (write.lease) this.onWritten(write.id, write.lease, clock);
      else this.onEnded(write.id, batch, clock);
    }
    for (const [key, lease] of this.attached)
      if (!this.known.has(lease)) this.world.violated('leases', `key ${key} outlives its lease ${lease}`);
    for (const [id, { deadline }] of this.known)
      if (deadline <= clock)
        this.world.violated('leases', `lease ${id} still exists at ${clock}, after its deadline ${deadline}`);
  }

  private attach(version: KeyVersion): void {
    const { key, lease, deleted } = version;
    if (key.startsWith('/quorate/registry/') && lease === NO_LEASE && !deleted && !mayHaveAgent(version))
      this.world.violated('leases', `instance ${key} is not attached to a lease`);
    if (lease === NO_LEASE) this.attached.delete(key);
    else this.attached.set(key, lease);
  }

  /**
   * In an entry without commands, only keys of expiring leases may be deleted, and self-preservation may write only on
   * internal leases.
   */
  private onExpiries(writes: readonly Write[], changes: readonly RevisionChanges[], clock: number): void {
    const ended = new Set<LeaseId>();
    const ofMachine = new Set<LeaseId>();
    for (const [id, known] of this.known) if (known.ofMachine) ofMachine.add(id);
    for (const write of writes) {
      if (write.kind !== 'lease') continue;
      if (!write.lease) ended.add(write.id);
      else if (write.lease.ofMachine) ofMachine.add(write.id);
    }
    const placed = new Map<Key, LeaseId>();
    for (const { changes: ofRevision } of changes)
      for (const { current } of ofRevision) {
        const lease = placed.get(current.key) ?? this.attached.get(current.key);
        if (!current.deleted) placed.set(current.key, current.lease);
        const right = current.deleted
          ? lease !== undefined && (ended.has(lease) || this.mayRelease(current.key, lease, ofMachine, clock))
          : ofMachine.has(current.lease) && isPreserved(current.key);
        if (!right)
          this.world.violated('leases', `key ${current.key} (lease ${lease ?? 'none'}) changed without a command`);
      }
  }

  /** An internal lease may drop a remembered instance at any time, and a held instance once its deadline has passed. */
  private mayRelease(key: Key, lease: LeaseId, ofMachine: ReadonlySet<LeaseId>, clock: number): boolean {
    if (!ofMachine.has(lease)) return false;
    return key.startsWith('/quorate/guard/') || (this.known.get(lease)?.deadline ?? 0) <= clock;
  }

  private onWritten(id: LeaseId, { ttlMs, deadline, ofMachine }: LeaseState, clock: number): void {
    const before = this.known.get(id);
    const shortened = ofMachine && before !== undefined && deadline < before.deadline;
    if (deadline !== clock + ttlMs && !shortened)
      this.world.violated('leases', `lease ${id} of ${ttlMs} ms was renewed at ${clock} until ${deadline}`);
    const isOverride = ttlMs === INSTANCE_OVERRIDE_RETENTION_MS || ttlMs === MAINTENANCE_RETENTION_MS;
    if (ofMachine && before !== undefined && !shortened && !isOverride)
      this.world.violated('leases', `lease ${id} is internal to the state machine, but was renewed`);
    this.known.set(id, { ttlMs, deadline, renewedAt: clock, ofMachine });
  }

  private onExtended(id: LeaseId, { ttlMs, deadline, via }: LeaseState, { overload }: Batch): void {
    const known = this.known.get(id);
    if (known?.deadline === deadline) return;
    const isSteady = overload?.steady.some(({ member, since }) => member === via && since < (known?.renewedAt ?? 0));
    if (!known || !overload || isSteady || known.ofMachine || deadline > known.renewedAt + 10 * ttlMs)
      this.world.violated('leases', `lease ${id} of ${ttlMs} ms was wrongly extended until ${deadline}`);
    else this.known.set(id, { ...known, deadline });
  }

  private onEnded(id: LeaseId, batch: Batch, clock: number): void {
    const known = this.known.get(id);
    this.known.delete(id);
    if (!known) {
      this.world.violated('leases', `lease ${id} ended but did not exist`);
      return;
    }
    // An internal lease ends with its last key. onApplied checks that no key outlives its lease.
    if (known.ofMachine) return;
    if (batch.runs.some(({ requests }) => requests.some(({ command }) => mayEnd(command, id)))) return;
    if (known.deadline > clock)
      this.world.violated('leases', `lease ${id} ended at ${clock}, before its deadline ${known.deadline}`);
    const promised = this.promised.get(id);
    if (promised === undefined || this.fastest === undefined) return;
    const lived = this.world.now - promised;
    if (lived < known.ttlMs / this.fastest - 1)
      this.world.violated('leases', `lease ${id} of ${known.ttlMs} ms ended ${lived} ms after it was renewed`);
  }
}

function mayEnd(command: Command, lease: LeaseId): boolean {
  if (command.kind !== 'txn' || !command.registry) return ending.has(command.kind);
  const { grants, releases } = command.registry;
  return releases.includes(lease) || grants.some(({ id }) => id === lease);
}

/** Whether self-preservation writes to this key, to remember or relist an instance. */
function isPreserved(key: Key): boolean {
  return key.startsWith('/quorate/guard/') || key.startsWith('/quorate/registry/');
}
