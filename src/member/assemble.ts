/** The composition root: builds the components of a member and defines their startup order. */

import { performance } from 'node:perf_hooks';
import { present } from '../base/assert.js';
import { within } from '../base/async/timers.js';
import { type Component, ComponentRunner, onStop } from '../base/components.js';
import { ExitCode, FatalError } from '../base/errors.js';
import type { MemberId } from '../base/ids.js';
import { limits } from '../base/limits.js';
import type { Log } from '../base/log.js';
import type { MemoryPlan } from '../base/memory/budgets.js';
import { processMemory } from '../base/memory/process-memory.js';
import { packageVersion } from '../base/package.js';
import { parseAddress } from '../base/settings/address.js';
import { SystemCpu } from '../base/system/cpu.js';
import { plannedHeap } from '../base/system/memory.js';
import { ProcessGauges } from '../base/system/memory-use.js';
import { isNewCluster, isSupervised } from '../base/system/parent-channel.js';
import { errorMessage } from '../base/thrown.js';
import { useWallClock } from '../base/wall-clock.js';
import type { Proposal } from '../core/model/proposal.js';
import type { Release } from '../core/model/releases/release.js';
import { DivergedLog } from '../core/raft/accepted-loss.js';
import type { Connections } from '../net/connections/connections.js';
import { allocateFileDescriptors } from '../net/connections/file-descriptors.js';
import type { MemberTls } from '../net/tls/member-tls.js';
import { LostHosts } from '../protocols/consul/agent/lost-hosts.js';
import { CheckSource } from '../protocols/consul/checks/check-source.js';
import { DnsServer } from '../protocols/dns/server.js';
import { SharedDnsPort } from '../protocols/dns/shared-port.js';
import { budgetedBounds } from '../replica/bounds.js';
import { MemberReplica } from '../replica/replica.js';
import { Ticker } from '../replica/ticker.js';
import { GrpcTransport } from '../replica/transport/grpc.js';
import { Audit } from '../server/audit/audit.js';
import { HistoryRetention } from '../server/config/history-retention.js';
import { checkProposedDeletions } from '../server/config/in-use.js';
import { ProposalSchedule } from '../server/config/proposal-schedule.js';
import { clusterConsumers } from '../server/peer-query/cluster-consumers.js';
import { ConsulCheckers } from '../server/peer-query/consul-checkers.js';
import { PeerQuerier } from '../server/peer-query/peer-querier.js';
import { HealthChecks } from '../server/registry/checks/health-checks.js';
import { InstanceMirror } from '../server/registry/mirror.js';
import { ServiceIndex } from '../server/registry/service-index.js';
import { CanaryAnalyzer } from '../server/releases/analyzer.js';
import { type AnalysisMove, noteMove } from '../server/releases/notice.js';
import { divergedError, unrecoverable } from '../storage/lost-data.js';
import { lastRunOf, markOutdated, notRestoredError } from '../storage/outdated.js';
import { type Api, assembleApi } from './api.js';
import { DiskSurvey } from './disk-survey.js';
import { enableAuthCommand } from './first-root.js';
import { HistoryAlarm, summaryOf } from './history-alarm.js';
import { MemoryMonitor } from './memory-monitor.js';
import type { StartupState } from './open-member.js';
import { serveParentReadiness } from './parent-readiness.js';
import { ResetListener } from './reset-listener.js';
import { boundAddress } from './settings/listening.js';
import type { MemoryBudget } from './settings/memory-budget.js';
import type { MemberSettings, Settings } from './settings/settings.js';
import { auditDirectoryOf, membersOnHostOf } from './settings/settings.js';
import { startsClosed } from './settings/starts-closed.js';
import { stateAge } from './state-age.js';

