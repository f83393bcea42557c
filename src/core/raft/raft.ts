/**
 * One member's Raft core, following the Raft paper and Ongaro's dissertation. Its inputs are messages, ticks, proposed
 * entries and I/O completions, and its output is one Ready at a time. It is deterministic: it does no I/O, reads no
 * clock and uses only injected randomness.
 *
 * This file has the interface and message dispatch. The roles are in follower.ts, candidate.ts and leader.ts.
 */
import { assert, unreachable } from '../../base/assert.js';
import type { Index, MemberId, Term } from '../../base/ids.js';
import { awaitsFirstCommit, discardUncommittedLog } from './bootstrap.js';
import {
  campaignEarly,
  onElectionTimeout,
  onOwnVotePersisted,
  onPreCandidateTick,
  onPreVoteReply,
  onVoteReply,
  resendVoteRequest,
} from './candidate.js';
import { changeMembership } from './change.js';
import { awaitsDisks, type DiskLatency, diskLatencyOf } from './disk-latency.js';
import {
  onAppendRequest,
  onHeartbeat,
  onLeaderContact,
  onLeaderSending,
  onSnapshot,
  onTimeoutNow,
  sendTerm,
} from './follower.js';
import {
  activeFollowers,
  onAppendReply,
  onHeartbeatReply,
  onLeaderTick,
  onPeerConnected,
  onSnapshotSent,
} from './leader.js';
import { hasUnknownVoters, onEarlierLeader } from './missing-voters.js';
import { expireForwardedReads, onReadIndexReply, onReadIndexRequest, requestReadIndex } from './read-index.js';
import { hasReady, takeReady } from './ready.js';
import { advanceCommit, onEntriesLoaded } from './replication.js';
import { becomeFollower } from './roles.js';
import { RaftState } from './state.js';
import { onTransferRequest, transferLeadership } from './transfer.js';
import type {
  ChangeResult,
  Entry,
  EntryLoadRequest,
  FollowerStatus,
  Membership,
  MembershipChange,
  RaftMessage,
  RaftOptions,
  RaftStatus,
  Ready,
  RestoredState,
  SnapshotMeta,
} from './types.js';
import { onPreVoteRequest, onVoteRequest } from './voting.js';

export class Raft {
  /** Exposed only for invariant checks and tests. */
  readonly state: RaftState;

  constructor(options: RaftOptions, restored: RestoredState) {
    this.state = new RaftState(options, restored);
  }

  /** Advances the logical clock by one tick. Timeouts in RaftOptions are measured in ticks. */
  tick(): void {
    const raft = this.state;
    raft.now++;
    if (raft.role === 'leader') {
      onLeaderTick(raft);
      return;
    }
    if (raft.forwardedReads.size > 0) expireForwardedReads(raft);
    if (awaitsDisks(raft)) return;
    raft.electionElapsed++;
    if (raft.electionElapsed >= raft.electionTimeout) {
      raft.resetElectionTimer();
      onElectionTimeout(raft);
    } else if (raft.role === 'preCandidate') onPreCandidateTick(raft);
  }

  /** Processes a message from another member. Messages may be lost, delayed, duplicated or reordered. */
  step(message: RaftMessage): void {
    const raft = this.state;
    assert(message.to === raft.id, 'received a message addressed to another member');
    if (raft.deadLeader !== undefined && isFromDeadLeader(raft, message)) return;
    if (message.term > raft.term && !handleHigherTerm(raft, message)) return;
    if (message.term < raft.term && !handleLowerTerm(raft, message)) return;
    dispatch(raft, message);
  }

  /**
   * Appends one entry for each element of `datas`.
   * @returns the index of the last entry, or undefined if this member is not the leader, is transferring leadership, or
   * is waiting for the first commit of a new cluster
   */
  propose(payloads: readonly Uint8Array[], kind: 'commands' | 'level' = 'commands'): Index | undefined {
    const raft = this.state;
    if (raft.role !== 'leader' || raft.transferTarget !== undefined) return undefined;
    if (kind === 'commands' && awaitsFirstCommit(raft)) return undefined;
    for (let at = 0; at < payloads.length; at++) {
      const data = payloads[at] as Uint8Array;
      raft.log.push({ index: (raft.log.last + 1) as Index, term: raft.term, kind, data });
    }
    raft.replicationDue = true;
    return raft.log.last;
  }

