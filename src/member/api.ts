/**
 * Mounts every protocol on the client port. This layer needs no disk and no peers, so tests run it on a fake replica.
 */

import { type Component, onStop } from '../base/components.js';
import type { FatalError } from '../base/errors.js';
import type { Log } from '../base/log.js';
import type { MemoryReport } from '../base/memory/process-memory.js';
import { type ConfiguredLimits, callerLimits } from '../base/quotas/caller-limits.js';
import { parseAddress } from '../base/settings/address.js';
import type { BasePath } from '../base/settings/base-paths.js';
import type { EnabledProtocols } from '../base/settings/optional-protocols.js';
import type { Connections } from '../net/connections/connections.js';
import { PortSecurity, type PortTls } from '../net/tls/port-security.js';
import { TargetPolicy, type TargetRules } from '../probes/target-policy.js';
import type { ApolloSettings } from '../protocols/apollo/context.js';
import { apolloProtocol } from '../protocols/apollo/protocol.js';
import { consoleProtocol } from '../protocols/console/protocol.js';
import { consulRecordRules } from '../protocols/consul/catalog/invalid-records.js';
import { MountKeeper } from '../protocols/consul/kv/mount-keeper.js';
import { type ConsulOptions, consulProtocol } from '../protocols/consul/protocol.js';
import { DnsResolver, type DnsResolverOptions } from '../protocols/dns/resolver.js';
import type { EtcdSettings } from '../protocols/etcd/etcd.js';
import { serveStatusPaths } from '../protocols/etcd/json/status-paths.js';
import { addEtcdMetrics } from '../protocols/etcd/metrics.js';
import { addPeerMetrics, type TrafficByPeer } from '../protocols/etcd/peer-metrics.js';
import { etcdProtocol } from '../protocols/etcd/protocol.js';
import type { EurekaSettings } from '../protocols/eureka/eureka.js';
import { eurekaProtocol } from '../protocols/eureka/protocol.js';
import type { NacosSettings } from '../protocols/nacos/namespaces.js';
import { nacosProtocol } from '../protocols/nacos/protocol.js';
import { prometheusProtocol } from '../protocols/prometheus/protocol.js';
import { nativeServices, serveQuorate } from '../protocols/quorate/quorate.js';
import { xdsProtocol } from '../protocols/xds/protocol.js';
import { DiscoveryKeeper } from '../protocols/zookeeper/discovery-keeper.js';
import { zookeeperProtocol } from '../protocols/zookeeper/protocol.js';
import type { Alarms } from '../replica/monitor/alarms.js';
import type { Replica } from '../replica/types.js';
import type { Audit } from '../server/audit/audit.js';
import { Authenticator } from '../server/auth/authenticator.js';
import type { PasswordHasher } from '../server/auth/password-hasher.js';
import { CallCounts } from '../server/call/call-counts.js';
import { Calls } from '../server/call/calls.js';
import { Freshness, type FreshnessOptions } from '../server/call/freshness.js';
import { RecordScan } from '../server/call/record-scan.js';
import { Conditions } from '../server/conditions/conditions.js';
import { CredentialMonitor } from '../server/conditions/credential-monitor.js';
import { evacuationAlarm } from '../server/conditions/evacuation-alarm.js';
import { HealthService } from '../server/grpc/health-service.js';
import { Readiness } from '../server/grpc/readiness.js';
import { addReflection } from '../server/grpc/reflection.js';
import type { HttpServer } from '../server/http/http-server.js';
import { addMemoryMetrics } from '../server/http/memory-metrics.js';
import { type SnapshotReport, serveMetrics } from '../server/http/metrics.js';
import { type IssuerAccess, Issuers } from '../server/issuers/issuers.js';
import { SingleSignOn } from '../server/issuers/single-sign-on.js';
import { ClusterSurvey } from '../server/peer-query/cluster-survey.js';
import { servePeerQueries } from '../server/peer-query/handlers.js';
import { MasterKeyMonitor } from '../server/peer-query/master-key-monitor.js';
import type { Protocol, ProtocolHost } from '../server/protocol.js';
import type { HealthChecks } from '../server/registry/checks/health-checks.js';
import { addInstanceHealthMetrics } from '../server/registry/health-metrics.js';
import type { ServiceIndex } from '../server/registry/service-index.js';
import { InstanceLinks } from '../server/releases/instance-links.js';
import { Prometheus, type PrometheusSettings } from '../server/releases/metrics/prometheus.js';
import { ReleaseMetrics } from '../server/releases/release-metrics.js';
import { Keyring } from '../server/secrets/keyring.js';
import { QuotaMonitor } from '../server/usage/quota-monitor.js';
import { LazyWebhooks } from '../server/webhooks/lazy.js';
import type { MemberSafeguardsIn } from '../wire/proto/gen/quorate.js';
import { ClientPort } from './client-port.js';
import { ProbePort } from './probe-port.js';
import { temporaryKeyOf } from './temporary-key.js';

