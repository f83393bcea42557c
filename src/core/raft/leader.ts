/** The leader's handlers for responses and ticks. */
import { assert } from '../../base/assert.js';
import type { Index, MemberId } from '../../base/ids.js';
import { promoteLearners } from './change.js';
import { diskGraceTicks } from './disk-latency.js';
import type { Progress } from './progress.js';
import { isQuorum } from './quorum.js';
import { beginReadRound, endReadRounds, pendingReads } from './read-index.js';
import { advanceCommit, sendCommit } from './replication.js';
import { becomeFollower } from './roles.js';
import type { RaftState } from './state.js';
import { onTransferTick, sendTimeoutNow } from './transfer.js';
import type { AppendReply, FollowerStatus, HeartbeatReply, SnapshotMeta } from './types.js';

export function onAppendReply(raft: RaftState, message: AppendReply): void {
  const progress = raft.progress.get(message.from);
  if (progress === undefined) return;
  progress.heardAt = raft.now;
  progress.hasResponded = true;
  if (message.rejected) onRejected(raft, progress, message);
  else onAccepted(raft, progress, message);
}

function onAccepted(raft: RaftState, progress: Progress, message: AppendReply): void {
  assert(message.index <= raft.log.last, "a follower acknowledged an index beyond the leader's log");
  const advanced = progress.acknowledged(countable(raft, progress, message.index));
  if (progress.state === 'probe') progress.becomeReplicate();
  else if (progress.state === 'snapshot' && progress.match >= raft.log.startIndex) progress.becomeReplicate();
  raft.replicationDue = true;
  if (!advanced) return;
  advanceCommit(raft);
  if (raft.transferTarget === message.from && progress.match === raft.log.last) sendTimeoutNow(raft);
}

/**
 * Caps a recovering follower's match index at the commit index, so that it never counts toward a commit. This also
 * covers delayed acknowledgments from before its data loss (recovery.ts).
 */
function countable(raft: RaftState, progress: Progress, index: Index): Index {
  return progress.recovering && index > raft.commit ? raft.commit : index;
}

/**
 * Backs up to the highest index at which the logs may match (Raft §5.3). Stale and duplicate rejections are ignored.
 */
function onRejected(raft: RaftState, progress: Progress, message: AppendReply): void {
  const stale =
    progress.state === 'snapshot' ||
    message.index <= progress.match ||
    (progress.state === 'probe' && message.index !== progress.next - 1);
  if (stale) return;
  const { hintIndex, hintTerm } = message;
  const agreeing = hintTerm > 0 ? raft.log.findConflictByTerm(hintIndex, hintTerm) : hintIndex;
  progress.becomeProbe(Math.min(message.index, agreeing + 1) as Index);
  raft.replicationDue = true;
}

export function onHeartbeatReply(raft: RaftState, message: HeartbeatReply): void {
  const progress = raft.progress.get(message.from);
  if (progress === undefined) return;
  progress.heardAt = raft.now;
  progress.hasResponded = true;
  progress.recovering = message.recovering;
  progress.match = countable(raft, progress, progress.match);
  if (message.readRound > progress.readRound) {
    progress.readRound = message.readRound;
    endReadRounds(raft);
  }
  // Appends sent before the heartbeat should have arrived by now. If they are unacknowledged, they may have been lost.
  if (progress.state === 'probe') {
    progress.paused = false;
    raft.replicationDue = true;
  } else if (progress.state === 'replicate' && progress.match < raft.log.last) {
    sendCommit(raft, message.from, progress, false);
    raft.replicationDue = true;
  }
}

export function onLeaderTick(raft: RaftState): void {
  if (!isQuorumActive(raft)) {
    becomeFollower(raft, raft.term, undefined);
    return;
  }
  onTransferTick(raft);
  const { log, now, options } = raft;
  const roundTicks = options.electionTicks + diskGraceTicks(raft);
  for (const progress of raft.progress.values()) progress.updateCatchUp(now, log.last, roundTicks);
  promoteLearners(raft);
  raft.heartbeatElapsed++;
  if (raft.heartbeatElapsed < raft.options.heartbeatTicks) return;
  beginReadRound(raft);
  broadcastHeartbeat(raft);
  if (raft.transferTarget !== undefined) sendTimeoutNow(raft);
}

/**
 * CheckQuorum (dissertation §6.2): returns false if a quorum has not responded within an election timeout, in which
 * case the leader steps down. Recovering members do not count.
 */
function isQuorumActive(raft: RaftState): boolean {
  const { voters, outgoing } = raft.membership;
  const oldest = raft.now - raft.options.electionTicks;
  const heard = (id: MemberId): boolean => {
    if (id === raft.id) return true;
    const progress = raft.progress.get(id);
    return progress !== undefined && progress.heardAt > oldest && progress.recovering !== true;
  };
  return isQuorum(voters, outgoing, heard);
}

/** Returns the followers that have responded within an election timeout. */
export function activeFollowers(raft: RaftState): FollowerStatus[] {
  const reads = pendingReads(raft);
  return [...raft.progress]
    .filter(([, { hasResponded, heardAt }]) => hasResponded && heardAt > raft.now - raft.options.electionTicks)
    .map(([id, { state, recovering }]) => ({
      id,
      isSynced: state === 'replicate' && recovering !== true,
      pendingReads: reads.filter(({ from, canWait }) => from === id && !canWait).length,
    }));
}

export function broadcastHeartbeat(raft: RaftState): void {
  raft.heartbeatElapsed = 0;
  raft.replicated = replicatedIndex(raft);
  for (const [to, progress] of raft.progress) sendHeartbeat(raft, to, progress);
}

function replicatedIndex({ commit, log, progress }: RaftState): Index {
  let min = Math.min(commit, log.persisted);
  for (const { match } of progress.values()) min = Math.min(min, match);
  return min as Index;
}

function sendHeartbeat(raft: RaftState, to: MemberId, progress: Progress): void {
  const { id: from, term, readRound, replicated } = raft;
  const commit = Math.min(raft.commit, progress.match) as Index;
  raft.send({ kind: 'heartbeat', from, to, term, commit, readRound, replicated });
}

/** Called on a new connection to a follower. Probes the follower's log again. */
export function onPeerConnected(raft: RaftState, id: MemberId): void {
  const progress = raft.progress.get(id);
  if (progress === undefined) return;
  progress.reset();
  raft.replicationDue = true;
  sendHeartbeat(raft, id, progress);
}

/** Called when the replica has finished sending a snapshot, successfully or not. */
export function onSnapshotSent(raft: RaftState, to: MemberId, ok: boolean, meta: SnapshotMeta): void {
  const progress = raft.progress.get(to);
  if (progress === undefined || progress.state !== 'snapshot') return;
  // The follower may have rejected the snapshot because it does not need one, so probe before sending another.
  progress.becomeProbe(((ok ? meta.index : raft.log.startIndex) + 1) as Index);
  progress.paused = !ok;
  raft.replicationDue = true;
}
