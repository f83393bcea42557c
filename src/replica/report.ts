/** What a replica says of itself to the protocols. */
import type { Machine } from '../machine/machine.js';
import type { RaftStatus } from '../raft/types.js';
import type { Proposals } from './proposals.js';
import type { Reads } from './reads.js';
import type { Stages } from './stages.js';
import type { ReplicaLoad, ReplicaStatus } from './types.js';

export function statusOf(raft: RaftStatus, machine: Machine, tickMs: number): ReplicaStatus {
  const { role, term, leader, lastIndex, commit, firstIndex, recovering, leaderSilenceTicks } = raft;
  return {
    role,
    term,
    leader,
    lastIndex,
    commitIndex: commit,
    appliedIndex: machine.appliedIndex,
    firstIndex,
    leaderContactAgeMs: leaderSilenceTicks * tickMs,
    clusterClock: machine.clock,
    recovering,
    level: machine.level,
  };
}

export function loadOf(proposals: Proposals, reads: Reads, stages: Stages, leadersSeen: number): ReplicaLoad {
  return {
    writesWaiting: proposals.waiting,
    writesWaitingBytes: proposals.waitingBytes,
    writesUnderWay: proposals.sequenced,
    writesApplied: proposals.applied,
    writesExpired: proposals.expired,
    leadersSeen,
    readsWaiting: reads.waiting,
    shedCalls: { ...proposals.shedCalls, reads: reads.shedCalls },
    stages,
  };
}