  /**
   * Starts a membership change on the leader. Only one can be in progress at a time. A change of voters uses joint
   * consensus (dissertation §4.3), which the leader leaves automatically once it commits.
   */
  changeMembership(change: MembershipChange, requester = ''): ChangeResult {
    return this.state.memberships.onBehalfOf(requester, () => changeMembership(this.state, change));
  }

  /**
   * Requests a linearizable read. The result arrives in Ready.readStates. `token` must be unique among pending reads.
   * @param canWait true if the read need not cause a heartbeat round of its own
   */
  readIndex(token: number, canWait = false): void {
    requestReadIndex(this.state, token, canWait);
  }

  /**
   * Sets whether a heartbeat round may begin while others are in flight. The caller decides, because it depends on times
   * that are much shorter than a tick.
   */
  overlapReadRounds(isAllowed: boolean): void {
    this.state.mayOverlapReadRounds = isAllowed;
  }

  /**
   * Transfers leadership to `to`, or to the most up-to-date voter if undefined. Followers forward the request to the
   * leader. Poll status() for the outcome.
   */
  transferLeadership(to: MemberId | undefined): void {
    transferLeadership(this.state, to);
  }

  /**
   * Reports that a member's process has exited. If it was the leader, this member campaigns immediately. If this member
   * is the leader, it stops counting on that member in membership changes.
   */
  peerGone(id: MemberId): void {
    const raft = this.state;
    const progress = raft.progress.get(id);
    if (progress) progress.hasResponded = false;
    if (raft.supported?.candidate === id) raft.supported = undefined;
    if (raft.role !== 'follower' || raft.leader !== id) return;
    raft.deadLeader = { leader: id, term: raft.term, at: raft.now };
    becomeFollower(raft, raft.term, undefined);
    onElectionTimeout(raft);
  }

  /**
   * Reports the members whose disks are stalled. They respond to heartbeats, and an idle one has the whole log, but
   * leadership transfers and membership changes must not count on them. Safety does not depend on this.
   */
  setStalled(members: readonly MemberId[]): void {
    this.state.stalled = members;
  }

  /**
   * Reports that a large message from a member is still arriving and delaying its heartbeats or heartbeat replies. This
   * only prevents election and CheckQuorum timeouts. It confirms no read and acknowledges no entry.
   */
  peerSending(id: MemberId): void {
    const raft = this.state;
    const progress = raft.progress.get(id);
    if (raft.role === 'leader' && progress) progress.heardAt = raft.now;
    else if (raft.role === 'follower' && raft.leader === id) onLeaderSending(raft, id);
  }

  /** Campaigns now, but only if every voter agrees. Call it after a start, once all members are connected. */
  campaignEarly(): void {
    campaignEarly(this.state);
  }

  /** Becomes a follower that knows no leader. Call it before withholding ticks and messages for a while. */
  forgetLeader(): void {
    becomeFollower(this.state, this.state.term, undefined);
  }

  /**
   * Reports that the cluster has a history that this member's log is not part of, so the member may have lost data.
   * Nothing in its log may be committed.
   */
  discardUncommittedLog(): void {
    this.forgetLeader();
    discardUncommittedLog(this.state);
  }

  /** Reports a new connection to a member. Messages sent earlier may have been lost. */
  peerConnected(id: MemberId): void {
    const raft = this.state;
    if (raft.deadLeader?.leader === id) raft.deadLeader = undefined;
    if (raft.role === 'leader') onPeerConnected(raft, id);
    else resendVoteRequest(raft, id);
  }