/** How long a stopping leader waits for the leadership transfer. */
const transferTimeoutMs = 2_500;
/** How often a member checks that its files still exist: open files can be written long after they were deleted. */
const filesCheckMs = 5_000;
/** The longest interval between two checks of a small member's memory. A burst allocates several MiB in this time. */
const memoryCheckMs = 50;
/** Raft ticks per heartbeat interval. One tick is the resolution of all timers. */
const minHeartbeatTicks = 4;
/** The leader must look at the cluster clock several times within the shortest TTL, however rare its heartbeats are. */
const maxTickMs = 100;

const clock = { now: () => performance.now(), wall: Date.now };
const heapBytes = plannedHeap();

export interface MemberContext {
  readonly settings: Settings;
  readonly self: MemberSettings;
  readonly log: Log;
  readonly tls: MemberTls | undefined;
  readonly memoryBudget: MemoryBudget;
  readonly memoryPlan: MemoryPlan;
  /** How long this member was down before it started. */
  readonly downMs: number;
  /** The opened data directory. */
  readonly start: StartupState;
  /** Stops the member with an error. */
  readonly fail: (error: unknown) => void;
  readonly onRemoved: () => void;
  readonly isRemoved: () => boolean;
}

/** The components are listed in the order in which they start. They stop in reverse. */
export async function assemble(context: MemberContext): Promise<ComponentRunner> {
  const { settings, self, log, start, fail } = context;
  const { connections, probes } = allocateFileDescriptors(log, {
    heapBytes,
    perAddress: settings.limits.connectionsPerAddress,
  });
  const { replica, transport, historyAlarm } = await openReplica(context, connections, (): boolean => checks.isReady());
  const restoreWallClock = useWallClock(() => replica.wallMs());
  const audit = new Audit(replica, log, {
    ...settings.audit,
    directory: auditDirectoryOf(settings, self),
    dataDirectory: self.dataDirectory,
    members: membersOnHostOf(settings, self).length,
  });
  const backups = await backupSchedule(context, replica);
  const mirror = new InstanceMirror(replica);
  const instances = new ServiceIndex(replica, mirror);
  const isConnected = (member: MemberId) => replica.isActivePeer(member);
  const isInSyncReplica = (member: MemberId): boolean => api.calls.balancer.isInSyncReplica(member);
  const checks = new HealthChecks({
    replica,
    instances: mirror,
    isConnected,
    isInSyncReplica,
    log,
    probes,
    targets: settings.checks,
  });
  const checkers = new ConsulCheckers(replica);
  const consulChecks = new CheckSource({ replica, instances, engine: checks, isEligible: checkers.includes, log });
  const memory = new MemoryMonitor(context.memoryPlan, processMemory, new ProcessGauges(), log);
  const api = assembleApi({
    ...apiSettings(context),
    clusterName: settings.clusterId === replica.clusterId ? settings.clusterName : '',
    replica,
    instances,
    connections,
    checks,
    checkTargets: settings.checks,
    audit,
    snapshots: backups?.report,
    alarms: replica.warnings,
    peers: () => transport.traffic(),
    memory: () => memory.report,
  });

  const checkFiles = (): void => void start.store.check().then((repaired) => repaired && log.warn({}, repaired), fail);
  const components: Component[] = [
    onStop(restoreWallClock),
    onStop(() => start.store.close()),
    { waitsUntilCurrent: false, periodic: { everyMs: filesCheckMs, run: checkFiles } },
    // The transport needs only a stop hook here, because the replica starts it.
    onStop(() => transport.stop()),
    // The backup scheduler stops after the replica, so that a slow backup disk cannot delay the leadership transfer.
    onStop(() => backups?.stop()),
    replica,
    audit,
    memoryChecks(context, memory),
    raftTicks(context, replica),
    historyAlarm,
    leaderTasks(context, replica, audit, api),
    ...api.components,
    // On shutdown, leadership is transferred before the ports close, so that in-flight requests complete under the new
    // leader.
    onStop(() => leave(context, replica, audit)),
    ...dnsServers(context, replica, instances, connections, api),
    new ResetListener(self.dataDirectory, api.calls, log),
    checks,
    ...(settings.enabled.consul ? [consulChecks] : []),
    new LostHosts(replica, log),
    { waitsUntilCurrent: true, start: () => backups?.start() },
    { waitsUntilCurrent: false, start: () => serveParentReadiness(replica) },
  ];
  return new ComponentRunner(components, replica);
}

