/**
 * One member's copy of the replicated state, behind the interface that protocols use (types.ts). This class starts,
 * ticks and stops the components (components.ts), and delegates each request to one of them. To follow the work:
 * - a request enters at writes/write-path.ts or read-path.ts;
 * - a peer's message enters at peer-router.ts;
 * - both schedule a turn of raft-driver.ts, which passes Raft's output to persister.ts and applier.ts.
 */
import { LastKnown } from '../base/async/last-known.js';
import type { Faults } from '../base/faults.js';
import type { ClusterId, MemberId, Principal, Revision, Term } from '../base/ids.js';
import type { Command } from '../core/machine/commands/all.js';
import type { StateMachine } from '../core/machine/state-machine.js';
import type { FollowerStatus, Membership } from '../core/raft/types.js';
import type { Snapshot } from '../storage/store.js';
import { replicaBounds } from './bounds.js';
import { type Components, createComponents } from './components.js';
import { steppedAsideError, stoppingError } from './errors.js';
import type { Alarm, Alarms } from './monitor/alarms.js';
import type { DiskStatus } from './monitor/disk-thresholds.js';
import type { MemoryQuotaUsage } from './monitor/quota.js';
import type { ReplicaOptions } from './options.js';
import type { PeerQueries } from './peer-queries.js';
import type { ReadCallback } from './reads.js';
import { loadOf, statusOf } from './report.js';
import { loadMachine } from './snapshots/installer.js';
import type { PeerStatus } from './transport/transport.js';
import type {
  MemberChangeRequest,
  MemberInfo,
  OutcomeCallback,
  Replica,
  ReplicaLoad,
  ReplicaStatus,
  RequestHandle,
  StateRecency,
  ZnodeListener,
} from './types.js';
import type { Hub } from './watch/hub.js';
import type { Subscribers } from './watch/subscribers.js';
import type { CommandQueue } from './writes/command-queue.js';

export class MemberReplica implements Replica {
  readonly waitsUntilCurrent = false;
  readonly clusterId: ClusterId;
  readonly memberId: MemberId;
  readonly memberName: string;
  readonly hub: Hub;
  readonly recency: StateRecency;
  readonly subscribers: Subscribers;
  readonly peerQueries: PeerQueries;
  readonly warnings: Alarms;
  readonly faults: Faults;
  readonly permissionListeners: Set<() => void>;
  readonly znodeListeners: Set<ZnodeListener>;
  readonly stepAsideListeners: Set<() => void>;
  private readonly storeBytes = new LastKnown(() => this.options.store.diskBytes(), 0);

  /** Loads the state machine from the store. Call start() afterwards. */
  static async open(options: ReplicaOptions): Promise<MemberReplica> {
    const { store, stored, bounds = replicaBounds, boundsAt, maxBytes } = options;
    const machine = await loadMachine(store, stored, bounds.valueCacheBytes, boundsAt, maxBytes);
    return new MemberReplica(options, createComponents(options, machine));
  }

  private constructor(
    private readonly options: ReplicaOptions,
    /** For the simulator's checkers. The server sees only the Replica interface. */
    readonly components: Components,
  ) {
    this.clusterId = options.identity.clusterId;
    this.memberId = options.identity.memberId;
    this.memberName = options.identity.memberName;
    this.hub = components.applier.hub;
    this.recency = components.monitors.recency;
    this.subscribers = components.subscribers;
    this.peerQueries = components.peerQueries;
    this.warnings = components.alarms;
    this.faults = components.faults;
    this.permissionListeners = components.applier.permissionListeners;
    this.znodeListeners = components.applier.znodeListeners;
    this.stepAsideListeners = components.monitors.stepAsideListeners;
  }

  // ---- lifecycle ----

  /** Connects to the peers. The owner must call tick() every tickMs from now on. */
  start(): Promise<void> {
    return this.components.router.start();
  }

  /** Advances all timers by one tick. */
  tick(): void {
    const { loop, consensus, writes, persister, peers } = this.components;
    loop.attempt(() => {
      const now = this.options.scheduler.now();
      this.tickRaft(now);
      this.expireRequests(now);
      this.checkCluster(now);
      this.runUpkeep(now);
      // Wake the main loop only if there is work, so that an idle member uses almost no CPU time.
      if (consensus.raft.hasReady() || writes.hasUnsent || persister.isWaiting || peers.isBusy) loop.schedule();
    });
  }

  private tickRaft(now: number): void {
    const { consensus, applier, monitors, writes, reads } = this.components;
    monitors.recency.tick(applier.installing);
    const entered = monitors.updateServingState(writes.isIdle, now);
    if (entered === 'paused') {
      consensus.raft.forgetLeader();
      writes.failAll(steppedAsideError());
      reads.failAll(steppedAsideError());
    }
    if (!monitors.isPaused) consensus.raft.tick();
  }

