/**
 * How recent this member's state is. It keeps two facts, and everything else is a threshold on them:
 * 1. The age: the time since this member sent the newest read index request whose index it has applied. Queues, late
 *    timers and deposed leaders can only make it too old.
 * 2. Whether another member may be better off: a peer has applied entries that this member lacks, it has no two-way
 *    contact with a leader, or the leader's messages arrive late. The age alone does not show that, because all members
 *    can be slow at once.
 */
import type { MemberId } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { reachedByQuorum } from '../../core/raft/quorum.js';
import type { RaftMessage, RaftStatus } from '../../core/raft/types.js';
import type { Consensus } from '../consensus.js';
import { electionMsOf, type ReplicaOptions } from '../options.js';
import type { MemberLag, StateRecency } from '../types.js';
import type { StatusReports } from './status-reports.js';
import { UnappliedIndexes } from './unapplied-indexes.js';

const never = Number.NEGATIVE_INFINITY;
/** Bounds the requests whose replies are awaited. A later reply than that leaves the age too old. */
const maxRequests = 1_024;

interface Parts {
  readonly consensus: Pick<Consensus, 'raft'>;
  readonly reports: Pick<StatusReports, 'isUnheardBy'>;
  reaches(member: MemberId): boolean;
  appliedIndex(): number;
  isReadReplica(): boolean;
}

type Options = Pick<ReplicaOptions, 'identity' | 'scheduler' | 'electionTicks' | 'heartbeatTicks' | 'tickMs'>;

export class Recency implements StateRecency {
  private readonly limits: Readonly<Record<'silentMs' | 'currentMs' | 'behindMs' | 'delayedMs', number>>;
  private readonly startedAt: number;
  /** When each unanswered read index request was sent, by token. */
  private readonly requests = new Map<number, number>();
  private requestedAt = never;
  /** Read indexes, dated by their requests. Clients can get thousands per second, so only some are kept. */
  private readonly readIndexes = new UnappliedIndexes(250);
  private confirmedAt = never;

  /** The applied indexes of peers, and this member's commit indexes, dated by when it learned of them. */
  private readonly reported = new UnappliedIndexes();
  private readonly committed = new UnappliedIndexes();
  private applied = 0;
  private progressedAt = never;
  /** The last two-way contact with a leader, or on the leader with a quorum. */
  private contactAt: number;
  private silentTicks = 0;
  /** Since when this member has heard from a leader that it cannot send to. */
  private unreachedAt: number | undefined;
  private readonly repliedAt = new Map<MemberId, number>();
  /** When this member last had a leader, and no reason to think that it had missed commits. */
  private ledAt = never;
  /** When the newest answered request was sent, or contact began. Unlike the age, it does not wait for a disk. */
  private answeredAt: number;
  /** When a reply, or a part of a large message, last arrived from the leader. */
  private receivedAt = never;

  hasBeenFresh = false;
  private isStale = true;
  private isTrailing = false;
  private isDelayed = false;
  private hasCaughtUp = false;

  constructor(
    private readonly options: Options,
    private readonly parts: Parts,
  ) {
    const electionMs = electionMsOf(options);
    this.limits = {
      silentMs: Math.max(limits.staleAfterMs, 2 * electionMs),
      currentMs: Math.max(limits.currentForMs, 3 * electionMs),
      behindMs: Math.max(limits.replicaLagMs, 2 * electionMs),
      delayedMs: Math.max(3 * limits.replicaLagMs, 4 * electionMs),
    };
    this.startedAt = this.contactAt = this.answeredAt = this.now;
  }

  // ---- thresholds. They read the clock, so that they hold at once in a process that resumes after a pause. ----

  get ageMs(): number {
    return this.now - this.confirmedAt;
  }

  get staleMs(): number {
    return this.isStale || this.isSilent ? Math.max(1, Math.ceil(this.ageMs)) : 0;
  }

  get isCutOff(): boolean {
    // A member that has just started may be far behind a healthy cluster, and have nothing worth serving.
    if (!this.hasBeenFresh) return this.lostContactMs > limits.staleAfterStartMs;
    return this.isTrailing || this.lostContactMs > 0;
  }

  /** See Replica.isCurrent. */
  get isCurrent(): boolean {
    const { now, reported, committed } = this;
    const doubtedAt = Math.min(this.ledAt, reported.oldestAt, committed.oldestAt);
    return this.hasCaughtUp && now - Math.max(this.confirmedAt, doubtedAt) < this.limits.currentMs;
  }

