/**
 * The base class of MemberReplica. It constructs the components and implements the API that protocols use: writes,
 * reads, membership changes and status. Event handling and the main loop are in replica.ts.
 */

import { QuorateError } from '../base/errors.js';
import type { Boundary, Faults } from '../base/faults.js';
import { ANONYMOUS, type ClusterId, type MemberId, type Revision, type Term } from '../base/ids.js';
import { since } from '../base/levels.js';
import type { Command } from '../core/machine/commands/all.js';
import { largestConsumerText } from '../core/machine/quotas/consumers.js';
import type { StateMachine } from '../core/machine/state-machine.js';
import { isQuorum } from '../core/raft/quorum.js';
import type { Raft } from '../core/raft/raft.js';
import type { FollowerStatus, HardState, RaftMessage, RaftStatus } from '../core/raft/types.js';
import type { Snapshot } from '../storage/store.js';
import { Applier } from './applier.js';
import { replicaBounds } from './bounds.js';
import { encodeCommand } from './codec/command-codec.js';
import { Drains } from './drains.js';
import { createFaults } from './faults-setup.js';
import { ConsistencyCheck } from './integrity/consistency-check.js';
import { corruptAlarms } from './integrity/corrupt-alarm.js';
import { Loop } from './loop.js';
import { FirstContact } from './membership/first-contact.js';
import { Peers } from './membership/peers.js';
import { catchingUpError, emptyMemberError, RecoveryWatch } from './membership/recovery-watch.js';
import { Transfers } from './membership/transfers.js';
import { type Alarm, Alarms } from './monitor/alarms.js';
import { DiskSpace } from './monitor/disk-space.js';
import type { DiskStatus } from './monitor/disk-thresholds.js';
import { MemberReports } from './monitor/member-reports.js';
import { Overload } from './monitor/overload.js';
import { Quota, type Space } from './monitor/quota.js';
import { Stages } from './monitor/stages.js';
import { StepAside } from './monitor/step-aside.js';
import { WallClocks } from './monitor/wall-clocks.js';
import type { ReplicaOptions } from './options.js';
import { PeerQueries } from './peer-queries.js';
import { Persister } from './persister.js';
import { QuotaCompaction } from './quota-compaction.js';
import { createRaft } from './raft-setup.js';
import { type ReadCallback, Reads } from './reads.js';
import { ReconnectWindow } from './reconnect-window.js';
import { loadOf, statusOf } from './report.js';
import { Retention } from './retention.js';
import { SnapshotSender } from './snapshots/snapshots.js';
import { Trimmer } from './snapshots/trimmer.js';
import type { PeerStatus } from './transport/transport.js';
import type {
  MemberChange,
  MemberInfo,
  OutcomeCallback,
  Replica,
  ReplicaLoad,
  ReplicaStatus,
  Waiting,
  ZnodeListener,
} from './types.js';
import type { Hub } from './watch/hub.js';
import { Subscribers } from './watch/subscribers.js';
import { CommandQueue, type PendingWrite } from './writes/command-queue.js';
import { DiskGate } from './writes/disk-gate.js';
import { Leadership } from './writes/leadership.js';
import { PendingWrites } from './writes/pending-writes.js';
import { maxGrowthOf, QuotaGate, type Rejection } from './writes/quota-gate.js';
import { rejectUnlessRetry } from './writes/quota-rejection.js';

/** Number of election timeouts for which a member that has lost data waits for an intact majority. */
const giveUpElections = 5;
/** Number of election timeouts that the members of a new cluster get to connect, before reads stop waiting for them. */
const connectElections = 2;

