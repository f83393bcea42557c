/**
 * Leadership transfer (dissertation §3.10): stop accepting new entries, bring the target up to date, send TimeoutNow.
 */
import type { MemberId } from '../../base/ids.js';
import { diskGraceTicks } from './disk-latency.js';
import { isVoter } from './membership.js';
import type { RaftState } from './state.js';
import type { TransferRequest } from './types.js';

/** As the target of a TransferRequest, selects the most up-to-date voter. It is never a real member id. */
const anyVoter = 0 as MemberId;

/**
 * Transfers leadership to `to`, or to the best successor if undefined. A follower forwards the request to the leader,
 * or drops it if there is none.
 */
export function transferLeadership(raft: RaftState, to: MemberId | undefined): void {
  if (raft.role === 'leader') {
    beginTransfer(raft, to ?? bestSuccessor(raft));
  } else if (raft.leader !== undefined) {
    const target = to ?? anyVoter;
    raft.send({ kind: 'transferRequest', from: raft.id, to: raft.leader, term: raft.term, target });
  }
}

export function onTransferRequest(raft: RaftState, message: TransferRequest): void {
  if (raft.role !== 'leader') return;
  beginTransfer(raft, message.target === anyVoter ? bestSuccessor(raft) : message.target);
}

function beginTransfer(raft: RaftState, target: MemberId | undefined): void {
  if (target === undefined || target === raft.transferTarget) return;
  if (target === raft.id || !isVoter(raft.membership, target) || raft.stalled.includes(target)) return;
  raft.transferTarget = target;
  raft.transferBegan = raft.now;
  raft.replicationDue = true;
  raft.statusChanged = true;
  sendTimeoutNow(raft);
}

/** Returns the most up-to-date other voter that has responded recently and is neither recovering nor stalled. */
export function bestSuccessor(raft: RaftState): MemberId | undefined {
  let best: MemberId | undefined;
  let bestMatch = -1;
  for (const id of raft.membership.voters) {
    const progress = raft.progress.get(id);
    if (progress === undefined || progress.recovering || raft.stalled.includes(id)) continue;
    if (raft.now - progress.heardAt >= raft.options.electionTicks) continue;
    if (progress.match > bestMatch) {
      best = id;
      bestMatch = progress.match;
    }
  }
  return best;
}

/**
 * Returns the leadership transfer timeout. It includes no extra time for slow disks if the followers' disks are known
 * to be faster than the leader's.
 */
function transferTicks(raft: RaftState): number {
  const { electionTicks } = raft.options;
  return raft.outpacedAt === undefined ? electionTicks + diskGraceTicks(raft) : electionTicks;
}

/** Sends TimeoutNow if the target has the whole log. It is resent with each heartbeat in case it is lost. */
export function sendTimeoutNow(raft: RaftState): void {
  const to = raft.transferTarget;
  if (to === undefined || raft.progress.get(to)?.match !== raft.log.last) return;
  raft.send({ kind: 'timeoutNow', from: raft.id, to, term: raft.term });
}

/** Aborts a transfer that has timed out, because the target may be down and writes are blocked meanwhile. */
export function onTransferTick(raft: RaftState): void {
  if (raft.transferTarget === undefined || raft.now - raft.transferBegan < transferTicks(raft)) return;
  raft.transferTarget = undefined;
  raft.statusChanged = true;
}
