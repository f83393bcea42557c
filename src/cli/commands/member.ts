import { isIP } from 'node:net';
import { Command, InvalidArgumentError, Option } from 'commander';
import { ExitCode, FatalError } from '../../base/errors.js';
import { formatAddress } from '../../base/settings/address.js';
import { drainFileRequests, killUnlessExiting } from '../../base/system/exit.js';
import { exitAfterLogs } from '../../base/system/log-output.js';
import { isSupervised } from '../../base/system/parent-channel.js';
import { requestTermination } from '../../base/system/termination-signals.js';
import type { Credentials, TlsOptions } from '../../client/index.js';
import { loadSettings } from '../../member/settings/settings.js';
import type { MemberStart } from '../../member/start-member.js';
import type { Identity } from '../../storage/store.js';
import { givenCredentials } from '../../terminal/call.js';
import { address, endpoints, filePath, size } from '../../terminal/parse.js';
import type { Terminal } from '../../terminal/terminal.js';

interface Options {
  readonly name: string | undefined;
  readonly joinFile: string | undefined;
  readonly settings: string | undefined;
  readonly join: readonly string[] | undefined;
  readonly client: ReturnType<typeof address> | undefined;
  readonly peer: ReturnType<typeof address> | undefined;
  readonly dns: ReturnType<typeof address> | undefined;
  readonly probes: ReturnType<typeof address> | undefined;
  readonly zookeeper: ReturnType<typeof address> | undefined;
  readonly nacos: ReturnType<typeof address> | undefined;
  readonly xds: ReturnType<typeof address> | undefined;
  readonly listen: string | undefined;
  readonly data: string | undefined;
  readonly insecure: boolean | undefined;
  readonly stayLearner: boolean | undefined;
  readonly quota: number | undefined;
}

/** `quorate member`: runs one member in this process. */
export function memberCommand(terminal: Terminal): Command {
  return new Command('member')
    .description('run one cluster member (a Quorate server) in the foreground')
    .option('--name <name>', 'name of the member in the settings file, or a new name with --join')
    .option('--settings <file>', 'settings file (default: cluster.yml; none with --join)', filePath)
    .option('--join <endpoints>', 'join a running cluster through these client addresses', endpoints)
    .option('--join-file <file>', 'bootstrap or join a cluster with a file from "quorate invite"', filePath)
    .option(
      '--token-file <file>',
      'with --join: token with the "members" permission, if authentication is enabled',
      filePath,
    )
    .option('--client <address>', 'with --join: host:port for client connections', address)
    .option('--peer <address>', 'with --join: host:port for connections from other members', address)
    .option('--dns <address>', 'with --join: host:port for DNS queries (default: disabled)', address)
    .option('--probes <address>', 'with --join: host:port for health probes, without TLS (default: disabled)', address)
    .option(
      '--zookeeper <address>',
      'with --join: dedicated host:port for ZooKeeper clients (default: disabled)',
      address,
    )
    .option(
      '--nacos <address>',
      'with --join: host:port for Nacos clients, which also use that port plus 1000 (default: disabled)',
      address,
    )
    .option('--xds <address>', 'with --join: host:port for xDS clients (default: disabled)', address)
    .option(
      '--listen <ip>',
      'bind all ports except DNS to this IP address instead of the advertised one, such as 0.0.0.0 or ::',
      ip,
    )
    .option('--data <directory>', "with --join or --join-file: parent of the member's data directory (default: data)")
    .option('--insecure', 'with --join: trust the network, and allow addresses that other hosts can reach without TLS')
    .option('--stay-learner', 'when joining: remain a non-voting learner that replicates and serves reads')
    .addOption(
      new Option('--quota <size>', 'memory quota for the data, such as 512MiB (default: from the settings file)')
        .env('QUORATE_QUOTA')
        .argParser(size),
    )
    .addHelpText(
      'after',
      `
SIGTERM and SIGINT stop the member. So does closing its terminal, unless it was started with nohup. A leader
transfers leadership before it stops.

A joining member is added as a learner, unless "quorate cluster add" or an etcd client (by peer address) has
already added it. It becomes a voter once it has caught up. Always restart it with the same options. From a
settings file, it uses the timers and the retention, dns and log settings. The token is needed only until the
member has joined, and can also come from QUORATE_TOKEN_FILE or QUORATE_TOKEN.

With --settings, --client and --peer, a member that is not in the settings file joins the members that are, so
one command line works for every member.

Examples:
  quorate member --name n1 --settings cluster.yml
  quorate member --name n4 --join 127.0.0.1:7101,127.0.0.1:7102 --client 127.0.0.1:7104 --peer 127.0.0.1:7204
  quorate member --join-file n2.join`,
    )
    .action(async (options: Options, command: Command) => {
      const { name, join, joinFile } = options;
      if (joinFile === undefined && name === undefined)
        command.error("error: required option '--name <name>' not specified");
      terminal.treatOutputAsLog?.();
      stopWithParent();
      // Loaded lazily to keep other commands fast.
      const { runMember } = await import('../../member/start-member.js');
      const { quota: quotaBytes } = options;
      const exitCode = await runMember({
        ...(await startOf(options, name ?? '', join, joinFile, givenCredentials(command))),
        quotaBytes,
        listenHost: options.listen,
      });
      // An orderly stop does not wait for the disks of the audit log and the backups.
      if (exitCode === ExitCode.OK && !(await drainFileRequests())) killUnlessExiting();
      // A failed member may leave open ports and timers, which would keep the process alive.
      await exitAfterLogs(exitCode);
    });
}

