import { isIP } from 'node:net';
import { Command, InvalidArgumentError, Option } from 'commander';
import { formatAddress } from '../../base/address.js';
import { ExitCode, FatalError } from '../../base/errors.js';
import type { Credentials, TlsOptions } from '../../client/index.js';
import { loadSettings } from '../../member/settings/settings.js';
import type { MemberStart } from '../../member/start-member.js';
import { givenCredentials } from '../call.js';
import { address, endpoints, filePath, size } from '../parse.js';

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
  readonly listen: string | undefined;
  readonly data: string | undefined;
  readonly insecure: boolean | undefined;
  readonly stayLearner: boolean | undefined;
  readonly quota: number | undefined;
}

/** `quorate member`: one member in this process. */
export function memberCommand(): Command {
  return new Command('member')
    .description('run one member of the cluster in this process')
    .option('--name <name>', 'name of the member, in the settings file or, with --join, of its own choice')
    .option('--settings <file>', 'settings file (default: cluster.yml; with --join: none)', filePath)
    .option('--join <endpoints>', 'join a running cluster: client addresses of its members', endpoints)
    .option('--join-file <file>', 'do what a file of "quorate invite" says: found a cluster, or join one', filePath)
    .option('--token-file <file>', 'to join where users are on: a token with the grant "members"', filePath)
    .option('--client <address>', 'with --join: host:port where programs connect', address)
    .option('--peer <address>', 'with --join: host:port where the other members connect', address)
    .option('--dns <address>', 'with --join: host:port where it answers DNS queries (default: nowhere)', address)
    .option('--probes <address>', 'likewise: host:port for probes, without TLS (default: nowhere)', address)
    .option('--zookeeper <address>', "likewise: host:port for ZooKeeper's clients alone (default: nowhere)", address)
    .option('--listen <ip>', 'bind the ports, except that for DNS, here and not at their addresses: 0.0.0.0 or ::', ip)
    .option('--data <directory>', 'with --join or --join-file: where its data directory is made (default: data)')
    .option('--insecure', 'with --join: the network is trusted, addresses may be ones that other machines can reach')
    .option('--stay-learner', 'when it joins: follow and serve reads, but never vote')
    .addOption(
      new Option('--quota <size>', 'memory that the data may take, such as 512MiB (default: as the settings say)')
        .env('QUORATE_QUOTA')
        .argParser(size),
    )
    .addHelpText(
      'after',
      `
SIGTERM and SIGINT stop it, and so does the end of its terminal, unless it was started with nohup; a leader hands over first.

A member that joins is added to the cluster as a learner, unless "quorate cluster add" or an etcd client (by its peer address) has
done that, and becomes a voter once it has caught up. Start it with the same options ever after. Of a settings file it takes the
timers, the retention, dns and the log. The token is read only until it has joined; QUORATE_TOKEN_FILE or QUORATE_TOKEN do as well.
With --settings, --client and --peer, a member that the settings do not list joins those that they do: one command line fits all.

Examples:
  quorate member --name n1 --settings cluster.yml
  quorate member --name n4 --join 127.0.0.1:7101,127.0.0.1:7102 --client 127.0.0.1:7104 --peer 127.0.0.1:7204
  quorate member --join-file n2.join`,
    )
    .action(async (options: Options, command: Command) => {
      const { name, join, joinFile } = options;
      if (joinFile === undefined && name === undefined)
        command.error("error: required option '--name <name>' not specified");
      stopWithParent();
      // Loaded here so that no other command pays for it.
      const { runMember } = await import('../../member/start-member.js');
      const { quota: quotaBytes } = options;
      const exitCode = await runMember({
        ...(await startOf(options, name ?? '', join, joinFile, givenCredentials(command))),
        quotaBytes,
        listenHost: options.listen,
      });
      // A member that failed may have left ports and timers behind, which would keep the process.
      process.exit(exitCode);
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
  const through = join ?? foundersToJoin(options, name);
  if (through) return joining(options, name, through, credentials);
  return { name, settingsPath: options.settings ?? 'cluster.yml' };
}

/** Client addresses of the members of the settings, for one that is not among them and has addresses of its own. */
function foundersToJoin({ settings, client, peer }: Options, name: string): readonly string[] | undefined {
  if (settings === undefined || !client || !peer) return undefined;
  const { members } = loadSettings(settings);
  return members.some((member) => member.name === name) ? undefined : members.map((member) => member.clientAddress);
}

function ip(text: string): string {
  if (isIP(text) === 0) throw new InvalidArgumentError('Give an IP address without a port, such as 0.0.0.0 or ::.');
  return text;
}

function joining(
  { settings, client, peer, dns, probes, zookeeper, data, insecure, stayLearner }: Options,
  name: string,
  join: readonly string[],
  credentials: Credentials,
) {
  if (!client || !peer)
    throw new FatalError('a member that joins needs the addresses --client and --peer', ExitCode.SETTINGS);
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
      data,
      insecure: insecure ?? false,
      settingsPath: settings,
    },
    ask: async (known: number | undefined) => {
      const { askToJoin } = await import('../join.js');
      return askToJoin(
        { ...credentials, endpoints: join, tls: tlsOf(settings, name) },
        { name, clientAddress, peerAddress, stayLearner },
        known,
      );
    },
  };
}

/** A member calls the others as it calls them later. Undefined: as the endpoints say. */
function tlsOf(settings: string | undefined, name: string): TlsOptions | undefined {
  return settings === undefined ? undefined : loadSettings(settings).tls?.credentialsOf(name).read();
}

/** Under `quorate up` there is a channel to it: when that breaks, `up` is gone and nobody else would stop this member. */
function stopWithParent(): void {
  if (!process.connected) return;
  process.once('disconnect', () => process.kill(process.pid, 'SIGTERM'));
  process.channel?.unref();
}