function heartbeatTicksOf({ raft }: Settings): number {
  return Math.max(minHeartbeatTicks, Math.ceil(raft.heartbeatMs / maxTickMs));
}

function tickMsOf(settings: Settings): number {
  return settings.raft.heartbeatMs / heartbeatTicksOf(settings);
}

async function openReplica(
  context: MemberContext,
  connections: Connections,
  isReadyForWork: () => boolean,
): Promise<{ readonly replica: MemberReplica; readonly transport: GrpcTransport; readonly historyAlarm: Component }> {
  const { settings, self, log, fail } = context;
  const { identity, bootstraps, members, settingsFile, store, stored } = context.start;
  const tickMs = tickMsOf(settings);
  const transport: GrpcTransport = new GrpcTransport({
    self: {
      id: identity.memberId,
      name: self.name,
      peerAddress: self.peerAddress,
      boundAddress: boundAddress(self.peerAddress, settings),
      clientAddress: self.clientAddress,
    },
    peers: members
      .filter(({ id }) => id !== identity.memberId)
      .map(({ id, name, peerAddress }) => ({ id, name, address: peerAddress })),
    clusterId: identity.clusterId,
    incarnation: stored.incarnation,
    peerStatus: () => replica.peerStatus,
    // The first member's join file has had its wait (cli/bootstrap-check.ts).
    waitsToBootstrap: bootstraps && settingsFile !== undefined && stored.lastIndex === 0 && !isNewCluster(),
    lastRun: lastRunOf(stored),
    onOutdated: (witness) => fail(markOutdated(self, witness)),
    restore: {
      storedId: () => replica.machine.era.restoreId,
      isUndecided: () => !replica.bootstrapped && replica.status().leader === undefined,
    },
    onSuperseded: (peers) => {
      // Such a member can never have a quorum again, and would serve stale reads from an abandoned era.
      const voters = replica.members.filter(({ learner }) => !learner);
      if (2 * voters.filter(({ id }) => peers.has(id)).length > voters.length) fail(notRestoredError(self));
    },
    summary: () => summaryOf({ replica, transport, self }),
    onOtherCluster: (other) => historyAlarm.onOtherCluster(other),
    onDuplicate: (message) => fail(new FatalError(message, ExitCode.SETTINGS)),
    log,
    connections,
    tls: context.tls?.peers,
  });
  if (stored.lastIndex > 0) await transport.announceLoading();
  const replica: MemberReplica = await MemberReplica.open({
    identity,
    members,
    bootstraps,
    enableAuth: startsClosed(settings) ? () => enableAuthCommand(settings) : undefined,
    isLocalCluster: isSupervised(),
    incarnation: stored.incarnation,
    store,
    stored,
    transport,
    tickMs,
    heartbeatTicks: heartbeatTicksOf(settings),
    electionTicks: Math.round(settings.raft.electionMs / tickMs),
    retentionMs: settings.retention.compactionMs,
    keepLogBytes: settings.retention.logBytes,
    quotaBytes: context.memoryBudget.quotaBytes,
    maxBytes: context.memoryBudget.maxBytes,
    disk: { ...settings.disk, largestUse: new DiskSurvey(settings, self, log).largestUse },
    reconnect: {
      downMs: context.downMs,
      maxBackoffMs: settings.members.some((each) => each.xdsAddress) || self.xdsAddress ? limits.xdsBackoffMs : 0,
    },
    cpu: new SystemCpu(),
    comparesClocks: true,
    isReadyForWork,
    bounds: budgetedBounds(),
    random: Math.random,
    scheduler: { ...clock, defer: setImmediate, afterResponses: process.nextTick },
    log,
    onFatal: (error) => fail(error instanceof DivergedLog ? divergedError(self, error.message) : error),
    onUnrecoverable: (others) => {
      const hasLog = (id: MemberId) => (id === identity.memberId ? replica : transport.statusOf(id))?.bootstrapped;
      const holders = replica.members.flatMap(({ id, name }) => (hasLog(id) ? name : []));
      fail(unrecoverable(self, stored.loss, others, holders));
    },
    onRemoved: context.onRemoved,
  });
  connections.onSlowAccepts = (sinceMs) => replica.reportOverload(sinceMs);
  const historyAlarm = new HistoryAlarm({ self, settingsFile, replica, transport, now: clock.now });
  return { replica, transport, historyAlarm };
}