  /** Reports that the writes of the Ready with this persistToken, and of all earlier ones, are durable. */
  persisted(token: number): void {
    const raft = this.state;
    const upTo = raft.persistence.complete(token, raft.messages, raft.now);
    if (upTo > raft.log.persisted) {
      raft.log.persisted = upTo;
      raft.outpacedAt = undefined;
    }
    if (raft.role === 'leader') advanceCommit(raft);
    else if (raft.role === 'candidate') {
      const { term, votedFor } = raft.persistence;
      if (term === raft.term && votedFor === raft.id) onOwnVotePersisted(raft);
    }
    raft.checkRecovered();
    raft.releaseLog();
  }

  /** Reports that the state machine has applied all entries up to `upTo`. */
  applied(upTo: Index): void {
    const raft = this.state;
    if (upTo <= raft.applied) return;
    assert(upTo <= raft.delivered, 'the applied index must not exceed the last delivered entry');
    raft.applied = upTo;
    raft.releaseLog();
  }

  /**
   * Delivers the entries for an EntryLoadRequest, which must be the same object. `entries` is empty if they were
   * compacted.
   */
  entriesLoaded(wanted: EntryLoadRequest, entries: readonly Entry[]): void {
    const raft = this.state;
    if (wanted.for !== 'apply') {
      onEntriesLoaded(raft, wanted.for, wanted, entries);
      return;
    }
    if (raft.applyLoading !== wanted) return;
    assert(entries[0]?.index === wanted.first, 'committed entries are missing on disk');
    raft.applyLoading = undefined;
    raft.applyLoaded = entries;
  }

  /** Reports that sending a snapshot has ended. `ok` is true if the follower installed it. */
  snapshotSent(to: MemberId, ok: boolean, meta: SnapshotMeta): void {
    onSnapshotSent(this.state, to, ok, meta);
  }

  /**
   * Reports that the replica has staged and verified a complete snapshot from the leader of `term`.
   * @returns true if the snapshot is needed, in which case the next Ready has `install` set
   */
  snapshotReceived(from: MemberId, term: Term, meta: SnapshotMeta): boolean {
    const raft = this.state;
    if (term < raft.term) return false;
    if (term > raft.term) becomeFollower(raft, term, from);
    onLeaderContact(raft, from);
    return onSnapshot(raft, meta);
  }

  get lastIndex(): Index {
    return this.state.log.last;
  }

  /** The term of entry 1. Undefined if the log is empty, and possibly once that entry is committed. */
  get firstTerm(): Term | undefined {
    return this.state.log.termAt(1 as Index);
  }

  get committedMembership(): Membership {
    return this.state.memberships.lastCommitted;
  }

  get firstIndex(): Index {
    return (this.state.log.startIndex + 1) as Index;
  }

  /**
   * The highest index known to be replicated on all members. Only new or recovering members need entries up to here.
   */
  get replicated(): Index {
    return this.state.replicated;
  }

  /** Reports that the log on disk has been compacted and now starts after start.index. */
  trimmed(start: SnapshotMeta): void {
    const raft = this.state;
    assert(start.index <= raft.applied, 'the log must not be compacted beyond the applied index');
    raft.log.trim(start.index, start.term);
  }

  /** Returns the in-memory entries with an index above `after`, in order. */
  tailAfter(after: Index): readonly Entry[] {
    return this.state.log.tailAfter(after);
  }

  /** Returns this member's disk latency relative to the other members. */
  diskLatency(): DiskLatency {
    return diskLatencyOf(this.state);
  }

  /** Returns true if ready() has work to return. */
  hasReady(): boolean {
    return hasReady(this.state);
  }

  /** Returns all pending work. Each item is returned only once. */
  ready(): Ready {
    return takeReady(this.state);
  }

  /** Returns the followers that respond to this member. Empty unless it is the leader. */
  followers(): FollowerStatus[] {
    return this.state.role === 'leader' ? activeFollowers(this.state) : [];
  }

  /** Returns the last index that a follower is known to have persisted. Undefined unless this member leads it. */
  matchOf(id: MemberId): Index | undefined {
    return this.state.progress.get(id)?.match;
  }

