/**
 * A member's main loop: it takes Raft's output, persists, sends and applies it, and responds to waiting requests. Each
 * iteration (a turn) handles everything that arrived since the previous one, so batches grow with load.
 */
import type { Index, MemberId } from '../base/ids.js';
import { MEMBER } from '../base/ids.js';
import type { Command } from '../core/machine/commands/all.js';
import type { StateMachine } from '../core/machine/state-machine.js';
import { allMembers } from '../core/raft/membership.js';
import type { EntriesWanted, RaftMessage, Ready, SnapshotMeta } from '../core/raft/types.js';
import { replicaBounds } from './bounds.js';
import type { AlarmKind } from './monitor/alarms.js';
import { DiskCleanup } from './monitor/disk-cleanup.js';
import { SlowDisk } from './monitor/slow-disk.js';
import type { ReplicaOptions } from './options.js';
import { createRaft } from './raft-setup.js';
import { ServingReplica, steppedAsideError, stoppingError } from './serving.js';
import { loadMachine } from './snapshots/installer.js';
import type { DiskMessage, IncomingSnapshot, PeerMessage, PeerStatus } from './transport/transport.js';
import { Forwarding } from './writes/forwarding.js';

/** The clients of a member with one of these alarms move to other members. */
const displacingAlarms: ReadonlySet<AlarmKind> = new Set(['overload', 'corrupt', 'aside']);

export class MemberReplica extends ServingReplica {
  private readonly forwarding: Forwarding;
  private readonly slowDisk: SlowDisk;
  private readonly diskCleanup: DiskCleanup;

  /** Loads the state machine from the store. Call start() afterwards. */
  static async open(options: ReplicaOptions): Promise<MemberReplica> {
    const { store, stored, bounds = replicaBounds, boundsAt, maxBytes } = options;
    return new MemberReplica(options, await loadMachine(store, stored, bounds.valueCacheBytes, boundsAt, maxBytes));
  }

  private constructor(options: ReplicaOptions, machine: StateMachine) {
    super(options, machine);
    this.forwarding = new Forwarding(options, this.pendingWrites, this.leadership, this.persister);
    this.slowDisk = new SlowDisk(options, this.persister, this.leadership);
    this.diskCleanup = new DiskCleanup(this.diskSpace, this.reports, options.store, () => this.now());
  }

  /** Connects to the peers. The owner must call tick() every tickMs from now on. */
  async start(): Promise<void> {
    const { loop } = this;
    this.peers.upgrade.announce(this.machine);
    await this.options.transport.start({
      onMessage: (message) => loop.attempt(() => this.onMessage(message)),
      // This event does not wake the main loop, because any resulting Raft output can wait for the next tick.
      onSending: (peer) => loop.attempt(() => this.raft.peerSending(peer)),
      onConnected: (peer, standing) => loop.attempt(() => this.onConnected(peer, standing)),
      onDisconnected: (peer, refused) => loop.attempt(() => this.onDisconnected(peer, refused)),
      onSnapshot: (snapshot) => this.onSnapshot(snapshot),
      onRemoved: () => this.options.onRemoved?.(),
    });
    this.peers.propagate();
    if (this.options.isLocalCluster) this.campaignOnceConnected();
    this.schedule();
  }

  /**
   * Stops the loop, fails all pending requests and flushes the applied state. The caller closes the transport and the
   * store.
   */
  async stop(): Promise<void> {
    if (this.stopped) return;
    this.loop.stopped = true;
    const error = stoppingError();
    this.pendingWrites.failAll(error);
    this.reads.failAll(error);
    this.transfers.failAll('this member is stopping');
    this.peers.failAll(error);
    this.drains.failAll(error);
    this.peerQueries.expire(Number.POSITIVE_INFINITY);
    this.applier.release(Number.POSITIVE_INFINITY);
    this.hub.close();
    await this.persister.idle();
    if (this.applier.installing) return;
    this.persister.flush(this.now(), true);
    await this.persister.idle();
  }

  // ---- events ----

  /** Advances all timers by one tick. */
  tick(): void {
    this.loop.attempt(() => this.onTick());
  }

  /** Call repeatedly while new connections wait long to be accepted. */
  reportOverload(): void {
    this.loop.attempt(() => this.overload.report());
    this.schedule();
  }

