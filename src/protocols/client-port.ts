import type { Socket } from 'node:net';
import type { Audit } from '../audit/audit.js';
import { Authenticator } from '../auth/authenticator.js';
import type { PasswordHasher } from '../auth/password-hasher.js';
import { type ConfiguredLimits, callerLimits } from '../base/caller-limits.js';
import { Complaints } from '../base/complaints.js';
import type { FatalError } from '../base/errors.js';
import { limits } from '../base/limits.js';
import type { Log } from '../base/log.js';
import type { EnabledProtocols, OptionalProtocol } from '../base/optional-protocols.js';
import { Connections, type Slot } from '../connections/connections.js';
import { GrpcServer } from '../grpc/server.js';
import type { HealthChecks } from '../health/health-checks.js';
import { InstanceMirror } from '../instances/mirror.js';
import type { Alarms } from '../replica/alarms.js';
import type { Replica } from '../replica/types.js';
import { Keyring } from '../secrets/keyring.js';
import { CallCounts } from '../server/call-counts.js';
import { Calls, differsError, stoppingError } from '../server/calls.js';
import { grpcMemory } from '../server/grpc-memory.js';
import { type Handlers, HandlerTable } from '../server/handlers.js';
import { HealthService, type Serving } from '../server/health-service.js';
import { HttpSide } from '../server/http/http-side.js';
import { type SnapshotReport, serveMetrics } from '../server/http/metrics.js';
import { PageGuard } from '../server/http/page-guard.js';
import { Listener } from '../server/listener.js';
import { RecordScan } from '../server/record-scan.js';
import { addReflection } from '../server/reflection.js';
import { PortSecurity, type PortTls } from '../tls/port-security.js';
import { serveConsole } from './console/console.js';
import { type ConsulSettings, serveConsul } from './consul/consul.js';
import { consulRecordRules } from './consul/invalid-records.js';
import { OwnPort } from './consul/own-port.js';
import { rejectBelow, rejectConsole, rejectEtcdGateway, rejectingEtcd, rejectZooKeeper } from './disabled.js';
import { serveAuth } from './etcd/auth.js';
import { serveEtcdCluster } from './etcd/cluster.js';
import { etcdDialect } from './etcd/dialect.js';
import { serveElection } from './etcd/election.js';
import { JsonGateway } from './etcd/json/gateway.js';
import { serveStatusPaths } from './etcd/json/status-paths.js';
import { serveKv } from './etcd/kv.js';
import { LeaderRequired } from './etcd/leader-required.js';
import { serveLease } from './etcd/lease.js';
import { serveLock } from './etcd/lock.js';
import { serveMaintenance } from './etcd/maintenance.js';
import { addEtcdMetrics } from './etcd/metrics.js';
import { addPeerMetrics, type TrafficByPeer } from './etcd/peer-metrics.js';
import { serveWatch, type WatchTiming } from './etcd/watch.js';
import type { Eureka, EurekaSettings } from './eureka/eureka.js';
import { ProbePort } from './probe-port.js';
import { prometheusPath, servePrometheus } from './prometheus/prometheus.js';
import { serveAudit } from './quorate/audit.js';
import { serveUsers } from './quorate/auth.js';
import { serveBulk } from './quorate/bulk.js';
import { serveCluster } from './quorate/cluster.js';
import { serveConfig } from './quorate/config/config.js';
import { serveProposals } from './quorate/config/proposals/proposals.js';
import { serveReleases } from './quorate/config/releases/releases.js';
import { serveConfigRules } from './quorate/config/rules.js';
import { serveSecrets } from './quorate/config/secrets.js';
import { ClusterSurvey } from './quorate/http/cluster-survey.js';
import { answerInquiries } from './quorate/inquiry/answers.js';
import { serveInvalidRecords } from './quorate/invalid-records.js';
import { serveRegistry } from './quorate/registry.js';
import type { ZooKeeper } from './zookeeper/zookeeper.js';

