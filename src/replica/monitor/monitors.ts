/** Tracks the memory, disk and clock of this member and its peers, and from those, which members are in service. */
import type { Boundary } from '../../base/faults.js';
import type { MemberId } from '../../base/ids.js';
import { largestConsumerText } from '../../core/machine/quotas/consumers.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { Consensus } from '../consensus.js';
import type { Peers } from '../membership/peers.js';
import type { ReplicaOptions } from '../options.js';
import type { Persister } from '../persister.js';
import type { ClockMessage, PeerStatus, StatusReportMessage } from '../transport/transport.js';
import type { Alarms } from './alarms.js';
import { BrokenLinks } from './broken-links.js';
import { CpuWait } from './cpu-wait.js';
import { DiskSpace } from './disk-space.js';
import { DiskStall } from './disk-stall.js';
import { Quota } from './quota.js';
import { Recency } from './recency.js';
import { type ServingState, StatusReports } from './status-reports.js';
import { StepAside } from './step-aside.js';
import { SyncTime } from './sync-time.js';
import { WallClocks } from './wall-clocks.js';

interface Dependencies {
  readonly consensus: Pick<Consensus, 'raft' | 'status'>;
  readonly persister: Pick<Persister, 'busy'>;
  readonly peers: Pick<Peers, 'list'>;
  readonly alarms: Alarms;
  readonly callbacks: Boundary;
  nameOf(member: MemberId): string;
  reaches(member: MemberId): boolean;
  machine(): StateMachine;
  takesWork(): boolean;
}

export class Monitors {
  readonly quota: Quota;
  readonly diskSpace: DiskSpace;
  readonly diskStall: DiskStall;
  readonly syncTime: SyncTime;
  readonly cpuWait: CpuWait;
  readonly recency: Recency;
  readonly stepAsideListeners = new Set<() => void>();
  private readonly reports: StatusReports;
  private readonly stepAside: StepAside;
  private readonly brokenLinks: BrokenLinks;
  private readonly clocks: WallClocks | undefined;

  constructor(
    private readonly options: ReplicaOptions,
    private readonly deps: Dependencies,
  ) {
    const { log, maxBytes, quotaBytes } = options;
    const { consensus, persister, peers, alarms, nameOf, reaches, machine, takesWork } = deps;
    const self = options.identity.memberId;
    if (options.comparesClocks) this.clocks = new WallClocks(self, options, peers, alarms);
    this.quota = new Quota(self, { log, wall: () => this.wallMs(), maxBytes }, quotaBytes, alarms, nameOf);
    this.reports = new StatusReports(options, {
      appliedIndex: () => machine().appliedIndex,
      membership: () => consensus.status.membership,
      members: () => peers.list,
      ownFitness: () => this.stepAside,
      ownReport: () => this.stepAside.report,
      isCatchingUp: () => consensus.status.recovering || this.recency.lag?.isDisconnected === false,
      reaches,
    });
    const consumerText = (): string => largestConsumerText(machine(), 'disk');
    this.diskSpace = new DiskSpace(self, options, peers, this.reports, alarms, consumerText);
    this.cpuWait = new CpuWait(options);
    this.syncTime = new SyncTime(options);
    const { reports, syncTime } = this;
    this.diskStall = new DiskStall(options, { persister, syncTime, reports, alarms, members: peers });
    this.brokenLinks = new BrokenLinks(options, { reports, alarms, members: peers, reaches });
    this.recency = new Recency(options, {
      consensus,
      reports,
      reaches,
      appliedIndex: () => machine().appliedIndex,
      isReadReplica: () => peers.list.some(({ id, readReplica }) => id === self && readReplica),
    });
    this.stepAside = new StepAside(options, {
      reports: this.reports,
      quota: this.quota,
      stall: this.diskStall,
      alarms,
      members: peers,
      disk: () => this.diskSpace.own,
      isLagging: () => this.recency.lag !== undefined,
      hasWrongClock: () => this.clocks?.isWrong === true,
      reaches,
      machine,
      takesWork,
    });
  }

  /** Returns Unix time in milliseconds, by the clocks of a majority of voters if this member's own is wrong. */
  wallMs(): number {
    return this.clocks ? this.clocks.now() : this.options.scheduler.wall();
  }

