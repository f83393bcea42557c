/** Wires up and runs `quorate agent`. See docs/internals/agent.md. */
import { hash } from 'node:crypto';
import { type EventEmitter, once } from 'node:events';
import path from 'node:path';
import { finished } from 'node:stream/promises';
import { ExitCode, FatalError } from '../../base/errors.js';
import type { Log } from '../../base/log.js';
import { isLoopbackAddress } from '../../base/registry/host.js';
import { type Address, formatAddress, isUnspecified } from '../../base/settings/address.js';
import { notifyReady } from '../../base/system/service-manager.js';
import { onFirstTerminationSignal } from '../../base/system/termination-signals.js';
import { errorCode, errorMessage } from '../../base/thrown.js';
import { isAnyLocal } from '../../client/registry/address-warnings.js';
import type { Servers } from '../../terminal/call.js';
import { ApiServices, type ApiWrite } from './api-services.js';
import { ClusterDns } from './cluster-dns.js';
import { AgentCredentials } from './credentials.js';
import { type Definitions, readDefinitions } from './definition-files.js';
import { DnsProxy } from './dns-proxy.js';
import { type Host, HostSession } from './host-session.js';
import { HttpProxy } from './http-proxy.js';
import { Members } from './members.js';
import { Recursors } from './recursors.js';
import { Registrar } from './registrar.js';
import { ResponseCache } from './response-cache.js';
import { ServiceQueries } from './service-queries.js';

export interface AgentOptions {
  readonly host: Host;
  readonly cluster: Servers;
  readonly http: Address;
  /** Undefined if DNS is disabled. */
  readonly dns: Address | undefined;
  /** Tried before those in the definition files. */
  readonly recursors: readonly Address[];
  readonly directories: readonly string[];
  readonly allowsScripts: boolean;
  /** Undefined to cache responses only in memory. */
  readonly cacheDirectory: string | undefined;
  /** False if SIGTERM means a restart, whatever the definition files say. */
  readonly leavesOnTerminate: boolean;
}

/** Stops the agent without leaving. Node.js reserves SIGUSR1 for its debugger. */
const restartSignal = 'SIGUSR2';
/** An agent that has not joined by then reports readiness anyway, so that the host's programs start on its cache. */
const joinWaitMs = 10_000;

/**
 * Runs the agent until a termination signal or `agent/leave`. The caller must then exit, which closes the ports.
 * @throws CommandError for an invalid definition file or a rejected join; FatalError for a port that cannot be bound
 */
