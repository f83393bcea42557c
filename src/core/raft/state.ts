/**
 * All state of one member's Raft core, plus the few operations that every role shares. The other files in this
 * directory are stateless functions over it.
 */

import { assert } from '../../base/assert.js';
import type { Index, MemberId, Term } from '../../base/ids.js';
import { Log } from './log.js';
import { allVoters } from './membership.js';
import { MembershipLog } from './membership-log.js';
import { Persistence } from './persistence.js';
import type { Progress } from './progress.js';
import { Recovery } from './recovery.js';
import type {
  Entry,
  EntryLoadRequest,
  HardState,
  Membership,
  RaftMessage,
  RaftOptions,
  RaftRole,
  RestoredState,
  SnapshotMeta,
} from './types.js';

/** A pending linearizable read. `from` is the requesting member, which may be this one. */
export interface PendingRead {
  readonly from: MemberId;
  readonly token: number;
  readonly canWait: boolean;
}

/** A round of heartbeats that confirms the leadership for the reads that arrived before it. */
export interface ReadRound {
  readonly number: number;
  /** The commit index when the round began. */
  readonly index: Index;
  readonly reads: readonly PendingRead[];
}

export interface ReadState {
  readonly token: number;
  readonly index: Index;
  readonly failed: boolean;
}

export class RaftState {
  readonly id: MemberId;
  role: RaftRole = 'follower';
  term: Term;
  votedFor: MemberId | undefined;
  leader: MemberId | undefined = undefined;
  commit: Index;
  /** The highest index that the state machine has applied. */
  applied: Index;
  /** The highest index delivered for applying. Invariant: applied <= delivered <= commit. */
  delivered: Index;
  readonly memberships: MembershipLog;
  readonly log: Log;
  readonly persistence: Persistence;

  /** The logical clock: ticks since this state was created. */
  now = 0;
  /** The tick of the last contact with the current term's leader. */
  leaderHeardAt = 0;
  /** A leader whose process has exited, and the tick of that report. Its delayed messages are ignored. */
  deadLeader: { readonly leader: MemberId; readonly term: Term; readonly at: number } | undefined = undefined;
  /** Ticks since the election timer was last reset. */
  electionElapsed = 0;
  electionTimeout = 0;
  heartbeatElapsed = 0;

  /** Candidates only: the votes or pre-votes received. */
  readonly votes = new Map<MemberId, boolean>();
  /**
   * Candidates only: this election is a leadership transfer, so leader stickiness does not apply (dissertation §3.10).
   */
  byTransfer = false;
  /** Pre-candidates only: this round began before the election timer expired. See campaignEarly. */
  isEarlyRound = false;
  /**
   * Learners only: a candidate with an older log has asked for this member's vote since the last contact with a leader.
   * That candidate holds an uncommitted promotion of this member, and may be unable to win without it, while its longer
   * log keeps the other voters from winning. So this member campaigns. Its own vote does not count, and it hands over to
   * a voter once its first entry is committed.
   */
  blocksCandidate = false;
  /** The number of pre-vote rounds started since the last contact with a leader. */
  preVoteRounds = 0;
  /**
   * The candidate that this member last supported, possibly itself, and when. Cleared on leader contact. See
   * disk-latency.ts.
   */
  supported: { readonly candidate: MemberId; readonly since: number } | undefined = undefined;

  /** The index that all members have persisted, according to the last heartbeat sent or received. */
  replicated = 0 as Index;

  /** The members that cannot persist anything at the moment, possibly including this one. See Raft.setStalled. */
  stalled: readonly MemberId[] = [];

  /** Leader only: the replication progress of every other member. */
  readonly progress = new Map<MemberId, Progress>();
  /** Leader only: true if there may be appends to send. */
  replicationDue = false;
  transferTarget: MemberId | undefined = undefined;
  transferBegan = 0;
  /**
   * Leader only: the tick at which followers committed an entry that the leader had not yet persisted, if they have.
   */
  outpacedAt: number | undefined = undefined;

  /** Leader only: the reads waiting for the next ReadIndex round, and the unconfirmed rounds, oldest first. */
  waitingReads: PendingRead[] = [];
  readRounds: ReadRound[] = [];
  /** The number of the latest ReadIndex round. */
  readRound = 0;
  /** See Raft.overlapReadRounds. */
  mayOverlapReadRounds = false;
  /** Followers only: the reads forwarded to the leader, with the tick at which each was sent. */
  readonly forwardedReads = new Map<number, number>();

  /** The last leader or candidate seen whose log is at least as up to date as this member's. See missing-voters.ts. */
  latestCampaigner: MemberId | undefined = undefined;
  /** Set while this member is recovering from data loss. */
  recovery: Recovery | undefined;