export interface ApiOptions {
  /** host:port of the client port. */
  readonly address: string;
  /** Other host names of the member. */
  readonly hosts: readonly string[];
  readonly dataDirectory?: string;
  readonly replica: Replica;
  readonly instances: ServiceIndex;
  readonly connections: Connections;
  readonly version: string;
  /** Empty for a member that joined without a settings file. */
  readonly clusterName: string;
  readonly log: Log;
  /** Called when a request hits a failure that must stop the member, such as a corrupt record. */
  readonly onFatal: (error: FatalError) => void;
  readonly limits?: ConfiguredLimits;
  readonly tls?: PortTls | undefined;
  /** The protocols to serve; all but Apollo by default. Omit the ports and peers of a disabled protocol. */
  readonly enabled?: Partial<EnabledProtocols>;
  readonly etcd?: EtcdSettings;
  readonly consul?: ConsulOptions;
  readonly freshness?: FreshnessOptions;
  readonly dns?: Pick<DnsResolverOptions, 'namespace' | 'ttlSeconds' | 'maxStaleMs' | 'nameServers'>;
  readonly eureka?: EurekaSettings;
  readonly apollo?: ApolloSettings;
  /** host:port of the dedicated ZooKeeper port. */
  readonly zookeeper?: string | undefined;
  readonly zookeeperDiscovery?: readonly BasePath[];
  /** host:port of Nacos' HTTP port. Its gRPC port is 1000 higher. */
  readonly nacosAddress?: string | undefined;
  readonly nacos?: NacosSettings;
  /** The xDS port: its host:port for clients, the one to bind, and the one that all members share. */
  readonly xds?:
    | {
        readonly address: string;
        readonly bound: string;
        readonly advertised: string | undefined;
        readonly tls: PortTls | undefined;
      }
    | undefined;
  /** host:port of a port without TLS for liveness probes and metrics. */
  readonly probes?: string | undefined;
  readonly checks?: Pick<HealthChecks, 'lastProbes' | 'tryChecks'>;
  /** See CallsOptions. */
  readonly expectsAuth?: boolean | undefined;
  /** Where health checks may connect. */
  readonly checkTargets?: TargetRules | undefined;
  /** The origin at which people open the console. */
  readonly consoleUrl?: string | undefined;
  /** Where webhooks may connect. */
  readonly webhookTargets?: TargetRules | undefined;
  readonly issuers?: IssuerAccess | undefined;
  readonly releases?: { readonly prometheus: PrometheusSettings } | undefined;
  /** The audit log to write to. If this option is omitted, requests are not audited. */
  readonly audit?: Audit;
  /** Path of the master key file. */
  readonly keyFile?: string;
  readonly snapshots?: SnapshotReport | undefined;
  /** If set, invalid stored records and missing master keys raise alarms. */
  readonly alarms?: Pick<Alarms, 'set'>;
  readonly peers?: () => TrafficByPeer;
  readonly memory?: () => MemoryReport;
  /** The password hasher. Only tests override it. */
  readonly hasher?: PasswordHasher;
}

