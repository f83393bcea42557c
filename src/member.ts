/** Builds and wires one member, and runs it until a signal or a fatal failure. */

import { performance } from 'node:perf_hooks';
import { setTimeout as pause } from 'node:timers/promises';
import { getHeapStatistics } from 'node:v8';
import { Audit } from './audit/audit.js';
import { parseAddress } from './base/address.js';
import { present } from './base/assert.js';
import { ExitCode, FatalError } from './base/errors.js';
import type { MemberId } from './base/ids.js';
import type { Log } from './base/log.js';
import { packageVersion } from './base/package.js';
import { notifyReady } from './base/service-manager.js';
import { HistoryRetention } from './config/history-retention.js';
import { ProposalSchedule } from './config/proposal-schedule.js';
import { ReleaseGuard } from './config/releases/guard.js';
import { noteMove } from './config/releases/notice.js';
import type { Connections } from './connections/connections.js';
import { shareFiles } from './connections/files.js';
import { DnsServer } from './dns/server.js';
import { SharedDnsPort } from './dns/shared-port.js';
import { HealthChecks } from './health/health-checks.js';
import { InstanceMirror } from './instances/mirror.js';
import { type Joining, openJoining, openOwn, type Start } from './open-member.js';
import { ClientPort } from './protocols/client-port.js';
import { CheckSource } from './protocols/consul/check-source.js';
import { censusOf } from './protocols/quorate/inquiry/census.js';
import { ConsulCheckers } from './protocols/quorate/inquiry/consul-checkers.js';
import { Inquirer } from './protocols/quorate/inquiry/inquirer.js';
import { OtherHistory } from './raft/accepted-loss.js';
import { boundsFor } from './replica/bounds.js';
import { MemberReplica } from './replica/replica.js';
import { Ticker } from './replica/ticker.js';
import { answerParent } from './server/answer-parent.js';
import { ResetListener } from './server/reset-listener.js';
import { auditDirectoryOf } from './settings/audit-directory.js';
import { type Holding, holdingOf } from './settings/holding.js';
import { boundAddress } from './settings/listening.js';
import type { MemberSettings, Settings } from './settings/settings.js';
import type { Verified } from './storage/files/open-files.js';
import { leftBehind, unrecoverable } from './storage/lost-data.js';
import { lastRunOf, markOutdated, refuseOutdated } from './storage/outdated.js';
import { openMemberTls, type PeerTls } from './tls/member-tls.js';
import { GrpcTransport } from './transport/grpc.js';
import { tuneV8 } from './v8-flags.js';

/** How long a leader that stops waits for its successor. */
const handOverLimitMs = 2_500;
/** How long a graceful stop waits for running calls. */
const stopGraceMs = 2_500;
/** A stop that takes longer than this has met a disk that does not answer. Docker kills after ten seconds. */
const stopLimitMs = 8_500;
/** How often a member looks whether its files are still there: open ones can be written long after they were deleted. */
const filesCheckMs = 5_000;
/** Ticks in a heartbeat interval: the grain of all timers. */
const heartbeatTicks = 4;

const clock = { now: () => performance.now(), wall: Date.now };
const { heap_size_limit: heapBytes } = getHeapStatistics();

/** One running member. */
export class Member {
  private readonly failure: Promise<never>;
  private fail: (error: unknown) => void = () => {};
  private readonly removal: Promise<'removed'>;
  private onRemoved: () => void = () => {};
  /** It has begun to take part: from now on it stops in order. Before, there is nothing to put in order. */
  hasBegun = false;

  constructor(
    private readonly settings: Settings,
    private readonly self: MemberSettings,
    private readonly joining: Joining | undefined,
    private readonly log: Log,
    private readonly files: Promise<Verified>,
    /** The signal that is to stop it. */
    private readonly stop: Promise<string>,
  ) {
    this.failure = new Promise((_resolve, reject) => {
      this.fail = reject;
    });
    this.removal = new Promise((resolve) => {
      this.onRemoved = () => resolve('removed');
    });
    // Whoever waits for the member hears of it; nobody may be waiting yet.
    this.failure.catch(() => {});
    // An exception that no error boundary (base/faults.ts) has caught may have left any state inconsistent, so the member stops.
    process.on('uncaughtException', (error) => this.fail(error));
    process.on('unhandledRejection', (reason) => this.fail(reason));
  }