export interface ClientPortOptions {
  /** host:port; port 0 lets the system choose. */
  readonly address: string;
  readonly replica: Replica;
  /** Of the product, for Status. */
  readonly version: string;
  /** Undefined: a member that joined without settings knows only the id. */
  readonly clusterName?: string | undefined;
  readonly log: Log;
  /** Of the whole process; by default as many as come. */
  readonly connections?: Connections;
  readonly limits?: ConfiguredLimits;
  /** Names under which the member is reached beside its address, and whose web pages may call it. */
  readonly hosts?: readonly string[];
  /** Undefined: nothing is encrypted. */
  readonly tls?: PortTls | undefined;
  /** By default all are. The ports and peers of a disabled one must not be given. */
  readonly enabled?: Partial<EnabledProtocols>;
  readonly etcd?: Partial<WatchTiming> & { readonly origins?: readonly string[]; readonly timesCalls?: boolean };
  readonly consul?: ConsulSettings & {
    /** host:port that the members of this machine share; undefined: there is none. */
    readonly address?: string | undefined;
    /** Of one address to that port. */
    readonly connections?: number;
  };
  readonly eureka?: EurekaSettings;
  /** host:port of a port for ZooKeeper's clients alone; undefined: there is none. */
  readonly zookeeper?: string | undefined;
  /** host:port of a port without TLS for probes; undefined: there is none. */
  readonly probes?: string | undefined;
  /** That of the member; by default one of its own. */
  readonly instances?: InstanceMirror;
  /** Those that the member runs. */
  readonly checks?: Pick<HealthChecks, 'lastProbes'>;
  /** By default nothing is recorded. */
  readonly audit?: Audit;
  /** Of master keys; undefined: there is none. */
  readonly keyFile?: string;
  /** Undefined: none are scheduled. */
  readonly snapshots?: SnapshotReport | undefined;
  /** If given, the stored records are scanned at the start, and invalid ones raise an alarm here. */
  readonly alarms?: Pick<Alarms, 'set'>;
  /** For the metrics; by default there are none. */
  readonly peers?: () => TrafficByPeer;
  /** Only tests set it. */
  readonly hasher?: PasswordHasher;
  /** The environment failed under a call, such as a damaged record that a read met. By default thrown as an uncaught exception. */
  readonly onFatal?: (error: FatalError) => void;
}

/** Detects clients that vanished without a word. */
const keepaliveTimeMs = 30_000;
const keepaliveTimeoutMs = 10_000;
const slowPeerMs = 300_000;
/** The datacenter is what Consul is called that nobody has given a name. */
const consulDefaults: NonNullable<ClientPortOptions['consul']> = { datacenter: 'dc1', namespace: 'default' };
const eurekaDefaults: EurekaSettings = { namespace: 'default', peers: [] };
/** After the last answer: for its bytes to leave, and for clients to close by themselves. */
const lingerMs = 200;
const pollMs = 10;

const services = [
  'quorate.v1.ConfigService',
  'quorate.v1.RegistryService',
  'quorate.v1.ReleaseService',
  'quorate.v1.ProposalService',
  'quorate.v1.ClusterService',
  'quorate.v1.BulkService',
  'quorate.v1.SecretService',
  'quorate.v1.AuthService',
  'quorate.v1.AuditService',
];

/** The client port of a member: over HTTP/2 the native and the etcd API, health and reflection; over HTTP/1.1 etcd's JSON gateway, the HTTP API, health, metrics and targets for Prometheus. */
export class ClientPort {
  private readonly server: GrpcServer;
  private readonly http: HttpSide;
  private readonly listener: Listener;
  private readonly probes: ProbePort | undefined;
  private readonly consul: OwnPort | undefined;
  /** Undefined until it is called, unless it has peers. */
  private eureka: Eureka | undefined;
  private zookeeper: Promise<ZooKeeper | undefined> | undefined;
  private readonly zookeeperListener: Listener | undefined;
  readonly calls: Calls;
  private readonly health: HealthService;
  private readonly records: RecordScan;
  private readonly complaints: Complaints;
  private serving = true;
  /** Who waits for the start of a member waits for its first leader. */
  private hasServed = false;
  private stopped: Promise<void> | undefined;