function apiSettings(context: MemberContext) {
  const { settings, self, log, tls, fail } = context;
  const bound = (address: string | undefined) => address && boundAddress(address, settings);
  const { limits, enabled, etcd, consul, eureka, keyFile } = settings;
  return {
    address: boundAddress(self.clientAddress, settings),
    probes: bound(self.probesAddress),
    zookeeper: bound(self.zookeeperAddress),
    zookeeperDiscovery: settings.zookeeperDiscovery,
    nacosAddress: bound(self.nacosAddress),
    nacos: settings.nacos,
    xds:
      self.xdsAddress === undefined
        ? undefined
        : {
            address: self.xdsAddress,
            bound: boundAddress(self.xdsAddress, settings),
            advertised: settings.xdsAdvertised,
            tls: tls?.xdsPort,
          },
    hosts: settings.http.url ? [...settings.http.hosts, new URL(settings.http.url).hostname] : settings.http.hosts,
    dataDirectory: self.dataDirectory,
    consoleUrl: settings.http.url ?? `${tls?.clientPort ? 'https' : 'http'}://${self.clientAddress}`,
    tls: tls?.clientPort,
    version: packageVersion(),
    onFatal: fail,
    log,
    limits,
    enabled,
    etcd,
    consul,
    dns: dnsSettings(context),
    freshness: stateAge(self.dataDirectory, context.downMs, context.log),
    eureka,
    apollo: settings.apollo,
    expectsAuth: startsClosed(settings),
    webhookTargets: settings.webhooks,
    issuers: settings.issuers,
    releases: settings.releases,
    keyFile,
  };
}

function memoryChecks({ settings }: MemberContext, monitor: MemoryMonitor): Component {
  const everyMs = Math.min(tickMsOf(settings), memoryCheckMs);
  return { waitsUntilCurrent: false, periodic: { everyMs, run: () => monitor.tick(clock.now()) } };
}

function raftTicks({ settings, self, start, fail }: MemberContext, replica: MemberReplica): Component {
  const everyMs = tickMsOf(settings);
  const ticker = new Ticker(everyMs, heartbeatTicksOf(settings), performance.now());
  const run = (): void => {
    for (let due = ticker.due(performance.now(), replica.status().role === 'leader'); due > 0; due--) replica.tick();
    const latest = replica.machine.originState(start.identity.memberId)?.incarnation ?? 0;
    if (latest > start.stored.incarnation) fail(supersededError(self, latest));
  };
  return { waitsUntilCurrent: false, periodic: { everyMs, run } };
}