  private expireRequests(now: number): void {
    const { levelGate, writes, reads, leaderChanges, peers, drains, peerQueries, snapshots } = this.components;
    levelGate.tick(now);
    writes.expire(now);
    reads.tick(now);
    leaderChanges.expire(now);
    peers.expire(now);
    drains.tick();
    peerQueries.expire(now);
    snapshots.tick(now);
  }

  private checkCluster(now: number): void {
    const { consensus, consistencyCheck, peers, monitors, leaderChanges, writes } = this.components;
    // The cached status can be a turn behind, and a deposed leader must not send queries in its successor's term.
    consistencyCheck.tick(consensus.status.role === 'leader' && consensus.raft.status().role === 'leader');
    if (!monitors.isPaused) peers.founding.tick(consensus.raft, this.machine);
    peers.upgrade.run(consensus.raft, this.machine, now);
    if (!monitors.isPaused) consensus.checkRecovery(now);
    leaderChanges.failIfAlone();
    writes.resendIfOverdue(now);
  }

  private runUpkeep(now: number): void {
    const { consensus, persister, slowDisk, overload, backlogs, leaderDuties, monitors, compactor } = this.components;
    monitors.cpuWait.tick(now);
    if (persister.busy) slowDisk.onTick(consensus.raft, consensus.status, this.machine, now);
    overload.tick(now);
    backlogs.tick(now);
    if (consensus.status.role === 'leader' && !monitors.isPaused) leaderDuties.tick(now);
    monitors.measure(now);
    compactor.tick(now);
  }

  /**
   * Stops the loop, fails all pending requests and flushes the applied state. The caller closes the transport and the
   * store.
   */
  async stop(): Promise<void> {
    const { loop, writes, reads, leaderChanges, peers, drains, peerQueries, applier, persister } = this.components;
    if (loop.stopped) return;
    loop.stop();
    const error = stoppingError();
    writes.failAll(error);
    reads.failAll(error);
    leaderChanges.failAll('this member is stopping');
    peers.failAll(error);
    drains.failAll(error);
    peerQueries.expire(Number.POSITIVE_INFINITY);
    applier.release(Number.POSITIVE_INFINITY);
    this.hub.close();
    await persister.idle();
    if (applier.installing) return;
    persister.flush(this.options.scheduler.now(), true);
    await persister.idle();
  }

  // ---- requests ----

  submit(
    command: Command,
    requestId: string,
    deadlineMs: number,
    done: OutcomeCallback,
    queue?: CommandQueue,
    principal?: Principal,
    fingerprint?: number,
  ): RequestHandle {
    return this.components.writes.submit(command, requestId, deadlineMs, done, queue, principal, fingerprint);
  }

  submitPacked(command: Uint8Array, deadlineMs: number, done: OutcomeCallback, queue?: CommandQueue): RequestHandle {
    return this.components.writes.submitPacked(command, deadlineMs, done, queue);
  }

  readBarrier(deadlineMs: number, done: ReadCallback): RequestHandle {
    return this.components.reads.barrier(deadlineMs, done);
  }

  readBarrierAtAnyLevel(deadlineMs: number, done: ReadCallback): RequestHandle {
    if (this.awaitsRoot) return this.readBarrier(deadlineMs, done);
    return this.components.reads.barrierAtAnyLevel(deadlineMs, done);
  }

  waitForRevision(revision: Revision, deadlineMs: number, done: ReadCallback): RequestHandle {
    return this.components.reads.waitForRevision(revision, deadlineMs, done);
  }

  openSnapshot(): Promise<Snapshot> {
    return this.components.snapshots.open();
  }

  transferLeadership(to: MemberId | undefined): Promise<MemberId> {
    return this.components.leaderChanges.transfer(to);
  }

  changeMembership(change: MemberChangeRequest, deadlineMs: number, isAbandoned?: () => boolean): Promise<MemberId> {
    const { loop, peers } = this.components;
    if (loop.stopped) return Promise.reject(stoppingError());
    const changed = peers.add(change, deadlineMs, this.options.scheduler.now(), isAbandoned);
    loop.schedule();
    return changed;
  }

  raiseLevel(deadlineMs: number, isAbandoned?: () => boolean): Promise<number> {
    const { loop, consensus, peers } = this.components;
    if (loop.stopped) return Promise.reject(stoppingError());
    const raised = peers.raiseLevel(
      consensus.raft,
      this.machine,
      deadlineMs,
      this.options.scheduler.now(),
      isAbandoned,
    );
    loop.schedule();
    return raised;
  }