export interface Api {
  readonly calls: Calls;
  readonly port: ClientPort;
  readonly issuers: Issuers;
  readonly singleSignOn: SingleSignOn;
  /** Delivers events only if its `tick` is called. */
  readonly webhooks: LazyWebhooks;
  readonly releaseMetrics: ReleaseMetrics;
  /** The components, in startup order. */
  readonly components: readonly Component[];
}

/** The options, and the parts that assembleApi builds from them. */
interface Mount extends ApiOptions {
  readonly calls: Calls;
  readonly port: ClientPort;
  readonly security: PortSecurity;
  readonly readiness: Readiness;
  readonly releaseMetrics: ReleaseMetrics;
  readonly scrapes: { lastAtMs: number };
}

export function assembleApi(options: ApiOptions): Api {
  const { replica, log, tls, enabled } = options;
  const keyring = new Keyring(replica, options.keyFile, temporaryKeyOf(replica));
  const issuers = new Issuers({ replica, keyring, access: options.issuers, alarms: options.alarms });
  const authenticator = new Authenticator(replica, options.hasher, issuers);
  const singleSignOn = new SingleSignOn(replica, issuers, authenticator);
  const isDrill = () => replica.machine.era.isDrill === true;
  const calls = new Calls({
    replica,
    version: options.version,
    log,
    onFatal: options.onFatal,
    authenticator,
    audit: options.audit,
    keyring,
    counts: new CallCounts(options.etcd?.timesCalls),
    limits: callerLimits(options.limits),
    freshness: new Freshness(replica, options.freshness),
    prometheus: options.releases && new Prometheus(options.releases.prometheus, isDrill),
    tls,
    expectsAuth: options.expectsAuth,
  });
  const onSlow = (sinceMs: number) => options.connections.onSlowAccepts?.(sinceMs);
  const security = new PortSecurity({ port: 'client', tls, log, onSlow });
  const port = new ClientPort({ ...options, calls, security });
  const releaseMetrics = new ReleaseMetrics(replica, calls.pollers);
  const scrapes = { lastAtMs: 0 };
  const mount = { ...options, calls, port, security, releaseMetrics, scrapes, readiness: new Readiness(calls) };
  const records = new RecordScan(calls, consulRecordRules, log, options.alarms);
  const webhooks = new LazyWebhooks({ ...options, targets: options.webhookTargets });
  const safeguards = safeguardsOf(mount);
  const survey = new ClusterSurvey(replica, options.clusterName);
  const conditions = new Conditions(calls, survey, options.instances);

  const parts = { tls, records, webhooks, issuers, singleSignOn, safeguards, survey, conditions };
  serveQuorate(port.grpc, port.http, calls, { ...options, ...parts });
  const serviceNamespaces = [options.consul?.namespace ?? 'default', options.eureka?.namespace ?? 'default'];
  const links = new InstanceLinks(replica, options.instances, serviceNamespaces);
  servePeerQueries(calls, links, options.checks, enabled?.consul === false);
  const protocolComponents = mountProtocols(mount);
  const health = mountMonitoring(mount, conditions);
  addReflection(port.grpc);
  const mounts = new MountKeeper(replica, options.consul?.mounts ?? [], options.alarms, log);
  const discovery = new DiscoveryKeeper(replica, options.zookeeperDiscovery ?? [], log);

  const { alarms } = options;
  const monitors = alarms
    ? [records, new MasterKeyMonitor(replica, alarms, log), evacuationAlarm(replica, alarms)]
    : [];
  const components = [
    onStop(() => webhooks.stop()),
    issuers,
    ...protocolComponents,
    port,
    health,
    mounts,
    discovery,
    new QuotaMonitor(calls, log),
    new CredentialMonitor(calls),
    ...monitors,
  ];
  return { calls, port, issuers, singleSignOn, webhooks, releaseMetrics, components };
}