/** Canary analysis, scheduled changes, history retention and webhooks. Each does nothing on a follower. */
function leaderTasks(context: MemberContext, replica: MemberReplica, audit: Audit, api: Api): Component {
  const { calls, webhooks, releaseMetrics } = api;
  const { settings, log } = context;
  const queryClocks = async () => (await new PeerQuerier(replica, 'wallClock').queryAll(null)).responses;
  const onMoved = (release: Release, move: AnalysisMove): void => {
    noteMove(release, move, log, audit);
    releaseMetrics.onMoved(move);
  };
  const checkDue = (proposal: Proposal) => checkProposedDeletions({ machine: replica.machine, replica }, proposal);
  const tasks = [
    new CanaryAnalyzer({ replica, consumers: clusterConsumers(replica), prometheus: calls.prometheus, clock, onMoved }),
    new ProposalSchedule({ replica, audit, log, queryClocks, checkDue, alarms: replica.warnings }),
    new HistoryRetention({ replica, audit, log, queryClocks, retentionMs: settings.retention.deletedDocumentsMs }),
  ];
  const run = (): void => {
    if (calls.stopping) return;
    for (const task of tasks) if (task.isDue) void task.round();
    webhooks.tick();
  };
  return { waitsUntilCurrent: true, periodic: { everyMs: tickMsOf(settings), run } };
}

/** Loads the backup scheduler on demand, because most members have no schedule. */
async function backupSchedule({ settings, log }: MemberContext, replica: MemberReplica) {
  if (!settings.snapshots) return undefined;
  const { SnapshotSchedule } = await import('./backup/schedule.js');
  return new SnapshotSchedule(settings.snapshots, replica, replica.warnings, log);
}

const addressOf = (text: string) => present(parseAddress(text), 'the settings were validated');

function dnsSettings({ self, settings }: MemberContext) {
  const nameServers = settings.members.flatMap(({ id, name, dnsAddress }) =>
    id === self.id || dnsAddress === undefined ? [] : [{ name, address: addressOf(dnsAddress) }],
  );
  return { ...settings.dns, nameServers };
}

/** The member's own DNS port, and Consul's, which the members of one host share. */
function dnsServers(
  context: MemberContext,
  replica: MemberReplica,
  instances: ServiceIndex,
  connections: Connections,
  { calls: { anonymous, audit, freshness } }: Api,
): Component[] {
  const { self, settings, log } = context;
  const { consul } = settings;
  const common = {
    replica,
    instances,
    ...dnsSettings(context),
    consul: { ...consul, enabled: settings.enabled.consul },
    random: Math.random,
    log,
    connections,
    anonymous,
    audit,
    freshness,
    startMs: limits.dnsStartMs,
  };
  return [
    self.dnsAddress === undefined ? [] : new DnsServer({ ...common, address: addressOf(self.dnsAddress) }),
    consul.dnsAddress === undefined ? [] : new SharedDnsPort({ ...common, address: addressOf(consul.dnsAddress) }, log),
  ].flat();
}

/**
 * A leader transfers leadership before it stops, which avoids an election. A removed member cannot serve any request,
 * so it fails its pending requests immediately.
 */
async function leave({ log, isRemoved }: MemberContext, replica: MemberReplica, audit: Audit): Promise<void> {
  if (isRemoved()) return replica.stop();
  await audit.beforeStop();
  const hasSuccessor = replica.members.some(({ id, learner }) => !learner && id !== replica.memberId);
  if (replica.status().role !== 'leader' || !hasSuccessor) return;
  try {
    // With slow disks the leadership transfer may outlast the shutdown timeout. The remaining members then hold an
    // election.
    await within(replica.transferLeadership(undefined), transferTimeoutMs, { ref: false });
  } catch (error) {
    log.info({ why: errorMessage(error) }, 'leadership transfer failed');
  }
}

/**
 * The error for a process whose writes the cluster rejects, because it has seen a later incarnation (process start) of
 * this member. A new data directory derives its incarnation from the wall clock, so a clock that is behind causes this.
 */
function supersededError({ name }: MemberSettings, incarnation: number): FatalError {
  const message = `the cluster has seen ${name} start at ${new Date(incarnation).toISOString()}, which is later than this start, so it rejects writes from this process: correct this host's clock and restart the member; if the clock is correct, restart it after that time, or use "quorate cluster replace"`;
  return new FatalError(message, ExitCode.SETTINGS);
}