export abstract class ServingReplica implements Replica {
  readonly clusterId: ClusterId;
  readonly memberId: MemberId;
  readonly memberName: string;
  readonly hub: Hub;
  readonly subscribers: Subscribers;
  readonly peerQueries: PeerQueries;
  leadsSinceMs: number | undefined;
  protected readonly drains: Drains;
  private readonly reconnectWindow: ReconnectWindow;
  protected raft: Raft;
  protected raftStatus: RaftStatus;
  protected leadersSeen = 0;
  private firstTickAt: number | undefined;
  protected readonly applier: Applier;
  protected readonly electionMs: number;
  protected readonly leadership: Leadership;
  protected readonly persister: Persister;
  protected readonly pendingWrites: PendingWrites;
  protected readonly stages = new Stages(() => this.now());
  /** The queue for commands that the member generates itself, as opposed to client writes. */
  protected readonly ownQueue = new CommandQueue(true);
  protected readonly reads: Reads;
  protected readonly transfers: Transfers;
  protected readonly peers: Peers;
  readonly warnings: Alarms;
  readonly faults: Faults;
  /** An error boundary for request callbacks. They run inside the loop, where an exception would stop the member. */
  protected readonly callbacks: Boundary;
  protected readonly quota: Quota;
  protected readonly overload: Overload;
  protected readonly diskSpace: DiskSpace;
  protected readonly reports: MemberReports;
  protected readonly stepAside: StepAside;
  protected readonly clocks: WallClocks | undefined;
  readonly stepAsideListeners = new Set<() => void>();
  protected readonly consistencyCheck: ConsistencyCheck;
  protected readonly retention: Retention | undefined;
  protected readonly quotaCompaction = new QuotaCompaction();
  protected readonly sender: SnapshotSender;
  protected readonly trimmer: Trimmer;
  protected hardState: HardState;
  protected readonly loop: Loop;
  protected readonly firstContact: FirstContact;
  protected readonly recovery: RecoveryWatch;

  protected constructor(
    protected readonly options: ReplicaOptions,
    machine: StateMachine,
  ) {
    const { identity, stored, store, bounds = replicaBounds, log } = options;
    this.clusterId = identity.clusterId;
    this.memberId = identity.memberId;
    this.memberName = identity.memberName;
    this.hardState = stored.hardState;
    this.firstContact = new FirstContact(stored.fresh);
    const { scheduler, onFatal } = options;
    this.loop = new Loop(scheduler, this.turn.bind(this), this.persist.bind(this), onFatal);
    this.raft = createRaft(options, stored.hardState);
    this.raftStatus = this.raft.status();
    const wall = (): number => this.wallMs();
    this.peers = new Peers({ ...options, scheduler: { ...scheduler, wall } }, this.raftStatus.membership);
    const nameOf = (id: MemberId): string => this.peers.nameOf(id) || `member ${id.toString(16)}`;
    this.warnings = new Alarms(log, nameOf);
    this.faults = createFaults(options, this.warnings);
    this.callbacks = this.faults.boundary('requests');
    if (options.comparesClocks) this.clocks = new WallClocks(this.memberId, options, this.peers, this.warnings);
    const { quotaBytes, maxBytes } = options;
    this.quota = new Quota(identity.memberId, { log, wall, maxBytes }, quotaBytes, this.warnings, nameOf);
    this.reports = new MemberReports(options, {
      level: () => this.machine.level,
      membership: () => this.raftStatus.membership,
      members: () => this.members,
      ownCondition: () => this.stepAside,
      ownReport: () => this.stepAside.report,
    });
    this.diskSpace = new DiskSpace(identity.memberId, options, this.peers, this.reports, this.warnings, () =>
      largestConsumerText(this.machine, 'disk'),
    );
    const currentMachine = (): StateMachine => this.machine;
    this.stepAside = new StepAside(options, {
      reports: this.reports,
      quota: this.quota,
      alarms: this.warnings,
      members: this.peers,
      disk: () => this.disk,
      reaches: (id) => id === this.memberId || options.transport.isConnected(id),
      hasWrongClock: () => this.clocks?.isWrong === true,
      machine: currentMachine,
    });
    const gate = new QuotaGate(
      this.quota,
      currentMachine,
      new DiskGate(this.diskSpace, currentMachine, () => this.now()),
    );
    this.electionMs = options.electionTicks * options.tickMs;
    this.recovery = new RecoveryWatch({
      log,
      giveUpMs: giveUpElections * this.electionMs,
      silenceTicks: 2 * options.electionTicks,
      nameOf,
      isConnected: (id) => options.transport.isConnected(id),
      onUnrecoverable: (others) => options.onUnrecoverable?.(others),
    });
    this.pendingWrites = new PendingWrites(
      bounds,
      () => this.now(),
      (waitMs) => this.stages.queue.record(waitMs),
      { gate, onRejected: (pending, rejection) => this.onRejected(pending, rejection) },
    );
    this.reads = Reads.forIncarnation(options.incarnation);
    this.overload = new Overload(identity.memberId, options, this.peers, this.warnings);
    this.leadership = new Leadership(this.electionMs, bounds.inflightBytes, wall, this.overload, this.stages);
    this.transfers = new Transfers(this.electionMs);
    this.retention = options.retentionMs === undefined ? undefined : new Retention(options.retentionMs);
    this.sender = new SnapshotSender(store, options.transport, log);
    this.trimmer = new Trimmer(store, this.sender, options.keepLogBytes, bounds);
    this.subscribers = new Subscribers(() => this.now());
    this.drains = new Drains(this, options.transport, () => this.now(), !stored.fresh);
    this.reconnectWindow = new ReconnectWindow(() => this.now(), !stored.fresh, options.reconnect);
    this.peerQueries = new PeerQueries({
      memberId: this.memberId,
      incarnation: options.incarnation,
      transport: options.transport,
      level: () => this.machine.level,
      clock: scheduler,
    });
    this.persister = new Persister(store, {
      onPersisted: (token, messages) => this.onPersisted(token, messages),
      onAppliedPersisted: (meta) => {
        this.applier.onPersisted(meta);
        this.consistencyCheck.onPersisted(meta.appliedIndex);
      },
      onSynced: (startedAt) => this.stages.onSynced(startedAt),
    });
    const { persister, peers, pendingWrites, trimmer, stages, faults } = this;
    this.consistencyCheck = new ConsistencyCheck(
      options,
      peers,
      () => this.raft.status(),
      persister,
      (differences) => this.warnings.set('corrupt', corruptAlarms(differences, nameOf)),
      (id) => this.hasSteppedAside(id),
    );
    this.applier = new Applier(options, machine, {
      persister,
      peers,
      proposals: pendingWrites,
      trimmer,
      diskSpace: this.diskSpace,
      stages,
      faults,
    });
    this.hub = this.applier.hub;
  }