  awaitSubscribers(...[query, deadlineMs, done]: Parameters<Replica['awaitSubscribers']>): RequestHandle {
    const { drains, callbacks } = this.components;
    return drains.add(query, deadlineMs, callbacks.wrap('a drain', done));
  }

  announceCommit(): void {
    if (this.components.consensus.status.role === 'leader') this.options.transport.flush(true);
  }

  /**
   * Call repeatedly while new connections wait long to be accepted.
   * @param sinceMs the connections that arrived before this time have been served. By default, none is known to be.
   */
  reportOverload(sinceMs = Number.NEGATIVE_INFINITY): void {
    const { loop, slowAccepts } = this.components;
    loop.attempt(() => slowAccepts.report(sinceMs));
    loop.schedule();
  }

  // ---- the applied state ----

  get machine(): StateMachine {
    return this.components.applier.machine;
  }

  get eraId(): number {
    return this.machine.era.id;
  }

  get isEmpty(): boolean {
    return this.machine.appliedIndex === 0 || this.awaitsRoot;
  }

  private get awaitsRoot(): boolean {
    return this.components.peers.founding.isPending(this.machine);
  }

  get isBelowMinLevel(): boolean {
    return !this.components.levelGate.isOpen;
  }

  get isBehind(): boolean {
    return this.isBelowMinLevel || this.lacksData;
  }

  get lacksData(): boolean {
    return this.isEmpty || this.components.reads.isCatchingUp;
  }

  get bootstrapWait(): string | undefined {
    return this.options.transport.bootstrapWait?.();
  }

  get isCurrent(): boolean {
    return this.components.isCurrent();
  }

  get differsFromMajority(): boolean {
    return this.components.consistencyCheck.differsFromMajority;
  }

  // ---- Raft and the membership ----

  status(): ReplicaStatus {
    const { consensus, monitors } = this.components;
    return statusOf(consensus.raft.status(), this.machine, monitors.recency, this.options.tickMs);
  }

  followers(): readonly FollowerStatus[] {
    return this.components.consensus.raft.followers();
  }

  get term(): Term {
    return this.components.consensus.status.term;
  }

  get members(): readonly MemberInfo[] {
    return this.components.peers.list;
  }

  get membership(): Membership {
    return this.components.peers.applied;
  }

  get membersHash(): number {
    return this.components.peers.hash;
  }

  get leadsSinceMs(): number | undefined {
    return this.components.leaderDuties.sinceMs;
  }

  get isPartitioned(): boolean {
    return this.components.leaderDuties.isPartitioned;
  }

  /**
   * True once the cluster has had a leader, which means that a peer with an empty data directory may have lost a vote.
   * A candidacy alone does not count, because that would keep the other members out of a new cluster's first election.
   */
  get bootstrapped(): boolean {
    return this.components.consensus.raft.status().lastIndex > 0;
  }

  /** The status that this member sends to peers in the handshake. */
  get peerStatus(): PeerStatus {
    const { consensus, peers, monitors } = this.components;
    const { recovering } = consensus.status;
    const { bootstrapped } = this;
    const history = consensus.history.current;
    return { bootstrapped, recovering, history, ...peers.upgrade.version, quota: monitors.quota.own };
  }

  // ---- monitoring ----

  get alarms(): readonly Alarm[] {
    return this.components.alarms.list;
  }

  get isFull(): boolean {
    return this.components.monitors.isFull;
  }

  get space(): MemoryQuotaUsage {
    return this.components.monitors.quota.space;
  }

  get disk(): DiskStatus | undefined {
    return this.components.monitors.diskSpace.own;
  }

  diskBytes(): Promise<number> {
    return this.storeBytes.get();
  }

  wallMs(): number {
    return this.components.monitors.wallMs();
  }

  hasSteppedAside(member?: MemberId): boolean {
    return this.components.monitors.hasSteppedAside(member);
  }

  hasStalledDisk(member?: MemberId): boolean {
    return this.components.monitors.hasStalledDisk(member);
  }

  hearsFrom(member: MemberId): boolean {
    return this.components.monitors.hearsFrom(member);
  }

  entriesBehind(peer: MemberId): number {
    return this.components.monitors.entriesBehind(peer);
  }

  isActivePeer(peer: MemberId): boolean {
    return this.components.monitors.isActivePeer(peer);
  }

  load(): ReplicaLoad {
    const { writes, reads, stages, monitors, leaderChanges } = this.components;
    return loadOf(writes.counts, reads.counts, stages, monitors, leaderChanges.count);
  }
}