  /** The time without two-way contact, or 0 within the limit. After a pause, the leader first gets time to be heard. */
  get lostContactMs(): number {
    return this.silentTicks > 2 * this.options.heartbeatTicks && this.isSilent ? this.now - this.contactAt : 0;
  }

  /** Returns the leader that Raft names, unless contact with it is lost. A learner would name it forever. */
  usableLeader({ role, leader }: RaftStatus): MemberId | undefined {
    return role === 'leader' || this.lostContactMs === 0 ? leader : undefined;
  }

  /** Undefined while this member keeps up, or hears from no leader. */
  get lag(): MemberLag | undefined {
    if (!this.isTrailing && !this.isSilent) return undefined;
    const { role, leader, leaderSilenceTicks } = this.parts.consensus.raft.status();
    if (leader === undefined || leaderSilenceTicks >= 2 * this.options.electionTicks) return undefined;
    const isUnreached = this.now - (this.unreachedAt ?? this.now) > this.limits.silentMs && !this.reaches(leader);
    const isDisconnected = role !== 'leader' && this.lostContactMs > 0 && isUnreached;
    return isDisconnected || this.isTrailing
      ? { isDisconnected, missesCommits: this.isDelayed || this.reported.oldestAt <= this.now }
      : undefined;
  }

  assumeAge(ageMs: number): void {
    if (this.confirmedAt === never) this.confirmedAt = this.now - ageMs;
  }

  markStale(): void {
    this.isStale = true;
  }

  // ---- the age ----

  /** Returns how urgently this member needs a request of its own, if at all. */
  requestDue(now: number): 'now' | 'with a heartbeat' | undefined {
    const { consensus, reaches, isReadReplica } = this.parts;
    const { leader } = consensus.raft.state;
    const isQuiet = now - this.requestedAt >= limits.balanceRoundMs;
    if (!isQuiet || leader === undefined || !reaches(leader)) return undefined;
    return this.isStale || !this.hasCaughtUp || isReadReplica() ? 'now' : 'with a heartbeat';
  }

  onRequest(token: number, now: number): void {
    if (this.parts.consensus.raft.state.leader === undefined) return;
    this.requestedAt = now;
    this.requests.set(token, now);
    if (this.requests.size > maxRequests) this.requests.delete(this.requests.keys().next().value ?? token);
  }

  /** A reply counts however late it is, and whoever leads by then. */
  onReadIndex(token: number, index: number): void {
    const sentAt = this.requests.get(token);
    if (sentAt === undefined) return;
    this.requests.delete(token);
    this.answeredAt = Math.max(this.answeredAt, sentAt);
    this.receivedAt = this.now;
    this.readIndexes.supersede(index, sentAt);
    this.readIndexes.add(index, sentAt);
    this.onApplied();
  }

  onApplied(): void {
    const applied = this.parts.appliedIndex();
    this.reported.drop(applied);
    this.committed.drop(applied);
    const sentAt = this.readIndexes.drop(applied);
    if (sentAt === undefined) return;
    // The age from before the start is only an estimate.
    this.confirmedAt = this.hasBeenFresh ? Math.max(this.confirmedAt, sentAt) : sentAt;
    // An index that was reported before that and is still missing was given up in an accepted data loss.
    this.reported.drop(applied, sentAt);
    this.updateTrailing();
    // Well within the limit, so that a member that barely catches up does not start and stop its work.
    this.hasCaughtUp ||= this.ageMs <= this.limits.currentMs / 2;
    if (this.isTrailing || this.ageMs > this.limits.behindMs) return;
    this.isStale = false;
    this.hasBeenFresh = true;
  }

  // ---- whether another member may be better off ----

  onReport(appliedIndex: number): void {
    if (appliedIndex > this.parts.appliedIndex()) this.reported.add(appliedIndex, this.now);
  }

  /** Call after Raft has processed the message. */
  onMessage(message: RaftMessage): void {
    const { kind, from } = message;
    if (kind === 'heartbeat' || kind === 'appendRequest') this.onLeaderHeard(from);
    else if (kind === 'heartbeatReply' || kind === 'appendReply' || kind === 'voteReply') this.onReply(from);
    else if (kind === 'readIndexReply' && !message.refused) this.onReadIndex(message.token, message.index);
  }