  // ---- the loop, implemented in replica.ts ----

  protected abstract turn(): void;
  protected abstract persist(): void;
  protected abstract onPersisted(token: number | undefined, messages: readonly RaftMessage[]): void;

  protected get stopped(): boolean {
    return this.loop.stopped;
  }

  protected schedule(): void {
    this.loop.schedule();
  }

  protected now(): number {
    return this.options.scheduler.now();
  }

  /** Returns Unix time in milliseconds, by the clocks of a majority of voters if this member's own is wrong. */
  wallMs(): number {
    return this.clocks ? this.clocks.now() : this.options.scheduler.wall();
  }

  // ---- the API for protocols ----

  get machine(): StateMachine {
    return this.applier.machine;
  }

  get permissionListeners(): Set<() => void> {
    return this.applier.permissionListeners;
  }

  get znodeListeners(): Set<ZnodeListener> {
    return this.applier.znodeListeners;
  }

  get term(): Term {
    return this.raftStatus.term;
  }

  get members(): readonly MemberInfo[] {
    return this.peers.list;
  }

  get eraId(): number {
    return this.machine.era.id;
  }

  get membersHash(): number {
    return this.peers.hash;
  }

  /**
   * True once the cluster has had a leader, which means that a peer with an empty data directory may have lost a vote.
   * A candidacy alone does not count, because that would keep the other members out of a new cluster's first election.
   */
  get bootstrapped(): boolean {
    return this.raft.status().lastIndex > 0;
  }