  status(): RaftStatus {
    const raft = this.state;
    return {
      id: raft.id,
      role: raft.role,
      term: raft.term,
      leader: raft.leader,
      commit: raft.commit,
      applied: raft.applied,
      lastIndex: raft.log.last,
      firstIndex: this.firstIndex,
      membership: raft.membership,
      membershipIndex: raft.memberships.index,
      transferTarget: raft.transferTarget,
      recovering: raft.recovering,
      hasUnknownVoters: hasUnknownVoters(raft),
      leaderSilenceTicks: raft.role === 'leader' ? 0 : raft.now - raft.leaderHeardAt,
    };
  }
}

/**
 * Returns true for a delayed message from a leader that has exited. It must not make followers wait for that leader
 * again.
 */
function isFromDeadLeader(raft: RaftState, message: RaftMessage): boolean {
  const { deadLeader } = raft;
  if (deadLeader === undefined || deadLeader.leader !== message.from || deadLeader.term !== message.term) return false;
  // Stop ignoring the leader after one heartbeat interval, in case the report of its exit was wrong.
  if (raft.now - deadLeader.at > raft.options.heartbeatTicks) return false;
  return message.kind === 'heartbeat' || message.kind === 'appendRequest';
}

/**
 * Handles a message with a higher term (Raft §5.1). Adopts the term, except for pre-votes and for vote requests that
 * leader stickiness ignores. Returns true if the message should be processed.
 */
function handleHigherTerm(raft: RaftState, message: RaftMessage): boolean {
  switch (message.kind) {
    case 'preVoteRequest':
      return true;
    case 'preVoteReply':
      // A granted pre-vote may carry the term that this member is about to campaign in, so do not adopt it.
      if (message.granted) return true;
      break;
    case 'voteRequest':
      if (!message.transfer && raft.hasLiveLeader) return false;
      break;
    case 'appendRequest':
    case 'heartbeat':
      becomeFollower(raft, message.term, message.from);
      return true;
  }
  becomeFollower(raft, message.term, undefined);
  return true;
}

/**
 * Handles a message with a lower term. Most are dropped, but some are still valid or need a reply with the current
 * term. Returns true if the message should be processed.
 */
function handleLowerTerm(raft: RaftState, message: RaftMessage): boolean {
  switch (message.kind) {
    case 'preVoteReply':
      // Accept a pre-vote reply with a lower term, since a partitioned voter may lag behind. It is matched by
      // `requestTerm`.
      return true;
    case 'preVoteRequest':
    case 'voteRequest':
    case 'readIndexRequest':
      return true;
    case 'appendRequest':
    case 'heartbeat': {
      onEarlierLeader(raft, message.from, message.term);
      // Tell the stale leader the current term. Without a reply, this member would ignore the leader forever, and the
      // leader would never know.
      sendTerm(raft, message.from);
      return false;
    }
    default:
      return false;
  }
}

function dispatch(raft: RaftState, message: RaftMessage): void {
  switch (message.kind) {
    case 'preVoteRequest':
      onPreVoteRequest(raft, message);
      break;
    case 'voteRequest':
      onVoteRequest(raft, message);
      break;
    case 'preVoteReply':
      onPreVoteReply(raft, message);
      break;
    case 'voteReply':
      onVoteReply(raft, message);
      break;
    case 'appendRequest':
      onLeaderContact(raft, message.from);
      onAppendRequest(raft, message);
      break;
    case 'heartbeat':
      onLeaderContact(raft, message.from);
      onHeartbeat(raft, message);
      break;
    case 'appendReply':
      onAppendReply(raft, message);
      break;
    case 'heartbeatReply':
      onHeartbeatReply(raft, message);
      break;
    case 'readIndexRequest':
      onReadIndexRequest(raft, message);
      break;
    case 'readIndexReply':
      onReadIndexReply(raft, message);
      break;
    case 'timeoutNow':
      onTimeoutNow(raft, message);
      break;
    case 'transferRequest':
      onTransferRequest(raft, message);
      break;
    default:
      unreachable(message);
  }
}
