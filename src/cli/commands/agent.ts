import { hostname } from 'node:os';
import path from 'node:path';
import { type Command, InvalidArgumentError, Option } from 'commander';
import { type Address, isLoopback, isNodeAddress, withoutBrackets } from '../../base/settings/address.js';
import { exitAfterLogs } from '../../base/system/log-output.js';
import { warnIfOrphansLeak } from '../../base/system/orphans.js';
import { checkNodeName } from '../../core/model/validate.js';
import type { LogOptions } from '../../member/log.js';
import { parseRecursor } from '../../programs/agent/recursor-address.js';
import { callCommand, callSettings } from '../../terminal/call.js';
import { asUsage } from '../../terminal/credentials.js';
import { errorLine, exitCodeOf } from '../../terminal/exit-codes.js';
import { address, filePath, pair } from '../../terminal/parse.js';
import type { Terminal } from '../../terminal/terminal.js';
import { logLevelOption } from '../log-level-option.js';

interface Options {
  readonly node: string | undefined;
  readonly address: string | undefined;
  readonly nodeMeta: Record<string, string> | undefined;
  readonly http: Address;
  readonly dns: Address | false;
  readonly recursor: readonly Address[] | undefined;
  readonly insecure: boolean | undefined;
  readonly configDir: readonly string[] | undefined;
  readonly enableLocalScriptChecks: boolean | undefined;
  readonly cacheDir: string | false | undefined;
  readonly leaveOnTerminate: boolean;
  readonly logLevel: LogOptions['level'];
}

export function agentCommand(terminal: Terminal): Command {
  return callCommand('agent', "serve Consul's API and DNS on an application host, and run its health checks")
    .option('--node <name>', "this host's node name (default: its host name)")
    .option('--address <host>', "this host's address (default: the one with which it reaches the cluster)", host)
    .option('--node-meta <name=value>', 'node metadata; repeatable', pair)
    .addOption(listener('--http <address>', "host:port for Consul's HTTP API", 8500))
    .addOption(listener('--dns <address>', 'host:port for DNS queries', 8600))
    .option('--no-dns', 'do not serve DNS')
    .option(
      '--recursor <address>',
      'an upstream DNS server for all other names, as host or host:port; repeatable',
      recursor,
    )
    .option('--insecure', 'trust the network, and allow an --http address that other hosts can reach')
    .option(
      '--config-dir <directory>',
      'load service and check definitions from *.json and *.hcl files; repeatable',
      (text: string, previous: readonly string[] = []) => [...previous, filePath(text)],
    )
    .option('--enable-local-script-checks', 'run the script checks in the definition files')
    .option(
      '--cache-dir <directory>',
      'where to keep the last responses for outages (default: $CACHE_DIRECTORY, or ~/.cache/quorate)',
      filePath,
    )
    .option('--no-cache-dir', 'keep the last responses only in memory')
    .option('--no-leave-on-terminate', "keep the host's lease on SIGTERM, for a restart")
    .addOption(logLevelOption())
    .addHelpText(
      'after',
      `
The agent forwards requests to a live member, and serves its last responses about services if there is none.
It holds a 15 s lease for the host. When the lease expires, the host's services turn critical and its sessions
end. On SIGTERM or Ctrl-C, the agent drains the host's services and leaves. SIGUSR2 stops it with the lease in
place, so a prompt restart changes nothing. SIGHUP reloads the definition files.

With authentication enabled, the agent needs the grant "node write NAME", and "service register" for the
services in its files. Forwarded requests use only the caller's token.

Examples:
  quorate agent --node web-1 --http 127.0.0.1:8500 --dns 127.0.0.1:8600
  quorate agent --endpoints 10.0.0.1:7101,10.0.0.2:7101 --config-dir /etc/consul.d
  quorate agent --cacert ca.crt --token-file agent.token`,
    )
    .action(async (options: Options, command: Command) => {
      const cluster = callSettings(command, terminal);
      const { node = hostname(), http, dns, configDir = [], enableLocalScriptChecks = false } = options;
      asUsage(() => checkNodeName(node));
      if (!isLoopback(http.host) && !options.insecure)
        command.error(
          'error: --http has no TLS, and whoever connects to it acts as this host: use a loopback address, or add --insecure',
        );
      terminal.treatOutputAsLog?.();
      // Loaded lazily to keep other commands fast.
      const { runAgent } = await import('../../programs/agent/agent.js');
      const { advertisedAddress } = await import('../../programs/run/own-address.js');
      const { createLog } = await import('../../member/log.js');
      const self = {
        node,
        address: await advertisedAddress(options.address, cluster.endpoints),
        meta: options.nodeMeta,
      };
      const log = createLog({ level: options.logLevel, format: 'auto', role: 'agent', name: node });
      if (enableLocalScriptChecks) warnIfOrphansLeak((message) => log.warn({}, message));
      const exitCode = await runAgent(
        {
          host: self,
          cluster,
          http,
          dns: dns || undefined,
          recursors: options.recursor ?? [],
          directories: configDir,
          allowsScripts: enableLocalScriptChecks,
          cacheDirectory: (options.cacheDir ?? defaultCacheDirectory()) || undefined,
          leavesOnTerminate: options.leaveOnTerminate,
        },
        log,
      ).then(
        () => 0,
        (error: unknown) => {
          terminal.writeError(errorLine(error));
          return exitCodeOf(error);
        },
      );
      // Blocking queries and open ports would keep the process alive.
      await exitAfterLogs(exitCode);
    });
}

/** systemd sets CACHE_DIRECTORY for a unit with `CacheDirectory=`. */
function defaultCacheDirectory(): string | undefined {
  const { CACHE_DIRECTORY, XDG_CACHE_HOME, LOCALAPPDATA, HOME } = process.env;
  const caches = XDG_CACHE_HOME || LOCALAPPDATA || (HOME && path.join(HOME, '.cache'));
  return CACHE_DIRECTORY || (caches && path.join(caches, 'quorate'));
}

function listener(flags: string, description: string, port: number): Option {
  return new Option(flags, description).argParser(address).default({ host: '127.0.0.1', port }, `127.0.0.1:${port}`);
}

function recursor(text: string, previous: readonly Address[] = []): Address[] {
  const parsed = parseRecursor(text);
  if (!parsed) throw new InvalidArgumentError('Expected host or host:port, such as 10.0.0.2:53 or [fd00::2]:53.');
  return [...previous, parsed];
}

function host(text: string): string {
  const bare = withoutBrackets(text);
  if (!isNodeAddress(bare))
    throw new InvalidArgumentError('Expected an IP address or host name that other hosts can connect to.');
  return bare;
}