  /** The status that this member sends to peers in the handshake. */
  get peerStatus(): PeerStatus {
    const { bootstrapped, raftStatus, peers, quota } = this;
    return { bootstrapped, recovering: raftStatus.recovering, ...peers.upgrade.version, quota: quota.own };
  }

  submit(
    command: Command,
    requestId: string,
    deadlineMs: number,
    done: OutcomeCallback,
    queue?: CommandQueue,
    principal = ANONYMOUS,
    fingerprint = 0,
  ): Waiting {
    const { level } = this.machine;
    const named = level >= since.users ? principal : ANONYMOUS;
    const bytes = encodeCommand(command, requestId, named, level >= since.requestFingerprints ? fingerprint : 0);
    return this.enqueue(bytes, deadlineMs, done, queue, maxGrowthOf(this.machine, command.kind, bytes));
  }

  announceCommit(): void {
    if (this.raftStatus.role === 'leader') this.options.transport.flush(true);
  }

  get isFull(): boolean {
    return this.quota.isFull || this.diskSpace.headroom <= 0;
  }

  submitPacked(command: Uint8Array, deadlineMs: number, done: OutcomeCallback, queue?: CommandQueue): Waiting {
    return this.enqueue(command, deadlineMs, done, queue, maxGrowthOf(this.machine, 'bulk', command));
  }

  private onRejected(pending: PendingWrite, { error, requestId, principal }: Rejection): void {
    const { bytes, deadline } = pending;
    // `pending.done` is read at call time, because the caller may cancel in the meantime.
    const done: OutcomeCallback = (...result) => pending.done?.(...result);
    const repeat = (): Waiting => this.enqueue(bytes, deadline, done, undefined, 0);
    rejectUnlessRetry(this, error, requestId, deadline, done, repeat, principal);
  }

  private enqueue(
    command: Uint8Array,
    deadlineMs: number,
    done: OutcomeCallback,
    queue: CommandQueue | undefined,
    maxGrowth: number,
  ): Waiting {
    const waiting = this.pendingWrites.add(command, deadlineMs, this.callbacks.wrap('a write', done), queue, maxGrowth);
    if (this.stopped) this.pendingWrites.failAll(stoppingError());
    else this.schedule();
    return waiting;
  }

  get isPartitioned(): boolean {
    return this.leadership.partition.isPartitioned(this.now());
  }

  get isEmpty(): boolean {
    return this.machine.appliedIndex === 0;
  }

  get isBehind(): boolean {
    return this.isEmpty || this.isCatchingUp;
  }

  private get isCatchingUp(): boolean {
    return this.hasSteppedAside() || this.recovery.isBehind(this.raftStatus, this.machine.appliedIndex);
  }

  readBarrier(deadlineMs: number, callback: ReadCallback): Waiting {
    const done = this.callbacks.wrap('a read', callback);
    const waiting = this.isCatchingUp ? this.readWithShortDeadline(deadlineMs, done) : this.reads.add(deadlineMs, done);
    if (this.stopped) this.reads.failAll(stoppingError());
    else this.schedule();
    return waiting;
  }

  /** Recovery can take long, so the read fails after one election timeout and the client can try another member. */
  private readWithShortDeadline(deadlineMs: number, done: ReadCallback): Waiting {
    const soon = Math.min(deadlineMs, this.now() + this.electionMs);
    return this.reads.add(soon, (error) => done(error?.reason === 'NO_QUORUM' ? catchingUpError() : error));
  }

  /**
   * Reads wait for a new cluster's first election. If too few peers are reachable for one, this member may instead have
   * lost its disk, and its clients should try the others. Called on each tick while the member is empty.
   */
  protected failReadsIfAlone(now: number): void {
    const { leader, recovering, membership } = this.raftStatus;
    const reaches = (id: MemberId) => id === this.memberId || this.options.transport.isConnected(id);
    this.firstTickAt ??= now;
    if (now - this.firstTickAt < connectElections * this.electionMs) return;
    if (leader === undefined && !recovering && !isQuorum(membership.voters, membership.outgoing, reaches))
      this.reads.failAll(emptyMemberError());
  }

