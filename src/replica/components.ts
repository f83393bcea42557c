/**
 * Creates a replica's components and connects them. Each gets only the methods that it declares, of components that
 * were created before it. The few calls in the other direction are the callbacks in this file.
 */
import type { MemberId } from '../base/ids.js';
import type { StateMachine } from '../core/machine/state-machine.js';
import { Applier } from './applier.js';
import { replicaBounds } from './bounds.js';
import { Compactor } from './compactor.js';
import { Consensus } from './consensus.js';
import { createDrains } from './drains-setup.js';
import { createFaults } from './faults-setup.js';
import { ConsistencyCheck } from './integrity/consistency-check.js';
import { corruptAlarms } from './integrity/corrupt-alarm.js';
import { LeaderChanges } from './leader-changes.js';
import { LeaderDuties } from './leader-duties.js';
import { LevelGate } from './level-gate.js';
import { Loop } from './loop.js';
import { Peers } from './membership/peers.js';
import { Alarms } from './monitor/alarms.js';
import { ListenBacklogs } from './monitor/listen-backlogs.js';
import { Monitors } from './monitor/monitors.js';
import { Overload } from './monitor/overload.js';
import { SlowAccepts } from './monitor/slow-accepts.js';
import { SlowDisk } from './monitor/slow-disk.js';
import { WriteStages } from './monitor/stages.js';
import { electionMsOf, type ReplicaOptions } from './options.js';
import { PeerQueries } from './peer-queries.js';
import { PeerRouter } from './peer-router.js';
import { Persister } from './persister.js';
import { RaftDriver } from './raft-driver.js';
import { ReadPath } from './read-path.js';
import { SnapshotExchange } from './snapshots/exchange.js';
import { SnapshotSender } from './snapshots/snapshots.js';
import { LogTrimmer } from './snapshots/trimmer.js';
import { Subscribers } from './watch/subscribers.js';
import { DiskGate } from './writes/disk-gate.js';
import { Leadership } from './writes/leadership.js';
import { QuotaGate } from './writes/quota-gate.js';
import { WritePath } from './writes/write-path.js';

/** Only MemberReplica holds all of them. */
export type Components = Readonly<ReturnType<typeof createComponents>>;

