/**
 * ReadIndex: linearizable reads without a log entry (dissertation §6.4). The leader records its commit index, confirms
 * its leadership with a round of heartbeats, and returns that index. The reader then waits until its state machine has
 * applied it. Reads that arrive during a round are batched into the next one. Followers forward reads to the leader.
 *
 * A read needs a quorum whose members were all still in the leader's term *after the read arrived*. Any quorum that
 * elects a later leader overlaps that one, and terms never go back. So no later leader can have committed anything before
 * the read, and the commit index covers every write that was acknowledged by then. That is why a read relies only on a
 * round, or a request, that was sent after it arrived.
 */
import type { Index, MemberId } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { isQuorum } from './quorum.js';
import type { PendingRead, RaftState } from './state.js';
import type { ReadIndexReply, ReadIndexRequest } from './types.js';

/** Requests a read index for a caller on this member. */
export function requestReadIndex(raft: RaftState, token: number, canWait: boolean): void {
  if (raft.role === 'leader') {
    raft.waitingReads.push({ from: raft.id, token, canWait });
  } else if (raft.leader === undefined) {
    raft.readStates.push({ token, index: 0 as Index, failed: true });
  } else {
    raft.forwardedReads.set(token, raft.now);
    raft.send({
      kind: 'readIndexRequest',
      from: raft.id,
      to: raft.leader,
      term: raft.term,
      token,
      // A recovering member may have voted for a later leader before it lost its data.
      ...(canWait ? { canWait } : !raft.recovering && { confirms: true }),
    });
  }
}

export function onReadIndexRequest(raft: RaftState, message: ReadIndexRequest): void {
  const read = { from: message.from, token: message.token, canWait: message.canWait === true };
  if (raft.role !== 'leader' || message.term !== raft.term) respond(raft, read, 0 as Index, true);
  else if (provesLeadership(raft, message)) respond(raft, read, raft.commit, false);
  else raft.waitingReads.push(read);
}

/**
 * The follower was in this term when it sent the request, and the leader is now. Both times are after the request's
 * reads arrived, however late or often it is delivered. If the two are a quorum, those reads need no round.
 */
function provesLeadership(raft: RaftState, { from, confirms }: ReadIndexRequest): boolean {
  if (!confirms || !hasCommittedInTerm(raft)) return false;
  const { voters, outgoing } = raft.membership;
  return isQuorum(voters, outgoing, (id) => id === raft.id || id === from);
}

export function onReadIndexReply(raft: RaftState, message: ReadIndexReply): void {
  if (raft.recovery?.onReply(message)) {
    raft.checkRecovered();
    return;
  }
  if (!raft.forwardedReads.delete(message.token)) return;
  raft.readStates.push({ token: message.token, index: message.index, failed: message.refused });
}

function canBeginReadRound(raft: RaftState): boolean {
  const maxRounds = raft.mayOverlapReadRounds ? limits.readRoundsInFlight : 1;
  return raft.waitingReads.length > 0 && raft.readRounds.length < maxRounds && hasCommittedInTerm(raft);
}

/** Until then, a new leader's commit index may be stale. */
function hasCommittedInTerm(raft: RaftState): boolean {
  return raft.log.termAt(raft.commit) === raft.term;
}

/** Returns true if a round can start, and a read needs it before the next regular heartbeat. */
export function isReadRoundDue(raft: RaftState): boolean {
  return canBeginReadRound(raft) && raft.waitingReads.some(({ canWait }) => !canWait);
}

/** Starts a heartbeat round for the waiting reads. Returns true if heartbeats must be sent. */
export function beginReadRound(raft: RaftState): boolean {
  if (!canBeginReadRound(raft)) return false;
  raft.readRounds.push({ number: ++raft.readRound, index: raft.commit, reads: raft.waitingReads });
  raft.waitingReads = [];
  endReadRounds(raft);
  return raft.readRounds.length > 0;
}

/** Completes the rounds that a quorum has confirmed. A reply also confirms earlier rounds, whose reads are even older. */
export function endReadRounds(raft: RaftState): void {
  const { voters, outgoing } = raft.membership;
  for (let [round] = raft.readRounds; round; [round] = raft.readRounds) {
    const { number, index, reads } = round;
    const confirmed = (id: MemberId): boolean => id === raft.id || (raft.progress.get(id)?.readRound ?? 0) >= number;
    if (!isQuorum(voters, outgoing, confirmed)) return;
    raft.readRounds.shift();
    for (const read of reads) respond(raft, read, index, false);
  }
}

/** Returns the reads that a leader has not answered yet. */
export function pendingReads(raft: RaftState): PendingRead[] {
  return [...raft.readRounds.flatMap(({ reads }) => reads), ...raft.waitingReads];
}

/** Fails all pending reads after a leader change or loss. Callers retry. */
export function failReads(raft: RaftState): void {
  for (const read of pendingReads(raft)) respond(raft, read, 0 as Index, true);
  raft.readRounds = [];
  raft.waitingReads = [];
  if (raft.forwardedReads.size > 0) {
    for (const token of raft.forwardedReads.keys()) raft.readStates.push({ token, index: 0 as Index, failed: true });
    raft.forwardedReads.clear();
  }
}

/**
 * Fails forwarded reads that have had no response for an election timeout. The request or response may have been lost.
 */
export function expireForwardedReads(raft: RaftState): void {
  for (const [token, askedAt] of raft.forwardedReads) {
    if (raft.now - askedAt < raft.options.electionTicks) return;
    raft.forwardedReads.delete(token);
    raft.readStates.push({ token, index: 0 as Index, failed: true });
  }
}

function respond(raft: RaftState, read: PendingRead, index: Index, rejected: boolean): void {
  const { from, token } = read;
  if (from === raft.id) raft.readStates.push({ token, index, failed: rejected });
  else raft.send({ kind: 'readIndexReply', from: raft.id, to: from, term: raft.term, token, index, refused: rejected });
}