  waitForRevision(revision: Revision, deadlineMs: number, done: (error: QuorateError | undefined) => void): Waiting {
    const callback = this.callbacks.wrap('a read', done);
    const waiting = this.reads.addForRevision(revision, deadlineMs, callback, this.machine.revision);
    if (this.stopped) this.reads.failAll(stoppingError());
    else this.reads.onApplied(this.machine.appliedIndex, this.machine.revision);
    return waiting;
  }

  awaitSubscribers(...[query, deadlineMs, done]: Parameters<Replica['awaitSubscribers']>): Waiting {
    this.updateReconnecting();
    return this.drains.add(query, deadlineMs, this.callbacks.wrap('a drain', done));
  }

  status(): ReplicaStatus {
    return statusOf(this.raft.status(), this.machine, this.options.tickMs);
  }

  followers(): readonly FollowerStatus[] {
    return this.raft.followers();
  }

  get alarms(): readonly Alarm[] {
    return this.warnings.list;
  }

  get differsFromMajority(): boolean {
    return this.consistencyCheck.differsFromMajority;
  }

  hasSteppedAside(member = this.memberId): boolean {
    return (this.reports.conditionOf(member)?.phase ?? 'serving') !== 'serving';
  }

  /**
   * Returns true if a peer is connected and reports that it can write, so that work may be left to it. A connection
   * alone does not show that, because the peer may be cut off from the leader.
   */
  isActivePeer(peer: MemberId): boolean {
    const status = this.options.transport.statusOf(peer);
    // Older versions do not report their condition.
    return (
      status !== undefined && (status.knows < since.stepAside || this.reports.conditionOf(peer)?.isActive === true)
    );
  }

  get space(): Space {
    return this.quota.space;
  }

  get disk(): DiskStatus | undefined {
    return this.diskSpace.own;
  }

  load(): ReplicaLoad {
    return loadOf(this.pendingWrites, this.reads, this.stages, this.leadersSeen);
  }

  protected updateReconnecting(): void {
    const { leader, role } = this.raftStatus;
    if (leader !== undefined) this.reconnectWindow.onLeader(role === 'leader');
    this.subscribers.reconnecting = this.reconnectWindow.isOpen;
  }

  transferLeadership(to: MemberId | undefined): Promise<MemberId> {
    const disksMs = this.raft.pace().patience * this.options.tickMs;
    const transferred = this.transfers.request(this.raft, to, this.now(), disksMs);
    this.schedule();
    return transferred;
  }

  changeMembership(change: MemberChange, deadlineMs: number, isAbandoned?: () => boolean): Promise<MemberId> {
    if (this.stopped) return Promise.reject(stoppingError());
    const changed = this.peers.add(change, deadlineMs, this.now(), isAbandoned);
    this.schedule();
    return changed;
  }

  raiseLevel(deadlineMs: number, isAbandoned?: () => boolean): Promise<number> {
    if (this.stopped) return Promise.reject(stoppingError());
    const raised = this.peers.raiseLevel(this.raft, this.machine, deadlineMs, this.now(), isAbandoned);
    this.schedule();
    return raised;
  }

  async openSnapshot(): Promise<Snapshot> {
    if (!this.stopped) await this.applier.stored();
    if (this.stopped) throw stoppingError();
    if (this.isCatchingUp) throw catchingUpError();
    if (this.applier.hasPersisted) return this.options.store.openSnapshot();
    throw new QuorateError('MEMBER_STARTING', 'this member has not applied anything yet; try again');
  }

  diskBytes(): Promise<number> {
    return this.options.store.diskBytes();
  }
}

/** Clients of every version fail over on MEMBER_STOPPING. */
export function steppedAsideError(): QuorateError {
  return new QuorateError(
    'MEMBER_STOPPING',
    'this member has stepped aside for lack of disk space or memory, or because its clock is wrong; use another member',
  );
}

export function stoppingError(): QuorateError {
  return new QuorateError('MEMBER_STOPPING', 'this member is stopping; try another member');
}
