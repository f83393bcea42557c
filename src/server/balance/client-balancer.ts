/**
 * Spreads clients over the voters and read replicas. Members exchange their client counts, and one with more than its
 * share offers its clients a move. Nothing is exchanged while a cluster has few clients and no read replica.
 */
import type { Boundary } from '../../base/faults.js';
import type { MemberId } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import type { Log } from '../../base/log.js';
import type { MemberInfo, Replica } from '../../replica/types.js';
import type { RebalanceRequest } from '../../wire/proto/gen/quorate.js';
import { PeerQuerier } from '../peer-query/peer-querier.js';
import type { PeerQueryResults } from '../peer-query/queries.js';
import { Excess } from './excess.js';
import { ReplicaLag } from './replica-lag.js';
import { StreamClients } from './stream-clients.js';

type Report = PeerQueryResults['load'];

/** Consecutive rounds in which a member must be healthy before it gets clients, so that a crash loop attracts none. */
const roundsToSettle = 5;
/** A report outlasts two lost rounds, so that one slow response does not move health checks. */
const reportValidMs = 3.5 * limits.balanceRoundMs;

export class ClientBalancer {
  readonly clients = new StreamClients();
  private lag = new ReplicaLag();
  private readonly excess = new Excess();
  private readonly querier: PeerQuerier<'load'>;
  private readonly boundary: Boundary;
  /** The latest report of each other member. */
  private readonly reports = new Map<MemberId, Report & { readonly at: number }>();
  private healthyRounds = new Map<MemberId, number>();
  /** This member's commit index in the previous round. A member that has not applied it yet is catching up. */
  private lastCommitIndex = 0;
  private isLeaderless = false;
  private timer: NodeJS.Timeout | undefined;
  private isStopped = false;

  constructor(
    private readonly replica: Replica,
    private readonly log: Log,
  ) {
    this.querier = new PeerQuerier(replica, 'load');
    this.boundary = replica.faults.boundary('rebalancing', log);
  }

  start(): void {
    this.timer = setInterval(() => void this.boundary.round('clients', () => this.round()), limits.balanceRoundMs);
    this.timer.unref();
  }

  stop(): void {
    this.isStopped = true;
    clearInterval(this.timer);
  }

  /** True if this member is a read replica that lags or is cut off, and so must not serve clients. */
  get isLagging(): boolean {
    return this.lag.isLagging;
  }

  /** The members that clients should spread over: this one, the voters, and the read replicas that are in sync, unless they have stepped aside. */
  get servingMembers(): MemberInfo[] {
    const { members, memberId } = this.replica;
    return members.filter(
      ({ id, learner }) =>
        (!learner || id === memberId || this.isInSyncReplica(id)) && !this.replica.hasSteppedAside(id),
    );
  }

  /** Returns true if the member is a read replica that has recently confirmed that it keeps up. */
  isInSyncReplica(id: MemberId): boolean {
    if (!this.memberOf(id)?.readReplica) return false;
    if (id === this.replica.memberId) return this.report().isHealthy;
    const report = this.reports.get(id);
    return report?.isHealthy === true && performance.now() - report.at < reportValidMs;
  }

  report(): Report {
    const { replica } = this;
    const { leader, lag, recovering, appliedIndex } = replica.status();
    const isInSync = this.memberOf(replica.memberId)?.learner ? this.lag.isInSync : leader !== undefined && !lag;
    const isHealthy =
      isInSync && !recovering && !replica.differsFromMajority && !replica.hasSteppedAside() && !this.isStopped;
    return { clients: this.clients.size, appliedIndex, isHealthy };
  }

  /** Returns the member that the calling client should move to, or undefined if it should stay. */
  takeTarget({ configured, avoid }: RebalanceRequest, connection: object): MemberInfo | undefined {
    if (configured && !takesClients(this.memberOf(this.replica.memberId))) return undefined;
    const id = this.excess.takeTarget(avoid);
    if (id === undefined) return undefined;
    this.clients.noteOffer(connection, performance.now());
    return this.memberOf(id);
  }

  private async round(): Promise<void> {
    const { replica, clients } = this;
    const self = this.memberOf(replica.memberId);
    this.checkLag(self?.readReplica ?? false);
    const mayShed = clients.size >= (takesClients(self) ? limits.rebalanceMinClients : 1);
    const isNeeded = mayShed || this.excess.isShedding || replica.members.some(({ readReplica }) => readReplica);
    const { responses } = await this.querier.queryEach((name) => (isNeeded && name !== self?.name ? null : undefined));
    const leaving = clients.countLeaving(performance.now());
    this.excess.update(clients.size, leaving, this.noteReports(responses), takesClients(self));
    replica.hasExcessClients = this.excess.isShedding;
  }

  private checkLag(isReadReplica: boolean): void {
    const wasLagging = this.isLagging;
    if (isReadReplica) this.lag.check(this.replica.recency.ageMs, this.isLeaderless, performance.now());
    else this.lag = new ReplicaLag();
    if (this.isLagging && !wasLagging)
      this.log.warn({}, 'this read replica lags or is cut off; its clients and health checks move to other members');
  }

  /** Records a round's reports. Returns the client counts of the members that can take more. */
  private noteReports(responses: ReadonlyMap<string, Report>): Map<MemberId, number> {
    const { members } = this.replica;
    const healthyRounds = new Map<MemberId, number>();
    const loads = new Map<MemberId, number>();
    for (const id of this.reports.keys()) if (!this.memberOf(id)) this.reports.delete(id);
    for (const member of members) {
      const report = responses.get(member.name);
      if (!report) continue;
      this.reports.set(member.id, { ...report, at: performance.now() });
      if (!takesClients(member) || !report.isHealthy || report.appliedIndex < this.lastCommitIndex) continue;
      // A client that moved there could wait in its listen backlog, with a lease that is not extended.
      if (this.replica.alarms.some(({ kind, member: id }) => kind === 'overload' && id === member.id)) continue;
      const rounds = (this.healthyRounds.get(member.id) ?? 0) + 1;
      healthyRounds.set(member.id, rounds);
      if (rounds >= roundsToSettle) loads.set(member.id, report.clients);
    }
    this.healthyRounds = healthyRounds;
    this.lastCommitIndex = this.replica.status().commitIndex;
    const voters = members.filter(({ learner }) => !learner).map(({ name }) => responses.get(name));
    this.isLeaderless = voters.filter((report) => report?.isHealthy === false).length > voters.length / 2;
    return loads;
  }

  private memberOf(id: MemberId): MemberInfo | undefined {
    return this.replica.members.find((member) => member.id === id);
  }
}

function takesClients(member: MemberInfo | undefined): boolean {
  return member !== undefined && (!member.learner || member.readReplica === true);
}
