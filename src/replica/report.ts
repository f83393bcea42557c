/** Builds the status and load reports that a replica exposes to the protocols. */
import type { StateMachine } from '../core/machine/state-machine.js';
import type { RaftStatus } from '../core/raft/types.js';
import type { Stages } from './monitor/stages.js';
import type { Reads } from './reads.js';
import type { ReplicaLoad, ReplicaStatus } from './types.js';
import type { PendingWrites } from './writes/pending-writes.js';

export function statusOf(raft: RaftStatus, machine: StateMachine, tickMs: number): ReplicaStatus {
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

export function loadOf(pendingWrites: PendingWrites, reads: Reads, stages: Stages, leadersSeen: number): ReplicaLoad {
  return {
    writesWaiting: pendingWrites.waiting,
    writesWaitingBytes: pendingWrites.queuedBytes,
    writesInFlight: pendingWrites.sequenced,
    writesApplied: pendingWrites.applied,
    writesExpired: pendingWrites.expired,
    leadersSeen,
    readsWaiting: reads.waiting,
    shedCalls: { ...pendingWrites.shedCalls, reads: reads.shedCalls },
    stages,
  };
}