  private onTick(): void {
    const now = this.now();
    this.reports.tick();
    this.updatePhase(now);
    if (!this.isPaused) this.raft.tick();
    this.pendingWrites.expire(now);
    this.reads.expire(now);
    if (this.isEmpty) this.failReadsIfAlone(now);
    this.transfers.expire(now);
    this.peers.expire(now);
    this.updateReconnecting();
    this.drains.tick();
    this.peerQueries.expire(now);
    // `raftStatus` can be a turn behind, and a deposed leader must not send queries in its successor's term.
    this.consistencyCheck.tick(this.raftStatus.role === 'leader' && this.raft.status().role === 'leader');
    this.peers.upgrade.run(this.raft, this.machine, now);
    if (this.raftStatus.recovering && !this.isPaused) this.recovery.tick(now, this.raft.status());
    if (!this.transfers.isEmpty && !this.peers.hasConnectedPeer)
      this.transfers.failAll('no other member can be reached');
    if (this.pendingWrites.isOverdue(now, this.electionMs)) this.pendingWrites.resendAll();
    if (this.persister.busy) this.slowDisk.onTick(this.raft, this.raftStatus, this.machine, now);
    this.overload.tick(now);
    if (this.raftStatus.role === 'leader' && !this.isPaused) this.leaderTick(now);
    this.clocks?.tick(now);
    this.quota.update(this.members, this.reports, this.machine);
    this.diskSpace.tick(now);
    this.compactOld(now);
    this.trim();
    if (!this.applier.installing) this.diskCleanup.run(this.machine, now)?.catch(this.options.onFatal);
    // Wake the main loop only if there is work, so that an idle member uses almost no CPU time.
    const busy = this.raft.hasReady() || this.pendingWrites.hasUnsent || this.persister.isWaiting;
    if (busy || this.peers.isBusy) this.schedule();
  }

  /** True while Raft gets no ticks and messages, because this member has stepped aside. */
  private get isPaused(): boolean {
    return this.stepAside.phase === 'paused';
  }

  private updatePhase(now: number): void {
    const { stepAside, pendingWrites } = this;
    const before = stepAside.phase;
    stepAside.tick(this.raftStatus, pendingWrites.waiting + pendingWrites.sequenced === 0, now);
    if (stepAside.phase === before) return;
    if (before === 'serving')
      for (const listener of this.stepAsideListeners) this.callbacks.attempt('stepping aside', listener);
    if (!this.isPaused) return;
    this.raft.forgetLeader();
    pendingWrites.failAll(steppedAsideError());
    this.reads.failAll(steppedAsideError());
  }

  /** Transfers leadership to a voter that is not about to step aside too. */
  private handOver(): void {
    const { membership, transferTarget } = this.raft.status();
    const successor = this.raft.followers().find(({ id, isSynced }) => {
      const condition = this.reports.conditionOf(id);
      return isSynced && membership.voters.includes(id) && condition?.isActive && !condition.shortage;
    });
    if (transferTarget === undefined) this.raft.transferLeadership(successor?.id);
  }

  private leaderTick(now: number): void {
    if (this.hasSteppedAside()) this.handOver();
    if (this.differsFromMajority) this.raft.transferLeadership(undefined);
    this.peers.bootstrap(this.raft);
    this.leadership.partition.update(this.silentMembers(), now);
    this.leadership.tick(this.servingMembers(), this.machine, now);
    if (!this.persister.busy) this.leadership.proposeUpkeep(this.raft, this.machine, now);
  }

  /** Returns the members that do not respond to this leader, but are not known to be down. */
  private silentMembers(): MemberId[] {
    const heard = [this.memberId, ...this.raft.followers().map(({ id }) => id)];
    const isDown = (id: MemberId) =>
      this.peerQueries.linkTo(id).connection === 'refused' ||
      this.options.transport.isRefusing?.(id) ||
      this.hasSteppedAside(id);
    // A member without a name has never been started.
    return this.members.flatMap(({ id, name }) => (heard.includes(id) || name === '' || isDown(id) ? [] : id));
  }

  /** Returns the members that are serving their clients, as far as this leader knows. */
  private servingMembers(): MemberId[] {
    const synced = this.raft.followers().flatMap(({ id, isSynced }) => (isSynced ? id : []));
    const displaces = (id: MemberId) =>
      this.alarms.some(({ kind, member }) => member === id && displacingAlarms.has(kind));
    return [this.memberId, ...synced].filter((id) => !displaces(id));
  }

  private compactOld(now: number): void {
    const { clock, revision, compactedRevision } = this.machine;
    // Followers track revision ages too, so that a leader change does not restart the retention period.
    const old = this.retention?.sample(clock, revision, compactedRevision);
    const early = this.quotaCompaction.sample(this.machine, now);
    this.quotaCompaction.report(this.machine, now, this.options.log);
    const { role, leader } = this.raftStatus;
    if (!this.retention || leader === undefined) return;
    const isDiskLow = this.diskCleanup.needsCompaction(this.machine, now);
    if (role !== 'leader' && !isDiskLow) return;
    const upTo = isDiskLow || this.quota.needsCompaction(this.machine, now) ? revision : old;
    const commands: Command[] = upTo === undefined ? [] : [{ kind: 'compact', revision: upTo }];
    if (early !== undefined && early > (upTo ?? 0))
      commands.push(...this.quotaCompaction.commands(this.machine, early, this.options.log));
    for (const command of commands) this.submit(command, '', now + this.electionMs, () => {}, this.ownQueue, MEMBER);
  }