  /** True while Raft gets no ticks and messages, because this member has stepped aside. */
  get isPaused(): boolean {
    return this.stepAside.servingState === 'paused';
  }

  get isFull(): boolean {
    return this.quota.isFull || this.diskSpace.headroom <= 0;
  }

  get needsOwnDisk(): boolean {
    return this.reports.needsOwnDisk;
  }

  hasSteppedAside(member = this.options.identity.memberId): boolean {
    return (this.reports.fitnessOf(member)?.servingState ?? 'serving') !== 'serving';
  }

  hasStalledDisk(member = this.options.identity.memberId): boolean {
    return this.reports.fitnessOf(member)?.isStalled === true;
  }

  /** Returns true if a peer's reports arrive, whether or not this member can send to it. */
  getsReportsFrom(peer: MemberId): boolean {
    return this.reports.fitnessOf(peer) !== undefined;
  }

  entriesBehind(peer: MemberId): number {
    return this.reports.entriesBehind(peer);
  }

  /** See StatusReports.couldCommit. */
  couldCommit(member: MemberId): boolean {
    return this.reports.couldCommit(member);
  }

  /** Reports alone do not suffice, because a starved member sends them late. */
  hearsFrom(member: MemberId): boolean {
    if (!this.deps.reaches(member)) return false;
    if (this.reports.fitnessOf(member)) return true;
    const { raft } = this.deps.consensus;
    const { leader, leaderSilenceTicks } = raft.status();
    if (member === leader) return leaderSilenceTicks < this.options.electionTicks;
    return raft.followers().some(({ id }) => id === member);
  }

  /**
   * Returns true if a peer is connected and reports that it is current and can write, so that work may be left to it.
   * A connection alone does not show that, because the peer may be catching up, or cut off from the leader.
   */
  isActivePeer(peer: MemberId): boolean {
    const fitness = this.options.transport.statusOf(peer) && this.reports.fitnessOf(peer);
    return fitness?.isActive === true && fitness.takesWork;
  }

  /** Returns true if a peer is active and not about to step aside. */
  isFitToLead(peer: MemberId): boolean {
    const fitness = this.reports.fitnessOf(peer);
    return fitness?.isActive === true && !fitness.shortage;
  }

  /**
   * Steps aside or returns to service. Call once per tick.
   * @param isIdle true if no write of this member is waiting for its outcome
   * @returns the new serving state, if it has changed
   */
  updateServingState(isIdle: boolean, now: number): ServingState | undefined {
    const { consensus, callbacks } = this.deps;
    this.reports.tick();
    const before = this.stepAside.servingState;
    this.stepAside.tick(consensus.status, isIdle, now);
    if (this.stepAside.servingState === before) return undefined;
    if (before === 'serving')
      for (const listener of this.stepAsideListeners) callbacks.attempt('stepping aside', listener);
    return this.stepAside.servingState;
  }

  /** Takes the measurements that are due. */
  measure(now: number): void {
    this.clocks?.tick(now);
    this.updateQuota();
    this.diskSpace.tick(now);
    this.brokenLinks.tick();
    const { consensus, peers } = this.deps;
    this.diskStall.tick(consensus.status.leader !== undefined && !this.isPaused, this.cpuWait.runMs);
    consensus.raft.setStalled(peers.list.flatMap(({ id }) => (this.hasStalledDisk(id) ? id : [])));
  }

  onConnected(peer: MemberId, status: PeerStatus): void {
    this.quota.onConnected(peer, status.quota);
    this.updateQuota();
    this.reports.send();
    this.clocks?.onConnected(peer, this.options.scheduler.now());
  }

  /** Called while a large message from a peer is arriving. */
  onSending(peer: MemberId): void {
    this.reports.onSending(peer);
    this.recency.onSending(peer);
  }

  onGone(peer: MemberId): void {
    this.reports.onGone(peer);
  }

  onClock(message: ClockMessage): void {
    this.clocks?.onMessage(message);
  }

  /** Records a peer's report, and returns its serving state. */
  onReport(message: StatusReportMessage): ServingState {
    const { disk, servingState, data } = this.reports.onMessage(message);
    this.recency.onReport(data.appliedIndex);
    this.diskSpace.record(message.from, disk);
    return servingState;
  }

  private updateQuota(): void {
    this.quota.update(this.deps.peers.list, this.reports, this.deps.machine());
  }
}