  // Output for the next Ready.
  messages: RaftMessage[] = [];
  messagesAfterPersist: RaftMessage[] = [];
  readStates: ReadState[] = [];
  snapshotsWanted: MemberId[] = [];
  entriesWanted: EntryLoadRequest[] = [];
  install: SnapshotMeta | undefined = undefined;
  statusChanged = true;
  /** Followers only: the match index to acknowledge to the current leader in the next Ready. */
  acknowledgeUpTo: Index | undefined = undefined;
  /** The hard state most recently handed to storage. */
  handedHardState: HardState;
  /** The committed entries being loaded from disk for applying, and the ones that have been loaded. */
  applyLoading: EntryLoadRequest | undefined = undefined;
  applyLoaded: readonly Entry[] | undefined = undefined;

  /** Returns a member's match index for the commit quorum. For the leader itself, that is its persisted index. */
  readonly matchOf = (id: MemberId): number =>
    id === this.id ? this.log.persisted : (this.progress.get(id)?.match ?? 0);

  constructor(
    readonly options: RaftOptions,
    restored: RestoredState,
  ) {
    this.id = options.id;
    const { hardState } = restored;
    this.term = hardState.term;
    this.votedFor = hardState.votedFor;
    this.commit = Math.max(hardState.commit, restored.applied, restored.start.index) as Index;
    this.applied = restored.applied;
    this.delivered = restored.applied;
    this.memberships = new MembershipLog(restored.membership, options.membershipCodec);
    for (const entry of restored.laterMemberships ?? []) this.memberships.append(entry);
    this.memberships.committed(this.commit);
    this.recovery = hardState.recovering ? new Recovery(options.random) : undefined;
    this.log = new Log(restored);
    this.persistence = new Persistence(hardState);
    this.handedHardState = { ...hardState, commit: this.commit };
    assert(this.applied >= restored.start.index, "the state machine's applied index is below the start of the log");
    assert(this.commit <= this.log.last, 'entries are missing: the log ends before the commit index');
    assert(
      this.log.firstInMemory <= this.commit + 1,
      'the restored tail must hold all entries that may still be uncommitted',
    );
    assert(this.term >= this.log.lastTerm, 'the last log entry has a higher term than the hard state');
    this.resetElectionTimer();
  }

  /** Resets the election timer to a random timeout in [electionTicks, 2 * electionTicks) (Raft §5.2). */
  resetElectionTimer(): void {
    const { electionTicks, random } = this.options;
    this.electionTimeout = electionTicks + Math.floor(random() * electionTicks);
    this.electionElapsed = 0;
  }

  /** The latest configuration in the log, whether or not it is committed. */
  get membership(): Membership {
    return this.memberships.current;
  }

  get recovering(): boolean {
    return this.recovery !== undefined;
  }

  get hasAllVotes(): boolean {
    return allVoters(this.membership).every((voter) => this.votes.get(voter) === true);
  }

  /** True if this member is allowed to become leader. */
  get electable(): boolean {
    return !this.recovering && (this.memberships.mayLead(this.id) || this.blocksCandidate);
  }

  /**
   * Leader stickiness (dissertation §4.2.3): a member that has heard from a leader within the election timeout grants
   * no votes. A leader that has lost its quorum steps down through CheckQuorum.
   */
  get hasLiveLeader(): boolean {
    if (this.role === 'leader') return true;
    return this.leader !== undefined && this.now - this.leaderHeardAt < this.options.electionTicks;
  }

  send(message: RaftMessage): void {
    this.messages.push(message);
  }

  /**
   * Queues a message that may be sent only after the current state is persisted, such as a vote or an acknowledgment.
   */
  sendAfterPersist(message: RaftMessage): void {
    this.messagesAfterPersist.push(message);
  }

  /** Advances the commit index. It never decreases. */
  commitTo(index: Index): void {
    if (index <= this.commit) return;
    assert(index <= this.log.last, 'the commit index must not exceed the last log index');
    this.commit = index;
    this.memberships.committed(index);
    this.replicationDue = true;
    this.checkRecovered();
  }

  /** Evicts log entries from memory where it is safe. */
  releaseLog(): void {
    const safe = Math.min(this.log.persisted, this.applied) as Index;
    let matched = this.log.last;
    for (const progress of this.progress.values()) if (progress.match < matched) matched = progress.match;
    this.log.release(this.options.logTailBytes, safe, matched);
  }

  /** Ends recovery if it is complete, which lets the member take part in elections again. */
  checkRecovered(): void {
    if (this.recovery === undefined || !this.recovery.isComplete(this)) return;
    this.recovery = undefined;
    this.statusChanged = true;
  }
}