  async run(): Promise<ExitCode> {
    const { settings, self, log, tickMs } = this;
    const holding = holdingOf(settings.quotaBytes, heapBytes);
    const tls = settings.tls && openMemberTls(settings.tls, settings.clusterName, self.name, log);
    refuseOutdated(self.dataDirectory);
    const opening = { onFatal: this.fail, verified: this.files };
    const start = await (this.joining
      ? openJoining(this.joining, self, opening)
      : openOwn(settings, self, opening, log));
    if (!start) return this.sayRemoved();
    const { identity, store, stored } = start;
    if (stored.loss) log.warn({}, `data directory ${self.dataDirectory}: ${stored.loss.what}`);
    const { connections, probes } = shareFiles(log, { heapBytes, perAddress: settings.limits.connectionsPerAddress });
    const { replica, transport } = await this.openReplica(start, holding, connections, tls?.peers);
    tuneV8(() => replica.machine.appliedIndex);
    const audit = new Audit(replica, log, { ...settings.audit, directory: auditDirectoryOf(settings, self) });
    const snapshots = await this.snapshotSchedule(replica);
    const instances = new InstanceMirror(replica);
    const isConnected = (member: MemberId) => transport.isConnected(member);
    const checks = new HealthChecks({ replica, instances, isConnected, log, probes, targets: settings.checks });
    const api = new ClientPort({
      address: boundAddress(self.clientAddress, settings),
      replica,
      version: packageVersion(),
      clusterName: settings.clusterId === replica.clusterId ? settings.clusterName : undefined,
      log,
      connections,
      limits: settings.limits,
      hosts: settings.http.hosts,
      tls: tls?.clientPort,
      probes: self.probesAddress && boundAddress(self.probesAddress, settings),
      zookeeper: self.zookeeperAddress && boundAddress(self.zookeeperAddress, settings),
      enabled: settings.enabled,
      etcd: settings.etcd,
      consul: settings.consul,
      instances,
      checks,
      eureka: settings.eureka,
      audit,
      keyFile: settings.keyFile,
      snapshots: snapshots?.report,
      alarms: replica.warnings,
      peers: () => transport.traffic(),
      onFatal: this.fail,
    });
    const reset = new ResetListener(self.dataDirectory, api.calls, log);
    const [dns, consulDns] = this.dnsServers(replica, instances, connections, api);
    const checkers = new ConsulCheckers(replica);
    const consulChecks = new CheckSource({ replica, instances, engine: checks, isEligible: checkers.includes, log });
    const releaseGuard = new ReleaseGuard({
      replica,
      census: censusOf(replica),
      clock,
      onMoved: (release) => noteMove(release, log, audit),
    });
    const askClocks = async () => (await new Inquirer(replica, 'wallClock').askAll(null)).answers;
    const schedule = new ProposalSchedule({ replica, audit, log, askClocks, alarms: replica.warnings });
    const retentionMs = settings.retention.deletedDocumentsMs;
    const retention = new HistoryRetention({ replica, audit, log, askClocks, retentionMs });
    this.hasBegun = true;
    await replica.start();
    audit.start();
    checks.start();
    if (settings.enabled.consul) consulChecks.start();
    const ticker = new Ticker(tickMs, heartbeatTicks, performance.now());
    const ticks = setInterval(() => {
      for (let due = ticker.due(performance.now(), replica.status().role === 'leader'); due > 0; due--) replica.tick();
      if (releaseGuard.isDue && !api.calls.stopping) void releaseGuard.round();
      if (schedule.isDue && !api.calls.stopping) void schedule.round();
      if (retention.isDue && !api.calls.stopping) void retention.round();
      const latest = replica.machine.originState(identity.memberId)?.incarnation ?? 0;
      if (latest > stored.incarnation) this.fail(superseded(self, latest));
    }, tickMs);
    const filesChecks = setInterval(() => {
      store.check().then((repaired) => repaired && log.warn({}, repaired), this.fail);
    }, filesCheckMs);
    try {
      await api.start();
      await dns?.start();
      consulDns?.start();
      await reset.start();
      snapshots?.start();
      answerParent(replica);
      log.info({ client: self.clientAddress, peer: self.peerAddress, pid: process.pid }, 'member is up');
      // Not only once there is a leader: after a power cut the first machine would time out waiting for the second.
      void notifyReady(`member ${self.name} at ${self.clientAddress}`, log);
      const signal = await Promise.race([this.stop, this.removal, this.failure]);
      const removed = signal === 'removed';
      if (removed) this.sayRemoved();
      else log.info({ signal }, 'stopping');
      const late = setTimeout(() => this.fail(stuck(self)), stopLimitMs);
      checks.stop();
      consulChecks.stop();
      const stopped = async () => {
        dns?.stop();
        consulDns?.stop();
        await reset.stop();
        // A removed member can answer nobody any more: its callers are sent to others at once.
        if (removed) await replica.stop();
        else {
          await audit.beforeStop();
          await this.handOver(replica);
        }
        await api.stop(stopGraceMs);
        await audit.stop();
        await replica.stop();
        await snapshots?.stop();
        await transport.stop();
        await store.close();
      };
      await Promise.race([stopped(), this.failure]);
      clearTimeout(late);
    } finally {
      checks.stop();
      consulChecks.stop();
      clearInterval(ticks);
      clearInterval(filesChecks);
    }
    log.info({}, 'stopped');
    return ExitCode.OK;
  }