  private onMessage(message: PeerMessage): void {
    if (this.firstContact.isStranger(message.from)) return;
    if (message.kind === 'subscribers') {
      this.updateReconnecting();
      this.drains.onMessage(message);
    } else if (message.kind === 'inquiry') this.peerQueries.onMessage(message);
    else if (message.kind === 'contents') this.consistencyCheck.onMessage(message);
    else if (message.kind === 'change') this.peers.onMessage(this.raft, this.machine, message, this.now());
    else if (message.kind === 'clock') this.clocks?.onMessage(message);
    else if (message.kind === 'disk') this.onReport(message);
    else if (message.kind === 'overload') this.overload.onReport(message.from);
    else if (this.isPaused) return;
    else if (message.kind !== 'forward') {
      if (this.raftStatus.recovering) this.recovery.onMessage(message);
      this.raft.step(message);
    } else if (this.raftStatus.role === 'leader') {
      const { from, incarnation, firstSequence, commands } = message;
      this.leadership.add({ member: from, incarnation, firstSequence, commands }, this.machine.originState(from));
    }
    this.schedule();
  }

  private onReport(message: DiskMessage): void {
    const { disk, phase } = this.reports.onMessage(message);
    this.diskSpace.record(message.from, disk);
    if (phase === 'paused') this.raft.peerGone(message.from);
  }

  private onConnected(peer: MemberId, standing: PeerStatus): void {
    if (this.firstContact.onConnected(peer, standing.bootstrapped) && !this.raftStatus.recovering) {
      this.options.log.info({}, 'empty data directory in an existing cluster: catching up before voting');
      this.raft = createRaft(this.options, { ...this.options.stored.hardState, recovering: true });
      this.raftStatus = this.raft.status();
    }
    this.recovery.onConnected(peer, standing);
    this.quota.onConnected(peer, standing.quota);
    this.quota.update(this.members, this.reports, this.machine);
    this.reports.send();
    this.clocks?.onConnected(peer, this.now());
    this.raft.peerConnected(peer);
    this.campaignOnceConnected();
    this.leadership.steady.interrupt(peer);
    this.drains.onConnected(peer);
    this.peerQueries.onConnected(peer);
    this.consistencyCheck.onConnected(peer);
    this.peers.upgrade.run(this.raft, this.machine, this.now());
    if (peer === this.raftStatus.leader) this.pendingWrites.resendAll();
    this.schedule();
  }

  private campaignOnceConnected(): void {
    const peers = allMembers(this.raftStatus.membership).filter((id) => id !== this.memberId);
    if (this.firstContact.completes(peers) && !this.isPaused) this.raft.campaignEarly();
  }

  private onDisconnected(peer: MemberId, refused: boolean): void {
    this.drains.onDisconnected(peer, refused);
    this.peerQueries.onDisconnected(peer, refused);
    if (refused) {
      this.raft.peerGone(peer);
      this.reports.onGone(peer);
    }
    this.schedule();
  }

  private onSnapshot(snapshot: IncomingSnapshot): Promise<boolean> {
    if (this.stopped || this.isPaused || this.firstContact.isStranger(snapshot.from)) return Promise.resolve(false);
    const chunks = this.untilPaused(snapshot.chunks);
    return this.applier.receive({ ...snapshot, chunks, sha256: () => snapshot.sha256() }, () => {
      let wanted = false;
      this.loop.attempt(() => {
        wanted = !this.isPaused && this.raft.snapshotReceived(snapshot.from, snapshot.term, snapshot.meta);
      });
      this.schedule();
      return wanted;
    });
  }

  /** A snapshot can be larger than the space that is left. */
  private async *untilPaused(chunks: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
    for await (const chunk of chunks) {
      if (this.isPaused) throw steppedAsideError();
      yield chunk;
    }
  }

  // ---- the loop ----

  protected turn(): void {
    const now = this.now();
    this.forwarding.run(this.raft, this.raftStatus, this.machine, now);
    this.peers.sendRequests(this.raft, this.machine, now);
    const token = this.reads.nextRound();
    if (token !== undefined) this.raft.readIndex(token);
    while (this.raft.hasReady()) this.handleReady(this.raft.ready());
    // A leader without new entries has only commit index updates to send. It responds to its clients first, and
    // persist() flushes those messages afterwards.
    if (this.raftStatus.role !== 'leader' || this.persister.hasEntries) this.options.transport.flush();
    if (this.applier.run(now)) this.onApplied();
  }

