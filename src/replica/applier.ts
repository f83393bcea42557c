/** Owns the state machine and advances it, by applying committed entries or by installing a Raft snapshot. */

import { TimeSlice } from '../base/async/time-slice.js';
import { ExitCode, FatalError } from '../base/errors.js';
import type { Boundary, Faults } from '../base/faults.js';
import type { Index, MemberId, Revision } from '../base/ids.js';
import { KNOWN_LEVEL } from '../base/levels.js';
import type { StateMachine } from '../core/machine/state-machine.js';
import type { StateMachineMeta } from '../core/machine/types.js';
import { type Era, forkRevision } from '../core/model/era.js';
import type { ZnodeEvent } from '../core/model/znode.js';
import type { Entry, HardState, SnapshotMeta } from '../core/raft/types.js';
import { replicaBounds } from './bounds.js';
import { decodeBatch } from './codec/batch-codec.js';
import { createHub } from './hub-setup.js';
import type { Peers } from './membership/peers.js';
import type { WriteStages } from './monitor/stages.js';
import type { ReplicaOptions } from './options.js';
import type { Persister } from './persister.js';
import { SnapshotInstaller } from './snapshots/installer.js';
import type { LogTrimmer } from './snapshots/trimmer.js';
import { tooOldMessage } from './transport/handshake.js';
import type { IncomingSnapshot } from './transport/transport.js';
import type { ZnodeListener } from './types.js';
import type { Hub } from './watch/hub.js';
import type { PendingWrites } from './writes/pending-writes.js';

/** Applying yields to the event loop after a slice, so that heartbeats and requests are not starved. */
const applySlice = { minMs: 5, maxMs: 50, share: 1 };

/** The components that are notified of applied entries. */
export interface ApplierParts {
  readonly persister: Pick<Persister, 'addApplied' | 'dropForInstall' | 'idle'>;
  readonly peers: Pick<Peers, 'applied' | 'onEntry' | 'setApplied' | 'propagate'>;
  readonly proposals: Pick<PendingWrites, 'settle' | 'settleUnknown'>;
  readonly trimmer: Pick<LogTrimmer, 'onApplied' | 'reset'>;
  readonly diskSpace: { writtenBytes: number };
  readonly stages: Pick<WriteStages, 'onApplied'>;
  readonly faults: Faults;
}

export class Applier {
  /** Replaced when a Raft snapshot is installed. */
  machine: StateMachine;
  readonly hub: Hub;
  readonly permissionListeners = new Set<() => void>();
  readonly znodeListeners = new Set<ZnodeListener>();
  /** Metadata of the persisted state machine. Undefined if nothing has been persisted yet. */
  private meta: StateMachineMeta | undefined;
  private committed: Entry[] = [];
  private readonly slice = new TimeSlice(applySlice);
  private replacing = false;
  /** Sorted by index. */
  private readonly awaitingStore: { readonly index: Index; readonly resolve: () => void }[] = [];
  private readonly installer: SnapshotInstaller;
  private readonly watches: Boundary;

  constructor(
    private readonly options: ReplicaOptions,
    machine: StateMachine,
    private readonly parts: ApplierParts,
  ) {
    const { store, stored, bounds = replicaBounds, boundsAt, log } = options;
    this.machine = machine;
    this.meta = stored.machine;
    this.installer = new SnapshotInstaller(store, bounds, log, boundsAt, options.maxBytes);
    this.watches = parts.faults.boundary('watches');
    this.hub = createHub(
      options,
      () => this.machine,
      () => this.meta?.revision ?? (1 as Revision),
      this.watches,
    );
  }

  /** True while a Raft snapshot is being installed. Nothing is written or applied during that time. */
  get installing(): boolean {
    return this.replacing;
  }

  /** True once any applied state has been persisted. */
  get hasPersisted(): boolean {
    return this.meta !== undefined;
  }

  add(committed: readonly Entry[]): void {
    for (const entry of committed) this.committed.push(entry);
  }

  /**
   * Applies committed entries until none are left or the time budget is used up.
   * @param turnStart when this iteration of the replica's main loop started
   * @returns whether anything was applied
   */
  run(turnStart: number): boolean {
    if (this.replacing || this.committed.length === 0) return false;
    const { scheduler } = this.options;
    const sliceEnd = this.slice.start(turnStart);
    let applied = 0;
    for (const entry of this.committed) {
      this.apply(entry, turnStart);
      applied++;
      if (scheduler.now() > sliceEnd) break;
    }
    this.committed = this.committed.slice(applied);
    if (this.committed.length > 0) this.slice.yieldAt(scheduler.now());
    return true;
  }

