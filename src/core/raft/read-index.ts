/**
 * ReadIndex: linearizable reads without a log entry (dissertation §6.4). The leader records its commit index, confirms
 * its leadership with a round of heartbeats, and returns that index. The reader then waits until its state machine has
 * applied it. Reads that arrive during a round are batched into the next one. Followers forward reads to the leader.
 */
import type { Index, MemberId } from '../../base/ids.js';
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
      ...(canWait && { canWait }),
    });
  }
}

export function onReadIndexRequest(raft: RaftState, message: ReadIndexRequest): void {
  const read = { from: message.from, token: message.token, canWait: message.canWait === true };
  if (raft.role === 'leader' && message.term === raft.term) raft.waitingReads.push(read);
  else respond(raft, read, 0 as Index, true);
}

export function onReadIndexReply(raft: RaftState, message: ReadIndexReply): void {
  if (raft.recovery?.onReply(message)) {
    raft.checkRecovered();
    return;
  }
  if (!raft.forwardedReads.delete(message.token)) return;
  raft.readStates.push({ token: message.token, index: message.index, failed: message.refused });
}

/** Returns true if a round can start, and a read needs it before the next regular heartbeat. */
export function isReadRoundDue(raft: RaftState): boolean {
  if (raft.waitingReads.length === 0 || raft.roundReads.length > 0) return false;
  return raft.log.termAt(raft.commit) === raft.term && raft.waitingReads.some(({ canWait }) => !canWait);
}

/**
 * Starts a heartbeat round for the waiting reads. The leader must first commit an entry in its own term, or its commit
 * index could be stale. Returns true if heartbeats must be sent.
 */
export function beginReadRound(raft: RaftState): boolean {
  if (raft.waitingReads.length === 0 || raft.roundReads.length > 0) return false;
  if (raft.log.termAt(raft.commit) !== raft.term) return false;
  raft.readRound++;
  raft.readRoundIndex = raft.commit;
  raft.roundReads = raft.waitingReads;
  raft.waitingReads = [];
  return !endReadRound(raft);
}

/** Completes the reads of the current round if a quorum has confirmed it. */
export function endReadRound(raft: RaftState): boolean {
  if (raft.roundReads.length === 0) return false;
  const { voters, outgoing } = raft.membership;
  const confirmed = (id: MemberId): boolean =>
    id === raft.id || (raft.progress.get(id)?.readRound ?? 0) >= raft.readRound;
  if (!isQuorum(voters, outgoing, confirmed)) return false;
  const reads = raft.roundReads;
  raft.roundReads = [];
  for (const read of reads) respond(raft, read, raft.readRoundIndex, false);
  return true;
}

/** Fails all pending reads after a leader change or loss. Callers retry. */
export function failReads(raft: RaftState): void {
  if (raft.roundReads.length > 0 || raft.waitingReads.length > 0) {
    for (const read of raft.roundReads) respond(raft, read, 0 as Index, true);
    for (const read of raft.waitingReads) respond(raft, read, 0 as Index, true);
    raft.roundReads = [];
    raft.waitingReads = [];
  }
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