  protected persist(): void {
    // Send first, so that the followers write to their disks in parallel with this member.
    this.options.transport.flush();
    if (!this.applier.installing) this.persister.flush(this.now(), false);
  }

  private handleReady(ready: Ready): void {
    for (const message of ready.messages) this.options.transport.send(message);
    if (ready.hardState) this.hardState = ready.hardState;
    this.firstContact.onReady(ready);
    if (ready.install) this.install(ready.install, ready.persistToken);
    else this.persister.add(ready);
    this.applier.add(ready.committed);
    const committed = ready.committed.at(-1);
    if (committed) this.stages.onCommitted(committed.index);
    for (const { token, index, failed } of ready.readStates)
      this.reads.onReadState(token, index, failed, this.machine.appliedIndex);
    for (const to of ready.snapshotsWanted) this.sendSnapshot(to);
    for (const wanted of ready.entriesWanted) this.loadEntries(wanted);
    if (ready.statusChanged) this.onStatusChanged();
  }

  private onStatusChanged(): void {
    const before = this.raftStatus;
    const status = this.raft.status();
    this.raftStatus = status;
    this.recovery.onStatus(before, status);
    this.peers.setEffective(status.membership);
    const newTerm = status.term !== before.term;
    if (status.role !== 'leader') this.endLeadership();
    else if (before.role !== 'leader' || newTerm) this.beginLeadership();
    if (status.leader === undefined || (status.leader === before.leader && !newTerm)) return;
    this.leadersSeen++;
    this.options.log.info({ leader: this.peers.nameOf(status.leader), term: status.term }, 'leader elected');
    this.pendingWrites.resendAll();
    this.peers.onLeader();
    this.transfers.onLeader(status.leader);
    this.schedule();
  }

  private beginLeadership(): void {
    const { raft, machine, peers } = this;
    const now = this.now();
    const members = this.members.map(({ id }) => id);
    this.leadsSinceMs = this.wallMs();
    this.leadership.begin(raft, machine, members, now);
    peers.upgrade.begin(raft, machine);
    peers.upgrade.run(raft, machine, now);
  }

  private endLeadership(): void {
    this.leadsSinceMs = undefined;
    this.leadership.end();
    this.peers.upgrade.end(this.machine);
  }

  private onApplied(): void {
    const { appliedIndex, revision } = this.machine;
    this.peers.upgrade.announce(this.machine);
    this.quota.onApplied(this.machine);
    this.raft.applied(appliedIndex);
    this.reads.onApplied(appliedIndex, revision);
    this.schedule();
  }

  protected onPersisted(token: number | undefined, messages: readonly RaftMessage[]): void {
    if (this.stopped) return;
    if (token !== undefined) this.raft.persisted(token);
    for (const message of messages) this.options.transport.send(message);
    this.schedule();
  }

  private loadEntries(wanted: EntriesWanted): void {
    this.options.store.readEntries(wanted.first, wanted.last, wanted.maxBytes).then(
      (entries) => {
        if (this.stopped) return;
        this.raft.entriesLoaded(wanted, entries);
        this.schedule();
      },
      (error: unknown) => this.options.onFatal(error),
    );
  }

  // ---- Raft snapshots and log trimming ----

  private sendSnapshot(to: MemberId): void {
    const { term, membership } = this.raftStatus;
    // This member's data has diverged, so its snapshot must not spread. The next leader will send a correct one.
    if (this.differsFromMajority) this.raft.snapshotSent(to, false, { index: 0 as Index, term, membership });
    else
      void this.sender.send(to, this.raftStatus, (ok, meta) => {
        if (this.stopped) return;
        this.raft.snapshotSent(to, ok, meta);
        this.schedule();
      });
  }

  /**
   * Installs a Raft snapshot. Further writes and their messages are held back until it is in place.
   * @param token the persist token that covers the snapshot and its hard state
   */
  private install(meta: SnapshotMeta, token: number | undefined): void {
    this.applier
      .install(meta, this.hardState, () => {
        this.onPersisted(token, []);
        this.reads.onApplied(this.machine.appliedIndex, this.machine.revision);
        this.peers.upgrade.announce(this.machine);
      })
      .catch((error: unknown) => this.options.onFatal(error));
  }

  private trim(): void {
    if (this.applier.installing) return;
    const isDiskLow = (this.disk?.state ?? 'ok') !== 'ok';
    this.trimmer.run(this.raft, this.machine.appliedIndex, isDiskLow)?.catch(this.options.onFatal);
  }
}