  private apply(entry: Entry, now: number): void {
    const { persister, peers, proposals, trimmer, diskSpace, stages } = this.parts;
    const { scheduler } = this.options;
    const machine = this.machine;
    const startedAt = scheduler.now();
    const compacted = machine.compactedRevision;
    const forkedAt = forkRevision(machine.era);
    const authRevision = machine.auth.revision;
    peers.onEntry(entry);
    const batch = decodeBatch(entry);
    if (batch.level !== undefined) this.assertSupported(batch.level);
    const applied = machine.apply(batch, this.isOwn);
    persister.addApplied(applied.writes, applied.meta, peers.applied, now);
    trimmer.onApplied(entry, peers.applied);
    diskSpace.writtenBytes += entry.data.length;
    if (entry.kind === 'membership') peers.propagate();
    if (machine.auth.revision !== authRevision) this.onPermissionsChanged();
    if (forkRevision(machine.era) !== forkedAt) this.hub.reset(machine.revision, machine.compactedRevision);
    else if (applied.changes.length > 0) this.hub.publish(applied.changes, machine.revision);
    if (machine.compactedRevision !== compacted) this.hub.compacted(machine.compactedRevision);
    for (const listener of this.znodeListeners) this.publishZnodeEvents(listener, applied.znodeEvents);
    const appliedAt = scheduler.now();
    for (const { sequence, outcome } of applied.outcomes) proposals.settle(sequence, outcome);
    stages.onApplied(startedAt, appliedAt, applied.outcomes.length > 0);
  }

  private publishZnodeEvents(listener: ZnodeListener, events: readonly ZnodeEvent[]): void {
    if (!this.watches.attempt('znode events', () => listener.onEvents(events))) this.dropZnodeEvents(listener);
  }

  private dropZnodeEvents(listener: ZnodeListener): void {
    this.watches.attempt('znode events', () => listener.onEventsLost());
  }

  private onPermissionsChanged(): void {
    for (const listener of this.permissionListeners) listener();
  }

  /**
   * Stops the member if it does not support a feature level that it is about to apply. This is a last line of defense
   * and should never trigger.
   */
  private assertSupported(level: number): void {
    const { knownLevel = KNOWN_LEVEL, identity } = this.options;
    if (level > knownLevel) throw new FatalError(tooOldMessage(identity.memberName, knownLevel, level), ExitCode.DATA);
  }

  private readonly isOwn = (member: MemberId, incarnation: number): boolean =>
    member === this.options.identity.memberId && incarnation === this.options.incarnation;

  /** Called when the state machine has been persisted up to `meta`. */
  onPersisted(meta: StateMachineMeta): void {
    this.meta = meta;
    this.machine.persisted(meta.appliedIndex);
    this.release(meta.appliedIndex);
  }

  /** Resolves once everything applied so far is in the store, which lags slightly behind (persister.ts). */
  stored(): Promise<void> {
    const index = this.machine.appliedIndex;
    if (index <= (this.meta?.appliedIndex ?? 0)) return Promise.resolve();
    return new Promise((resolve) => this.awaitingStore.push({ index, resolve }));
  }

  /** Resolves the stored() promises for indexes up to `upTo`. */
  release(upTo: number): void {
    const { awaitingStore } = this;
    while (awaitingStore[0] !== undefined && awaitingStore[0].index <= upTo) awaitingStore.shift()?.resolve();
  }

  /** Receives a Raft snapshot. `offer` asks Raft whether to accept it. */
  receive(snapshot: IncomingSnapshot, offer: (era: Era) => boolean): Promise<boolean> {
    if (this.replacing) return Promise.resolve(false);
    return this.installer.receive(snapshot, offer);
  }

  /** See SnapshotInstaller.expire. */
  expireTransfer(now: number): void {
    this.installer.expire(now);
  }

  /**
   * Installs the received Raft snapshot. Reads are served from the old state until the new state is loaded.
   * @param onInstalled called once the new state is live, and pending writes and watches have been notified
   */
  async install(meta: SnapshotMeta, hardState: HardState, onInstalled: () => void): Promise<void> {
    const { persister, peers, trimmer } = this.parts;
    this.replacing = true;
    this.committed = [];
    persister.dropForInstall();
    this.hub.replacing();
    const { stored, machine, done } = await this.installer.install(meta, hardState, persister.idle(), this.machine);
    this.machine = machine;
    this.meta = stored.machine;
    trimmer.reset();
    for (const listener of this.znodeListeners) this.dropZnodeEvents(listener);
    peers.setApplied(meta.membership);
    this.replacing = false;
    this.release(machine.appliedIndex);
    this.settleOwn(machine);
    this.onPermissionsChanged();
    this.hub.reset(machine.revision, machine.compactedRevision);
    onInstalled();
    return done();
  }

  /** Settles this member's pending writes that the Raft snapshot already includes. Their outcomes are unknown. */
  private settleOwn(machine: StateMachine): void {
    const { identity, incarnation } = this.options;
    const origin = machine.originState(identity.memberId);
    if (origin?.incarnation === incarnation) this.parts.proposals.settleUnknown(origin.lastSequence);
  }
}