export function createComponents(options: ReplicaOptions, loaded: StateMachine) {
  const { incarnation, store, transport, scheduler, bounds = replicaBounds, log } = options;
  const { memberId } = options.identity;
  const now = (): number => scheduler.now();
  const wall = (): number => monitors.wallMs();
  // A function, because installing a Raft snapshot replaces the state machine.
  const machine = (): StateMachine => applier.machine;
  const nameOf = (id: MemberId): string => peers.nameOf(id) || `member ${id.toString(16)}`;
  const reaches = (id: MemberId): boolean => id === memberId || transport.isConnected(id);

  // Raft, its disk writes and the membership.
  const loop = new Loop(
    scheduler,
    (): void => driver.turn(),
    (): void => driver.persist(),
    options.onFatal,
  );
  const consensus = new Consensus(options, nameOf, machine);
  const peers = new Peers({ ...options, scheduler: { ...scheduler, wall } }, consensus.status.membership);
  const persister = new Persister(store, {
    onPersisted: (token, messages): void => driver.onPersisted(token, messages),
    onAppliedPersisted: (meta): void => {
      applier.onPersisted(meta);
      consistencyCheck.onPersisted(meta.appliedIndex);
    },
    onSyncing: (entries, startedAt): void => monitors.syncTime.onSyncing(entries, startedAt),
    onWritten: (startedAt, isSynced): void => {
      if (isSynced) stages.onSynced(startedAt);
      monitors.syncTime.onWritten();
      monitors.diskStall.onWritten(isSynced);
    },
  });

  // Monitoring.
  const alarms = new Alarms(log, nameOf);
  const faults = createFaults(options, alarms);
  // Request callbacks run inside the loop, where an exception would stop the member.
  const callbacks = faults.boundary('requests');
  const isCurrent = (): boolean => levelGate.isOpen && !applier.installing && monitors.recency.isCurrent;
  const takesWork = (): boolean => options.isReadyForWork?.() !== false && isCurrent();
  const monitors = new Monitors(options, {
    consensus,
    persister,
    peers,
    alarms,
    callbacks,
    nameOf,
    reaches,
    machine,
    takesWork,
  });
  const { quota, diskSpace } = monitors;
  const overload = new Overload(memberId, options, peers, alarms);
  const backlogs = new ListenBacklogs(memberId, options, peers);
  const slowAccepts = new SlowAccepts({ overload, backlogs, now });
  const stages = new WriteStages(now);

  // Storage.
  const consistencyCheck = new ConsistencyCheck(
    options,
    peers,
    () => consensus.raft.status(),
    persister,
    (differences) => alarms.set('corrupt', corruptAlarms(differences, nameOf)),
    (id) => monitors.hasSteppedAside(id),
  );
  const sender = new SnapshotSender(store, transport, log, bounds.snapshotStallMs);
  const trimmer = new LogTrimmer(store, sender, options.keepLogBytes, bounds);

  // Requests.
  const levelGate = new LevelGate(options, { consensus, recency: monitors.recency, machine });
  const reads = new ReadPath(options, { loop, consensus, monitors, levelGate, callbacks, reaches, machine });
  const leadership = new Leadership(electionMsOf(options), bounds.inflightBytes, wall, overload, backlogs, stages);
  const writes = new WritePath(options, {
    loop,
    consensus,
    leadership,
    persister,
    stages,
    slowAccepts,
    gate: new QuotaGate(quota, machine, new DiskGate(diskSpace, machine, now)),
    levelGate,
    callbacks,
    readBarrier: (deadlineMs, done) => reads.barrier(deadlineMs, done),
    machine,
  });
  const proposals = writes.outcomes;
  const applier = new Applier(options, loaded, { persister, peers, proposals, trimmer, diskSpace, stages, faults });
  const subscribers = new Subscribers(now);
  const drains = createDrains(options, subscribers, peers, consensus);
  const isHeard = (peer: MemberId): boolean => monitors.getsReportsFrom(peer);
  const peerQueries = new PeerQueries({ memberId, incarnation, transport, isHeard, clock: scheduler });

  // Background work.
  const leaderDuties = new LeaderDuties(options, {
    consensus,
    leadership,
    peers,
    monitors,
    alarms,
    backlogs,
    consistencyCheck,
    peerQueries,
    persister,
    machine,
  });
  const leaderChanges = new LeaderChanges(options, { loop, consensus, peers, monitors, leaderDuties, writes });
  const snapshots = new SnapshotExchange(options, {
    loop,
    consensus,
    sender,
    applier,
    monitors,
    reads,
    consistencyCheck,
    nameOf,
  });
  const compactor = new Compactor(options, { consensus, applier, monitors, trimmer, writes });
  const slowDisk = new SlowDisk(options, persister, leadership, monitors);

  // The handlers of turns and of peer events.
  const driver = new RaftDriver(options, {
    loop,
    consensus,
    writes,
    reads,
    peers,
    persister,
    applier,
    snapshots,
    leaderChanges,
    quota,
    stages,
  });
  const router = new PeerRouter(options, {
    loop,
    consensus,
    writes,
    snapshots,
    peers,
    leaderDuties,
    monitors,
    slowAccepts,
    drains,
    peerQueries,
    consistencyCheck,
    machine,
  });

  return {
    loop,
    consensus,
    peers,
    alarms,
    faults,
    callbacks,
    monitors,
    overload,
    backlogs,
    slowAccepts,
    stages,
    persister,
    consistencyCheck,
    levelGate,
    reads,
    writes,
    applier,
    isCurrent,
    subscribers,
    drains,
    peerQueries,
    leaderDuties,
    leaderChanges,
    snapshots,
    compactor,
    slowDisk,
    router,
  };
}