  constructor(private readonly options: ClientPortOptions) {
    const { replica, address, hosts = [], connections = Connections.unbounded(), tls, log } = options;
    this.complaints = new Complaints(log);
    this.server = new GrpcServer({
      messageBytes: limits.clientMessageBytes,
      memoryOf: (socket) => grpcMemory(this.calls.budgets, socket),
      windowBytes: limits.clientWindowBytes,
      streams: limits.streamsPerConnection,
      keepaliveTimeMs,
      keepaliveTimeoutMs,
      slowPeerMs,
      onBug: (thrown) => void this.calls.errorOf(thrown, 'a call of gRPC'),
    });
    this.calls = new Calls(
      replica,
      options.version,
      options.log,
      options.onFatal ?? throwLater,
      new Authenticator(replica, options.hasher),
      options.audit,
      new Keyring(replica, options.keyFile),
      new CallCounts(options.etcd?.timesCalls),
      callerLimits(options.limits),
    );
    this.http = new HttpSide(new PageGuard(address, hosts, () => this.listener.onLoopback), this.calls);
    const table = new HandlerTable(this.server, this.calls);
    serveConfigRules(table);
    serveConfig(table);
    serveReleases(table);
    serveProposals(table);
    serveRegistry(table, replica);
    serveCluster(table, replica, options.clusterName ?? '', tls?.credentials);
    this.records = new RecordScan(this.calls, consulRecordRules, log, options.alarms);
    serveInvalidRecords(table, this.records);
    serveBulk(table);
    serveSecrets(table);
    serveAudit(table, this.calls.audit);
    serveUsers(table, this.calls.anonymous);
    this.addEtcd();
    if (this.isEnabled('console')) serveConsole(this.http, log);
    else rejectConsole(this.http);
    serveStatusPaths(this.http, this.calls, () => this.isServing());
    if (this.isEnabled('prometheus')) servePrometheus(this.http, this.calls);
    else rejectBelow(this.http, prometheusPath, 'prometheus');
    answerInquiries(this.calls, options.checks, !this.isEnabled('consul'));
    this.http.routeLater('/api/v1/', async () => {
      const { serveHttpApi } = await import('./quorate/http/http-api.js');
      serveHttpApi(this.http, this.calls, options.instances ?? new InstanceMirror(replica), options.clusterName ?? '');
    });
    const metrics = (side: HttpSide) =>
      serveMetrics(side, this.calls, {
        connections: () => this.listener.connections,
        all: connections,
        credentials: tls?.credentials,
        snapshots: options.snapshots,
        addOthers: (page) => {
          addEtcdMetrics(page, replica, this.listener.traffic());
          addPeerMetrics(page, options.peers?.() ?? new Map());
        },
      });
    metrics(this.http);
    if (options.probes !== undefined) {
      const probes = { address: options.probes, hosts, connections, serveMetrics: metrics };
      this.probes = new ProbePort(probes, this.calls, () => this.isServing());
    }
    this.health = new HealthService(services, () => this.look(), replica.faults.boundary('grpc-health'));
    this.health.addTo(this.server);
    addReflection(this.server);
    const security = new PortSecurity({ port: 'client', tls, log });
    const { consul = consulDefaults } = options;
    if (consul.address !== undefined)
      this.consul = new OwnPort({
        address: consul.address,
        hosts,
        connections,
        calls: this.calls,
        mostConnections: consul.connections ?? limits.consulConnections,
        security,
        log,
      });
    if (!this.isEnabled('consul')) rejectBelow(this.http, '/v1/', 'consul');
    else {
      const sides = this.consul ? [this.http, this.consul.side] : [this.http];
      serveConsul(sides, this.calls, consul, new ClusterSurvey(replica, options.clusterName ?? ''), log);
    }
    if (!this.isEnabled('eureka')) rejectBelow(this.http, '/eureka/', 'eureka');
    else if (!options.eureka?.peers.length) this.http.routeLater('/eureka/', () => this.startEureka());
    this.listener = new Listener(address, connections, (accepted, slot) =>
      security.take(accepted, (socket, protocol) => {
        if (protocol === 'http2')
          this.server.accept(
            socket,
            (connection) => slot.ask(connection),
            () => slot.rejection(),
          );
        else if (protocol === 'http1') this.http.accept(socket, slot);
        else this.acceptZooKeeper(socket, slot, true);
      }),
    );
    if (options.zookeeper !== undefined)
      this.zookeeperListener = new Listener(options.zookeeper, connections, (accepted, slot) =>
        security.take(accepted, (socket, protocol) => {
          if (protocol === 'zookeeper') this.acceptZooKeeper(socket, slot, false);
          else socket.destroy();
        }),
      );
  }

  /** The port that is bound. */
  get port(): number {
    return this.listener.port;
  }

  /** Binds the address and serves. @throws FatalError PORT when the address is taken or is none of this machine's */
  async start(): Promise<void> {
    this.calls.start();
    if (this.options.eureka?.peers.length) await this.startEureka();
    await this.listener.open();
    await this.zookeeperListener?.open('zookeeper');
    await this.probes?.open();
    this.consul?.open();
    this.health.start();
    if (this.options.alarms) this.records.start();
  }

