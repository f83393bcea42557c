/** The follower's handlers for messages from the leader. The caller has already checked the term. */
import { assert } from '../../base/assert.js';
import type { Index, MemberId, Term } from '../../base/ids.js';
import { checkEntry, checkHistory, followsLoss } from './accepted-loss.js';
import { startElection } from './candidate.js';
import { becomeFollower } from './roles.js';
import type { RaftState } from './state.js';
import type { AppendRequest, Heartbeat, SnapshotMeta, TimeoutNow } from './types.js';

/**
 * Called for any message from the current term's leader. A candidate reverts to follower (Raft §5.2), and the election
 * timer is reset.
 */
export function onLeaderContact(raft: RaftState, leader: MemberId): void {
  assert(
    raft.role !== 'leader' && (raft.leader ?? leader) === leader,
    'election safety violated: two leaders in one term',
  );
  if (raft.role !== 'follower' || raft.leader !== leader) becomeFollower(raft, raft.term, leader);
  raft.leaderHeardAt = raft.now;
  raft.electionElapsed = 0;
  raft.blocksCandidate = false;
}

/**
 * Called while a large message from the leader delays its heartbeats. Resets the election timer, and responds so that
 * the leader's CheckQuorum does not fail.
 */
export function onLeaderSending(raft: RaftState, leader: MemberId): void {
  if (raft.now - raft.leaderHeardAt < raft.options.heartbeatTicks) return;
  onLeaderContact(raft, leader);
  sendTerm(raft, leader);
}

/**
 * Sends a reply that conveys only liveness and the current term. Leaders of every version ignore a rejection of index
 * 0.
 */
export function sendTerm(raft: RaftState, to: MemberId): void {
  const nowhere = { index: 0 as Index, hintIndex: 0 as Index, hintTerm: 0 as Term };
  raft.send({ kind: 'appendReply', from: raft.id, to, term: raft.term, rejected: true, ...nowhere });
}

/** Handles AppendEntries (Raft §5.3 and figure 2). */
export function onAppendRequest(raft: RaftState, message: AppendRequest): void {
  const { log } = raft;
  const { prevIndex, entries } = message;
  const afterLoss = followsLoss(raft);
  if (afterLoss) checkHistory(raft, message);
  if (prevIndex < raft.commit) {
    // Committed entries match every later leader's log, except for the first leader after accepted data loss.
    const matchIndex = afterLoss ? Math.min(raft.commit, prevIndex + entries.length) : raft.commit;
    if (!message.quiet) acknowledge(raft, matchIndex as Index);
    return;
  }
  if (prevIndex > raft.commit && log.termAt(prevIndex) !== message.prevTerm) {
    reject(raft, message);
    return;
  }
  const at = log.findConflict(entries);
  const first = entries[at];
  if (first !== undefined) {
    if (first.index <= log.last) {
      assert(first.index > raft.commit, 'a leader must not overwrite a committed entry');
      log.truncateFrom(first.index);
      raft.persistence.lower(log.last);
      if (raft.memberships.truncateFrom(first.index)) raft.statusChanged = true;
    }
    for (let next = at; next < entries.length; next++) {
      const entry = entries[next] as (typeof entries)[number];
      log.push(entry);
      if (entry.kind !== 'membership') continue;
      raft.memberships.append(entry);
      raft.statusChanged = true;
    }
  }
  const matchIndex = (prevIndex + entries.length) as Index;
  raft.commitTo(Math.min(message.commit, matchIndex) as Index);
  // A recovering member acknowledges only committed entries, so a new commit index may let it acknowledge more.
  if (!message.quiet || raft.recovering) acknowledge(raft, matchIndex);
}

/** Queues an acknowledgment for the next Ready. Several in one event loop turn are coalesced. */
function acknowledge(raft: RaftState, matchIndex: Index): void {
  raft.checkRecovered();
  const index = raft.recovering && matchIndex > raft.commit ? raft.commit : matchIndex;
  if (raft.acknowledgeUpTo === undefined || index > raft.acknowledgeUpTo) raft.acknowledgeUpTo = index;
}

/** Rejects an append, with a hint of the highest index at which the logs may match. The hint skips whole terms. */
function reject(raft: RaftState, message: AppendRequest): void {
  const { log, id: from, term } = raft;
  const hint = Math.max(log.findConflictByTerm(message.prevIndex, message.prevTerm), raft.commit) as Index;
  const hintTerm = log.termAt(hint) ?? (0 as Term);
  const index = message.prevIndex;
  raft.send({ kind: 'appendReply', from, to: message.from, term, rejected: true, index, hintIndex: hint, hintTerm });
}

export function onHeartbeat(raft: RaftState, message: Heartbeat): void {
  // The heartbeat's commit index never exceeds what this member acknowledged, but a member recovering from data loss
  // may no longer have those entries.
  if (!raft.recovering && message.commit <= raft.log.last) raft.commitTo(message.commit);
  raft.replicated = message.replicated;
  // A recovering member may have voted for a newer leader before its data loss, so it must not confirm leadership.
  const readRound = raft.recovering ? 0 : message.readRound;
  const { id: from, term, persistence } = raft;
  const recovering = raft.recovering || persistence.recovering;
  raft.send({ kind: 'heartbeatReply', from, to: message.from, term, readRound, recovering });
  // Request the recovery read index only after the heartbeat reply, which tells the leader to discard acknowledgments
  // from before the data loss.
  raft.recovery?.ask(raft);
  raft.checkRecovered();
}

/** Handles TimeoutNow by starting an election immediately, without a pre-vote (dissertation §3.10). */
export function onTimeoutNow(raft: RaftState, message: TimeoutNow): void {
  if (raft.role === 'leader' || raft.role === 'candidate' || message.term !== raft.term || !raft.electable) return;
  startElection(raft, true);
}

/**
 * Handles a snapshot from the leader (Raft §7). Returns true if it must replace the log and the state machine. A
 * snapshot that is stale, or whose last entry is already in the log, is only acknowledged.
 */
export function onSnapshot(raft: RaftState, meta: SnapshotMeta): boolean {
  const { log } = raft;
  if (followsLoss(raft)) checkEntry(raft, meta);
  if (meta.index > raft.commit && log.termAt(meta.index) === meta.term) raft.commitTo(meta.index);
  if (meta.index <= raft.commit) {
    acknowledge(raft, raft.commit);
    return false;
  }
  log.reset(meta.index, meta.term);
  raft.persistence.lower(0 as Index);
  raft.commit = meta.index;
  raft.applied = meta.index;
  raft.delivered = meta.index;
  raft.memberships.reset(meta.membership);
  raft.applyLoading = undefined;
  raft.applyLoaded = undefined;
  raft.install = meta;
  raft.statusChanged = true;
  acknowledge(raft, meta.index);
  return true;
}
