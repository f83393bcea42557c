/** Builds the status and load reports that a replica exposes to the protocols. */
import type { StateMachine } from '../core/machine/state-machine.js';
import type { RaftStatus } from '../core/raft/types.js';
import type { Monitors } from './monitor/monitors.js';
import type { Recency } from './monitor/recency.js';
import type { WriteStages } from './monitor/stages.js';
import type { ReadPath } from './read-path.js';
import type { ReplicaLoad, ReplicaStatus } from './types.js';
import type { WritePath } from './writes/write-path.js';

export function statusOf(raft: RaftStatus, machine: StateMachine, recency: Recency, tickMs: number): ReplicaStatus {
  const { role, term, lastIndex, commit, firstIndex, recovering, leaderSilenceTicks } = raft;
  return {
    role,
    term,
    leader: recency.usableLeader(raft),
    lastIndex,
    commitIndex: commit,
    appliedIndex: machine.appliedIndex,
    firstIndex,
    leaderContactAgeMs: Math.max(leaderSilenceTicks * tickMs, recency.lostContactMs),
    lag: recency.lag,
    clusterClock: machine.clock,
    recovering,
    level: machine.level,
  };
}

export function loadOf(
  writes: WritePath['counts'],
  reads: ReadPath['counts'],
  stages: WriteStages,
  { syncTime, cpuWait }: Pick<Monitors, 'syncTime' | 'cpuWait'>,
  leadersSeen: number,
): ReplicaLoad {
  return {
    writesWaiting: writes.waiting,
    writesWaitingBytes: writes.queuedBytes,
    writesInFlight: writes.sequenced,
    writesApplied: writes.applied,
    writesExpired: writes.expired,
    leadersSeen,
    readsWaiting: reads.waiting,
    shedCalls: { ...writes.shedCalls, reads: reads.shedCalls },
    stages,
    recentSyncMs: syncTime.recentMs,
    cpu: cpuWait.report,
    cpuWaitedMs: cpuWait.waitedMs,
  };
}