export async function runAgent(options: AgentOptions, log: Log): Promise<void> {
  const { host, cluster, http, dns } = options;
  const cache = new ResponseCache(cacheFileOf(options), log);
  const credentials = new AgentCredentials(cluster, log);
  const members = new Members(cluster.endpoints, cluster.tls, (lineage) => cache.setCluster(lineage), log);
  let isReady = false;
  const onJoined = async ({ all }: Definitions): Promise<void> => {
    void apiServices.reconcile(true);
    await registrar.register(all);
    clearTimeout(readyTimer);
    if (isReady) return;
    isReady = true;
    log.info({ http: formatAddress(http), dns: dns && formatAddress(dns) }, 'the agent is ready');
    await notifyReady(`serving the node ${host.node}`, log);
  };
  if (isLoopbackAddress(host.address)) void warnIfClusterIsRemote(options, log);
  let definitions = load(options, log);
  await cache.load();
  const recursors = new Recursors(log);
  recursors.configure(definitions.settings);
  const session = new HostSession(host, definitions, members, credentials, log, (all) => void onJoined(all));
  const registrar: Registrar = new Registrar(members, session, credentials, log);
  const apiServices: ApiServices = new ApiServices(members, session, log);
  const clusterDns = new ClusterDns(members, session, credentials, cache);
  const onChange = (write: ApiWrite): void => {
    registrar.release(apiServices.record(write) ?? '');
    clusterDns.forgetMissing();
    void session.sync();
  };
  const readyTimer = setTimeout(() => void notifyReady('serving cached responses; not joined yet', log), joinWaitMs);

  let running = Promise.resolve();
  let leaving: Promise<void> | undefined;
  const leave = (keepsLease: boolean): Promise<void> => {
    session.stop();
    registrar.stop();
    apiServices.stop();
    // A heartbeat in flight would otherwise join again.
    leaving ??= running.then(() => session.leave(keepsLease));
    return leaving;
  };
  let responded: Promise<unknown> | undefined;
  const proxy = new HttpProxy(
    http,
    members,
    session,
    new ServiceQueries(members, session, cache),
    onChange,
    (response) => {
      responded ??= finished(response).catch(() => {});
      return leave(false);
    },
  );

  // Bind first, so that a second agent on this host fails before it takes over the lease.
  await bound(proxy.server.listen(http), 'http', http, log);
  if (dns) {
    const { tcp, udp } = new DnsProxy(dns, clusterDns, recursors);
    await bound(tcp.listen(dns), 'dns', dns, log);
    await bound(udp.bind({ address: dns.host, port: dns.port, exclusive: true }), 'dns', dns, log);
    // Node.js cannot read a datagram's destination, so the kernel chooses the reply's source by its route.
    if (isUnspecified(dns.host))
      log.warn(
        { dns: formatAddress(dns) },
        'DNS listens on a wildcard address, so a UDP reply may come from another address than the client asked, and ' +
          'the client then times out; set --dns to the address that clients use',
      );
  }

  const reload = (): void => {
    try {
      definitions = load(options, log);
      recursors.configure(definitions.settings);
      session.redefine(definitions);
      log.info({}, 'reloaded the definition files');
    } catch (error) {
      log.error(
        { error: errorMessage(error) },
        'failed to reload the definition files; keeping the previous definitions',
      );
    }
  };
  const stopped = new Promise<string>((resolve) => {
    onFirstTerminationSignal(resolve, reload);
    process.once(restartSignal, resolve);
  });
  try {
    running = session.run();
    const signal = await Promise.race([stopped, running]);
    log.info({ signal }, 'stopping');
    const leavesOnTerminate = options.leavesOnTerminate && definitions.settings.leavesOnTerminate !== false;
    await leave(signal === restartSignal || (signal === 'SIGTERM' && !leavesOnTerminate)).catch((error) =>
      log.warn({ error: errorMessage(error) }, 'failed to notify the cluster; the host is lost when its lease expires'),
    );
    await responded;
  } finally {
    session.stop();
    registrar.stop();
    apiServices.stop();
    clearTimeout(readyTimer);
    members.close();
    credentials.close();
    await cache.flush();
  }
}

async function warnIfClusterIsRemote({ host: { address }, cluster }: AgentOptions, log: Log): Promise<void> {
  if (await isAnyLocal(cluster.endpoints)) return;
  log.warn(
    { address },
    'the address is on loopback but the cluster is not, so consumers on other hosts would connect to themselves; ' +
      'set --address to one that they can reach',
  );
}

/** Agents that share a directory, or one that moves to another cluster, must not get each other's responses. */
function cacheFileOf({ cacheDirectory, host, cluster }: AgentOptions): string | undefined {
  const identity = hash('sha256', JSON.stringify([host.node, ...cluster.endpoints.toSorted()])).slice(0, 16);
  return cacheDirectory && path.join(cacheDirectory, `agent-${identity}.json`);
}

function load({ directories, allowsScripts, dns, recursors: flagged }: AgentOptions, log: Log): Definitions {
  const definitions = readDefinitions(directories, allowsScripts);
  for (const { file, keys, reason } of definitions.ignored) log.warn({ file, keys }, `ignoring settings: ${reason}`);
  const recursors = [...flagged, ...(definitions.settings.recursors ?? [])].filter((each) => {
    const recursor = formatAddress(each);
    if (!dns) log.warn({ recursor }, 'ignoring an entry of recursors: DNS is disabled');
    else if (recursor === formatAddress(dns))
      log.warn({ recursor }, 'ignoring an entry of recursors: it is this agent');
    else return true;
    return false;
  });
  return { ...definitions, settings: { ...definitions.settings, recursors } };
}

async function bound(server: EventEmitter, flag: 'http' | 'dns', address: Address, log: Log): Promise<void> {
  try {
    await once(server, 'listening');
  } catch (cause) {
    const isInUse = errorCode(cause) === 'EADDRINUSE';
    const reason = isInUse ? `another agent, Consul, or a member's consul setting uses it` : errorMessage(cause);
    const message = `cannot listen on ${formatAddress(address)}: ${reason}; choose another address with --${flag}`;
    throw new FatalError(message, ExitCode.PORT, { cause });
  }
  server.on('error', (error) => log.warn({ err: error }, 'dropped a connection or query because of a socket error'));
}