  private get tickMs(): number {
    return this.settings.raft.heartbeatMs / heartbeatTicks;
  }

  private async openReplica(
    { identity, bootstraps, members, store, stored }: Start,
    holding: Holding,
    connections: Connections,
    tls: PeerTls | undefined,
  ): Promise<{ readonly replica: MemberReplica; readonly transport: GrpcTransport }> {
    const { settings, self, log, tickMs } = this;
    const transport = new GrpcTransport({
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
      standing: () => replica.standing,
      lastRun: lastRunOf(stored),
      onOutdated: (witness) => this.fail(markOutdated(self.dataDirectory, witness)),
      onDuplicate: (sentence) => this.fail(new FatalError(sentence, ExitCode.SETTINGS)),
      log,
      connections,
      tls,
    });
    const replica = await MemberReplica.open({
      identity,
      members,
      bootstraps,
      incarnation: stored.incarnation,
      store,
      stored,
      transport,
      tickMs,
      heartbeatTicks,
      electionTicks: Math.round(settings.raft.electionMs / tickMs),
      retentionMs: settings.retention.compactionMs,
      keepLogBytes: settings.retention.logBytes,
      ...holding,
      comparesClocks: true,
      bounds: boundsFor(heapBytes),
      random: Math.random,
      scheduler: { ...clock, defer: setImmediate, afterAnswers: process.nextTick },
      log,
      onFatal: (error) =>
        this.fail(error instanceof OtherHistory ? leftBehind(self.dataDirectory, error.message) : error),
      onHopeless: (others) => this.fail(unrecoverable(self.dataDirectory, stored.loss, others)),
      onRemoved: () => this.onRemoved(),
    });
    return { replica, transport };
  }

  private async snapshotSchedule(replica: MemberReplica) {
    if (!this.settings.snapshots) return undefined;
    const { SnapshotSchedule } = await import('./snapshot/schedule.js');
    return new SnapshotSchedule(this.settings.snapshots, replica, replica.warnings, this.log);
  }

  /** That of the member, and the one that it shares with others of its machine. */
  private dnsServers(
    replica: MemberReplica,
    instances: InstanceMirror,
    connections: Connections,
    { calls: { anonymous, audit } }: ClientPort,
  ): readonly [DnsServer | undefined, SharedDnsPort | undefined] {
    const { self, settings, log } = this;
    const { consul } = settings;
    const addressOf = (text: string) => present(parseAddress(text), 'the settings are checked');
    const nameServers = settings.members.flatMap(({ id, name, dnsAddress }) =>
      id === self.id || dnsAddress === undefined ? [] : [{ name, address: addressOf(dnsAddress) }],
    );
    const common = {
      nameServers,
      replica,
      instances,
      ...settings.dns,
      consul: { ...consul, enabled: settings.enabled.consul },
      random: Math.random,
      log,
      connections,
      anonymous,
      audit,
    };
    return [
      self.dnsAddress === undefined ? undefined : new DnsServer({ ...common, address: addressOf(self.dnsAddress) }),
      consul.dnsAddress === undefined
        ? undefined
        : new SharedDnsPort({ ...common, address: addressOf(consul.dnsAddress) }, log),
    ];
  }

  private sayRemoved(): ExitCode {
    const { name, dataDirectory } = this.self;
    this.log.info(
      {},
      `${name} was removed from the cluster, so it stops; its data directory ${dataDirectory} is of no more use`,
    );
    return ExitCode.OK;
  }

  /** The others go on without waiting for an election. */
  private async handOver(replica: MemberReplica): Promise<void> {
    if (
      replica.status().role !== 'leader' ||
      replica.members.every(({ id, learner }) => learner || id === replica.memberId)
    )
      return;
    try {
      // With slow disks that may take longer than a stop should: then they elect somebody without being asked.
      const enough = pause(handOverLimitMs, undefined, { ref: false });
      await Promise.race([replica.transferLeadership(undefined), enough]);
    } catch (error) {
      this.log.info({ why: error instanceof Error ? error.message : String(error) }, 'leadership is not handed over');
    }
  }
}

function stuck({ dataDirectory }: MemberSettings): FatalError {
  const sentence = `the disk of data directory ${dataDirectory} does not finish its writes: stopping without them; what was acknowledged is on a quorum`;
  return new FatalError(sentence, ExitCode.DISK);
}

/** The cluster drops the writes of all but a member's latest incarnation, and a new data directory has only the clock to make one from. */
function superseded({ name }: MemberSettings, incarnation: number): FatalError {
  const sentence = `the cluster knows a run of ${name} from ${new Date(incarnation).toISOString()}, later than this start, and takes no writes from this one: set the clock of this machine and start it again; if the clock is right, start it after that time, or use "quorate cluster replace"`;
  return new FatalError(sentence, ExitCode.SETTINGS);
}
