/** Builds the status and load reports that a replica exposes to the protocols. */
import type { Machine } from '../core/machine/machine.js';
import type { RaftStatus } from '../core/raft/types.js';
import type { Stages } from './monitor/stages.js';
import type { Reads } from './reads.js';
import type { ReplicaLoad, ReplicaStatus } from './types.js';
import type { Proposals } from './writes/proposals.js';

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
