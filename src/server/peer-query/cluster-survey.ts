import type { SeenCredentials } from '../../base/conditions/credentials.js';
import type { MemberId } from '../../base/ids.js';
import type { MemberInfo, Replica } from '../../replica/types.js';
import type { Cluster, Member, MemberReport } from '../../wire/http/cluster.js';
import { localAlarms, memberName } from './local-status.js';
import { PeerQuerier } from './peer-querier.js';
import type { PeerQueryResults } from './queries.js';

export interface Survey {
  readonly cluster: Cluster;
  /** True if a majority works with a leader. Unlike `cluster.hasQuorum`, this member need not be part of it. */
  readonly isLed: boolean;
  readonly credentials: readonly SeenCredentials[];
  /** Tags that change whenever a subscriber on any member connects, disconnects or makes progress. */
  readonly subscribersTags: PeerQueryResults['status']['subscribersTags'];
}

/** Cache lifetime: the members are queried at most once per interval, however many callers there are. */
const freshMs = 1_000;
/**
 * Lag tolerated before a member counts as behind. Reports are not simultaneous, so under load even a healthy member
 * appears to trail.
 */
const toleratedEntries = 500;

/** Collects the status of all members with a peer query. */
export class ClusterSurvey {
  readonly maxTrailingEntries = toleratedEntries;
  private readonly querier: PeerQuerier<'status'>;
  private latest: Promise<Survey> | undefined;
  private staleAt = 0;
  private before: readonly Member[] = [];
  /** The leader and membership when the cached survey started. A change invalidates the cache. */
  private clusterState = '';

  constructor(
    private readonly replica: Replica,
    private readonly name: string,
  ) {
    this.querier = new PeerQuerier(replica, 'status');
  }

  read(): Promise<Survey> {
    const clusterState = `${this.replica.status().leader} ${this.replica.membersHash}`;
    if (this.latest && performance.now() < this.staleAt && clusterState === this.clusterState) return this.latest;
    this.clusterState = clusterState;
    this.staleAt = performance.now() + freshMs;
    this.latest = this.survey();
    return this.latest;
  }

  private async survey(): Promise<Survey> {
    const { replica } = this;
    const atMs = Date.now();
    const { responses: byMember } = await this.querier.queryEach(() => null);
    const responses = [...byMember.values()];
    const committed = committedBy(responses);
    const members = replica.members.map((member) => {
      const report = byMember.get(member.name)?.report;
      return report
        ? this.responsiveMember(member, { ...report, atMs }, committed)
        : this.unresponsiveMember(member, atMs);
    });
    this.before = members.sort((a, b) => (a.name < b.name ? -1 : 1));
    const reported = [...responses.flatMap((each) => each.alarms), ...localAlarms(replica)];
    const alarms = new Map(reported.map((each) => [`${each.kind} ${each.member} ${each.message}`, each]));
    const { revision, compactedRevision } = replica.machine;
    const cluster = {
      name: this.name,
      servedBy: replica.memberName,
      atMs,
      revision,
      compactedRevision,
      ...localClusterState(replica),
      ...quorumOf(members, replica),
      alarms: [...alarms.values()],
      members: members.map((member) => this.withKnownLag(member)),
    };
    const tagOf = (kind: keyof Survey['subscribersTags']) => responses.map((each) => each.subscribersTags[kind]).join();
    return {
      cluster,
      isLed: cluster.hasQuorum || hasLedMajority(members, cluster.majority),
      credentials: responses.flatMap((each) => each.credentials ?? []),
      subscribersTags: { services: tagOf('services'), documents: tagOf('documents') },
    };
  }

  private responsiveMember(member: MemberInfo, report: MemberReport, committed: number): Member {
    const lag = Math.max(0, committed - report.appliedIndex);
    const earlier = this.before.filter((each) => (each.report?.atMs ?? 0) <= report.atMs - freshMs);
    const isTrailing = report.lagging || lag > toleratedEntries || report.appliedIndex < committedBy(earlier);
    const isBehind = !isVoting(report) || isTrailing;
    return {
      ...identityOf(member),
      state: isBehind ? 'behind' : 'upToDate',
      behind: isBehind ? lag : 0,
      connection: 'open',
      report,
    };
  }