/** Reports the state that `quorate doctor` compares with the production checklist. */
function safeguardsOf({ snapshots, scrapes, checkTargets = {} }: Mount): () => MemberSafeguardsIn {
  const restrictsChecks = new TargetPolicy(checkTargets).restrictsAddresses;
  return () => ({
    backupIntervalMs: snapshots?.everyMs,
    lastBackupMs: snapshots?.lastAtMs,
    lastScrapeMs: scrapes.lastAtMs,
    restrictsChecks,
    nodeVersion: process.versions.node,
  });
}

/** The protocols besides the native API. Their ports open in this order. */
function protocolsOf(mount: Mount): Protocol[] {
  const { xds, dns, consul = { datacenter: 'dc1', namespace: 'default' } } = mount;
  return [
    etcdProtocol(mount.etcd),
    consoleProtocol,
    zookeeperProtocol(mount.zookeeper),
    nacosProtocol(mount.nacosAddress, mount.nacos),
    xdsProtocol(xds && { address: xds.bound, tls: xds.tls, namespace: dns?.namespace ?? 'default' }),
    prometheusProtocol,
    consulProtocol(consul, mount.clusterName, () => agentResolver(mount, consul)),
    eurekaProtocol(mount.eureka),
    apolloProtocol(mount.apollo),
  ];
}

/** Returns the components that the protocols added. */
function mountProtocols(mount: Mount): Component[] {
  const { port, calls, instances, connections, security, hosts, log, readiness } = mount;
  const components: Component[] = [];
  const host: ProtocolHost = {
    grpc: port.grpc,
    http: port.http,
    calls,
    instances,
    connections,
    security,
    hosts,
    log,
    isReady: readiness.isReady,
    routeZooKeeper(accept) {
      port.acceptZooKeeper = accept;
    },
    addPort: (added) => port.add(added),
    addComponent: (added) => components.push(added),
  };
  const enabled = { apollo: false, ...mount.enabled };
  for (const protocol of protocolsOf(mount)) {
    const { optional } = protocol;
    if (optional && enabled[optional.name] === false) optional.reject(host);
    else protocol.serve(host);
  }
  return components;
}

function agentResolver(mount: Mount, consul: ConsulOptions): DnsResolver {
  return new DnsResolver({
    ...mount,
    ...(mount.dns ?? { namespace: consul.namespace, ttlSeconds: 0, nameServers: [] }),
    address: parseAddress(mount.address) ?? { host: 'localhost', port: 0 },
    consul,
    random: Math.random,
    anonymous: mount.calls.anonymous,
    freshness: mount.calls.freshness,
  });
}

/** Health endpoints and metrics. */
function mountMonitoring(mount: Mount, conditions: Conditions): Component {
  const { port, calls, replica, connections, readiness, probes } = mount;
  const metrics = (side: HttpServer): void =>
    serveMetrics(side, calls, {
      connections: () => port.listener.connections,
      all: connections,
      credentials: mount.tls?.credentials,
      snapshots: mount.snapshots,
      onServed: () => {
        mount.scrapes.lastAtMs = Date.now();
      },
      addOthers: (page) => {
        mount.releaseMetrics.addTo(page);
        addInstanceHealthMetrics(page, mount.instances, replica);
        conditions.addMetrics(page);
        addEtcdMetrics(page, replica, port.listener.traffic());
        addPeerMetrics(page, mount.peers?.() ?? new Map());
        if (mount.memory) addMemoryMetrics(page, mount.memory());
        port.addMetrics(page);
      },
    });
  metrics(port.http);
  serveStatusPaths(port.http, calls, readiness.isReady);
  if (probes !== undefined)
    port.add(new ProbePort({ ...mount, address: probes, serveMetrics: metrics }, calls, readiness.isReady));
  const health = new HealthService(nativeServices, readiness.poll, replica.faults.boundary('grpc-health'));
  health.addTo(port.grpc);
  return health;
}