  /** False: health says NOT_SERVING whatever the state of the member. Calls are answered all the same. */
  setServing(serving: boolean): void {
    this.serving = serving;
    this.health.check();
  }

  /**
   * Stops within graceMs and a little: new calls and open streams get MEMBER_STOPPING at once, running unary calls at the end of the grace. Never
   * rejects; a second call waits for the first.
   */
  stop(graceMs: number): Promise<void> {
    this.stopped ??= this.shutDown(graceMs);
    return this.stopped;
  }

  private isEnabled(protocol: OptionalProtocol): boolean {
    return this.options.enabled?.[protocol] ?? true;
  }

  private addEtcd(): void {
    const { calls, http, options } = this;
    const isEnabled = this.isEnabled('etcd');
    const server = isEnabled ? this.server : rejectingEtcd(this.server);
    serveEtcd(new LeaderRequired(new HandlerTable(server, calls, etcdDialect)), options);
    const dialect = { ...etcdDialect, answerBytes: calls.limits.gatewayResponseBytes };
    if (isEnabled) serveEtcd(new LeaderRequired(new JsonGateway(http, calls, dialect, options.etcd?.origins)), options);
    else rejectEtcdGateway(http);
  }

  private async startEureka(): Promise<void> {
    const { replica, log, eureka = eurekaDefaults, instances = new InstanceMirror(replica) } = this.options;
    const { Eureka } = await import('./eureka/eureka.js');
    this.eureka = new Eureka(this.calls, instances, log, eureka);
    this.eureka.start(this.http);
  }

  private acceptZooKeeper(socket: Socket, slot: Slot, isClientPort: boolean): void {
    if (!this.isEnabled('zookeeper')) {
      rejectZooKeeper(socket, this.complaints);
      return;
    }
    this.zookeeper ??= import('./zookeeper/zookeeper.js').then(
      ({ ZooKeeper }) => new ZooKeeper(this.calls, this.options.log, () => this.isServing()),
      (error: unknown) => {
        const sentence =
          "ZooKeeper's clients are turned away: this member cannot load its own files, as after an update: restart it";
        this.options.log.warn({ cause: String(error) }, sentence);
        return undefined;
      },
    );
    void this.zookeeper.then((zookeeper) =>
      zookeeper ? zookeeper.accept(socket, slot, isClientPort) : socket.destroy(),
    );
  }

  /** Now and then. Whoever reads on from a member that differs is sent to others. */
  private look(): Serving {
    if (this.calls.replica.differsFromMajority) this.calls.stopStreams(differsError());
    const isServing = this.isServing();
    this.hasServed ||= isServing;
    if (isServing) return 'everything';
    return this.hasServed && this.isFit() ? 'stale reads' : 'nothing';
  }

  private isServing(): boolean {
    return this.isFit() && this.calls.replica.status().leader !== undefined;
  }

  private isFit(): boolean {
    const { stopping, replica } = this.calls;
    return this.serving && !stopping && !replica.differsFromMajority && !replica.status().recovering;
  }

  private async shutDown(graceMs: number): Promise<void> {
    const { calls, listener } = this;
    calls.stop();
    listener.close();
    this.zookeeperListener?.close();
    // Another member of this machine takes it over.
    this.consul?.close();
    this.health.stop();
    this.records.stop();
    calls.stopStreams(stoppingError());
    // Tells every client to go elsewhere; calls under way may finish.
    this.server.drain();
    this.http.close();
    await until(() => calls.open.size === 0, graceMs);
    for (const call of calls.open.all()) call.stop(stoppingError());
    await until(() => listener.connections === 0, lingerMs);
    listener.destroy();
    this.zookeeperListener?.destroy();
    this.probes?.close();
    this.consul?.destroy();
    this.eureka?.stop();
    this.server.destroy();
  }
}

/** Both ways to the etcd API have the same services. */
function serveEtcd(table: Handlers, { replica, etcd }: ClientPortOptions): void {
  serveKv(table);
  serveWatch(table, replica, etcd);
  serveLease(table, replica);
  serveLock(table);
  serveElection(table, replica);
  serveEtcdCluster(table);
  serveMaintenance(table);
  serveAuth(table);
}

/** Waits for a condition, at most so long. */
async function until(condition: () => boolean, ms: number): Promise<void> {
  const end = performance.now() + ms;
  while (!condition() && performance.now() < end) await new Promise((resolve) => setTimeout(resolve, pollMs));
}

function throwLater(error: FatalError): void {
  setImmediate(() => {
    throw error;
  });
}