async function startOf(
  options: Options,
  name: string,
  join: readonly string[] | undefined,
  joinFile: string | undefined,
  credentials: Credentials,
): Promise<MemberStart> {
  if (joinFile !== undefined) {
    const { invited } = await import('../invited.js');
    return invited(joinFile, options, credentials);
  }
  const endpointsToJoin = join ?? seedEndpoints(options, name);
  if (endpointsToJoin) return joining(options, name, endpointsToJoin, credentials);
  return { name, settingsPath: options.settings ?? 'cluster.yml' };
}

/**
 * Returns the client addresses of the members in the settings file, if this member is not listed there and was given
 * its own addresses.
 */
function seedEndpoints({ settings, client, peer }: Options, name: string): readonly string[] | undefined {
  if (settings === undefined || !client || !peer) return undefined;
  const { members } = loadSettings(settings);
  return members.some((member) => member.name === name) ? undefined : members.map((member) => member.clientAddress);
}

function ip(text: string): string {
  if (isIP(text) === 0) throw new InvalidArgumentError('Expected an IP address without a port, such as 0.0.0.0 or ::.');
  return text;
}

function joining(
  { settings, client, peer, dns, probes, zookeeper, nacos, xds, data, insecure, stayLearner }: Options,
  name: string,
  join: readonly string[],
  credentials: Credentials,
) {
  if (!client || !peer) throw new FatalError('a joining member needs both --client and --peer', ExitCode.SETTINGS);
  const clientAddress = formatAddress(client);
  const peerAddress = formatAddress(peer);
  return {
    newcomer: {
      name,
      client: clientAddress,
      peer: peerAddress,
      dns: dns && formatAddress(dns),
      probes: probes && formatAddress(probes),
      zookeeper: zookeeper && formatAddress(zookeeper),
      nacos: nacos && formatAddress(nacos),
      xds: xds && formatAddress(xds),
      data,
      insecure: insecure ?? false,
      settingsPath: settings,
    },
    requestJoin: async (known: Identity | undefined) => {
      const { joinCluster: askToJoin } = await import('../join.js');
      return askToJoin(
        { ...credentials, endpoints: join, tls: tlsOf(settings, name) },
        { name, clientAddress, peerAddress, stayLearner, clusterName: settings && loadSettings(settings).clusterName },
        known,
      );
    },
  };
}

/**
 * Returns the member's own certificate for the join request. Returns undefined if there are no TLS settings, in which
 * case an https:// endpoint enables TLS.
 */
function tlsOf(settings: string | undefined, name: string): TlsOptions | undefined {
  return settings === undefined ? undefined : loadSettings(settings).tls?.credentialsOf(name).read();
}

/** Stops the member when the IPC channel to `quorate up` closes, so that it does not outlive its parent. */
function stopWithParent(): void {
  if (!isSupervised()) return;
  process.once('disconnect', requestTermination);
  process.channel?.unref();
}