  /** The query for a member on a slow link waits behind the log, but its own reports come the other way. */
  private withKnownLag(member: Member): Member {
    const behind = member.state === 'unknown' ? this.replica.entriesBehind(member.id as MemberId) : 0;
    return behind > 0 ? { ...member, state: 'behind', behind } : member;
  }

  private unresponsiveMember(member: MemberInfo, atMs: number): Member {
    const { connection, lostAtMs } = this.replica.peerQueries.linkTo(member.id);
    const known = { ...identityOf(member), behind: 0, connection };
    const before = this.before.find(({ id }) => id === member.id);
    // On a starved host, a query can time out while Raft works. Even this member's own can.
    if (this.replica.hearsFrom(member.id)) return { ...known, state: 'unknown', report: before?.report };
    return {
      ...known,
      state: 'silent',
      silentSinceMs: lostAtMs ?? before?.silentSinceMs ?? atMs,
      report: before?.report,
    };
  }
}

/** Returns the state that every member knows without a query. */
export function localClusterState(replica: Replica) {
  const { machine, space } = replica;
  const exposedZnodes = machine.auth.enabled ? 0 : machine.znodes.records.restricted;
  return {
    level: machine.level,
    quotaBytes: space.quotaBytes,
    quotaMember: memberName(replica, space.member) || undefined,
    ...(machine.era.isDrill && { drill: true }),
    ...(exposedZnodes > 0 && { exposedZnodes }),
  };
}

function identityOf({ id, name, clientAddress, peerAddress, learner = false, readReplica }: MemberInfo) {
  return { id, name, clientAddress, peerAddress, learner, ...(readReplica && { readReplica }) };
}

function committedBy(members: readonly { readonly report?: Pick<MemberReport, 'commitIndex'> }[]): number {
  return Math.max(0, ...members.map(({ report }) => report?.commitIndex ?? 0));
}

function isVoting(report: MemberReport | undefined): boolean {
  return !report?.recovering && !report?.steppedAside && !report?.diskStalled;
}

function hasLedMajority(members: readonly Member[], majority: number): boolean {
  const reports = members.flatMap(({ learner, state, report }) =>
    !learner && (state === 'upToDate' || state === 'behind') && report && isVoting(report) ? report : [],
  );
  const agreeing = (term: number) => reports.filter((each) => each.term === term && each.role !== 'candidate');
  return reports.some(({ role, term }) => role === 'leader' && agreeing(term).length >= majority);
}

function quorumOf(members: readonly Member[], replica: Replica) {
  const status = replica.status();
  const voters = members.filter(({ learner }) => !learner);
  const majority = Math.floor(voters.length / 2) + 1;
  const up = voters.filter(({ state }) => state !== 'silent');
  // The report of a member that was late is old or missing, so the replica's knowledge counts too.
  const isStalled = ({ id, state, report }: Member) =>
    state === 'unknown' ? replica.hasStalledDisk(id as MemberId) : report?.diskStalled;
  const votes = (each: Member) =>
    each.state === 'unknown'
      ? !each.report?.recovering && !isStalled(each) && !replica.hasSteppedAside(each.id as MemberId)
      : isVoting(each.report);
  const spare = up.filter(votes).length - majority;
  const leader = members.find(({ id, state }) => id === status.leader && state !== 'silent');
  // On the leader, also count the responding voters, because a leader takes an election timeout to notice that it has
  // lost quorum. A follower trusts its leader, which may reach more members than the follower does. But a
  // leader also stays in place without a quorum if the missing voters have stalled disks.
  const hasStall = up.some(isStalled);
  const hasQuorum = leader !== undefined && (spare >= 0 || (status.role !== 'leader' && !hasStall));
  return { leader: leader?.name, hasQuorum, voters: voters.length, majority, canLose: Math.max(0, spare) };
}