  /** Called while a large message from a peer delays its heartbeats or replies. */
  onSending(from: MemberId): void {
    if (from === this.parts.consensus.raft.state.leader) this.receivedAt = this.now;
    this.onLeaderHeard(from);
    this.onReply(from);
  }

  /** @param isInstalling true while a Raft snapshot replaces the state */
  tick(isInstalling: boolean): void {
    const { consensus, appliedIndex } = this.parts;
    const { leader, commit } = consensus.raft.state;
    this.silentTicks++;
    // A sole voter is its own quorum.
    this.onReply(this.options.identity.memberId);
    this.isStale ||= this.isSilent;
    if (commit > appliedIndex()) this.committed.add(commit, this.now);
    this.isDelayed ||= this.hasLateReplies;
    this.updateTrailing();
    this.hasCaughtUp = this.isCurrent && !isInstalling;
    if (leader === undefined) this.requestedAt = never;
    else if (!this.isStale) this.ledAt = this.now;
  }

  private onLeaderHeard(from: MemberId): void {
    if (from !== this.parts.consensus.raft.state.leader) return;
    if (this.reaches(from)) this.onContact(this.now);
    // After a partition, the leader's connection can be back before this member's.
    else this.unreachedAt ??= this.isSilent ? this.now : this.contactAt;
  }

  private onReply(from: MemberId): void {
    const { id: self, role, membership } = this.parts.consensus.raft.state;
    const { now, repliedAt } = this;
    repliedAt.set(from, now).set(self, now);
    if (role === 'leader')
      this.onContact(reachedByQuorum(membership.voters, membership.outgoing, (id) => repliedAt.get(id) ?? never));
  }

  private onContact(at: number): void {
    if (at <= this.contactAt) return;
    if (this.isSilent) {
      // Contact does not show what this member has missed meanwhile.
      this.isStale = true;
      this.requestedAt = never;
      this.answeredAt = this.now;
    }
    this.contactAt = at;
    this.silentTicks = 0;
    this.unreachedAt = undefined;
  }

  /** A member that makes progress, as in a bulk import, gets twice the time. It recovers only well within the limit. */
  private updateTrailing(): void {
    const { now } = this;
    // A member that has just started gets the same time to catch up.
    const ageMs = Math.min(this.ageMs, now - this.startedAt);
    const applied = this.parts.appliedIndex();
    if (applied !== this.applied) this.progressedAt = now;
    this.applied = applied;
    const missingMs = now - this.reported.oldestAt;
    const hasRecovered = ageMs <= 0.8 * this.limits.behindMs;
    this.isDelayed &&= !hasRecovered;
    if (this.isDelayed) this.isTrailing = true;
    else if (missingMs <= limits.staleAfterMs) this.isTrailing = false;
    else if (this.isTrailing) this.isTrailing = !hasRecovered;
    else {
      // The leader sends more only once earlier entries are on this member's disk.
      const diskMs = this.parts.consensus.raft.diskLatency().graceTicks * this.options.tickMs;
      const limitMs = this.limits.behindMs + diskMs;
      this.isTrailing = Math.min(missingMs, now - this.progressedAt) > limitMs || ageMs > 2 * limitMs;
    }
    this.isStale ||= this.isTrailing;
  }

  /**
   * True if the leader's messages wait in a long queue. Its reports wait there too, so without another peer, nothing else
   * shows what this member lacks. A leader that sends neither replies nor entries may only be waiting for its first commit.
   */
  private get hasLateReplies(): boolean {
    const { answeredAt, limits } = this;
    if (this.now - answeredAt <= limits.delayedMs || this.isSilent) return false;
    const isSending = Math.max(this.receivedAt, this.progressedAt) - answeredAt > limits.behindMs;
    return isSending && this.parts.consensus.raft.state.role !== 'leader';
  }

  /** A connection that drops packets can look open for long. A busy one delays reports too, but not the log. */
  private reaches(leader: MemberId): boolean {
    return this.parts.reaches(leader) && !(this.isTrailing && this.parts.reports.isUnheardBy(leader));
  }

  private get isSilent(): boolean {
    return this.now - this.contactAt > this.limits.silentMs;
  }

  private get now(): number {
    return this.options.scheduler.now();
  }
}
