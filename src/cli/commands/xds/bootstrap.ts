import { hostname } from 'node:os';
import { type Command, Option } from 'commander';
import { isJwt } from '../../../base/auth/jwt.js';
import { type Address, formatAddress } from '../../../base/settings/address.js';
import { type CallSettings, callCommand, callSettings, printResult, statusTimeoutOf } from '../../../terminal/call.js';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import { address } from '../../../terminal/parse.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { bootstrapOf, ownToken, sharedUriOf, uriOf, type XdsClient, xdsClients } from '../../xds/bootstrap.js';
import { findXdsServers } from '../../xds/servers.js';

interface Options {
  readonly server?: Address;
  readonly client?: XdsClient;
  readonly id?: string;
  readonly zone?: string;
  readonly withToken?: boolean;
  readonly plaintext?: boolean;
}

type Warn = (message: string) => void;

export function bootstrapCommand(terminal: Terminal): Command {
  return callCommand('bootstrap', 'print the bootstrap file that lets a gRPC program dial xds:///service.namespace')
    .option(
      '--server <address>',
      "DNS name of all members and their xDS port (default: the members' xds.advertise, or their addresses)",
      address,
    )
    .addOption(
      new Option('--client <language>', 'adapt the file to this gRPC library; python includes C++').choices(xdsClients),
    )
    .option('--id <id>', "the client's name in consumer lists (default: this host's name)")
    .option('--zone <zone>', "the client's zone, whose instances it prefers")
    .option('--with-token', 'include the token from --token-file or QUORATE_TOKEN, which makes the file a secret')
    .option('--plaintext', 'connect to the xDS port without TLS, even if this command uses TLS')
    .addHelpText(
      'after',
      `
Save the output and set GRPC_XDS_BOOTSTRAP to its path. The client needs the "service read" permission.

For failover, give all members the same xDS port and one DNS name, and pass it as --server. Without such a name,
Python, C++ and Node clients can still fail over between IP addresses if you specify --client, but not with TLS.
For other clients, the command then exits with 4. "quorate run --xds" needs none of this. See docs/guides/xds.md.

Examples:
  quorate xds bootstrap --server quorate.example.com:7501 --zone eu-1 > bootstrap.json
  quorate xds bootstrap --client python > bootstrap.json`,
    )
    .action(async (options: Options, command: Command) => {
      const settings = callSettings(command, terminal);
      const warn: Warn = (message) => terminal.writeError(`warning: ${message}`);
      const token = tokenToInclude(settings, options, warn);
      const tls = usesTls(settings, options, warn);
      const bootstrap = bootstrapOf({
        uri: await serverUri({ ...settings, timeoutMs: statusTimeoutOf(command) }, options, tls, warn),
        id: options.id || hostname(),
        zone: options.zone,
        token,
        tlsFiles: tls ? settings.tlsEnvironment : undefined,
      });
      printResult(terminal, settings.format, bootstrap, () => JSON.stringify(bootstrap, undefined, 2));
    });
}

async function serverUri(
  settings: CallSettings,
  { server, client }: Options,
  tls: boolean,
  warn: Warn,
): Promise<string> {
  if (server) return uriOf(formatAddress(server));
  const { addresses, advertised, unreachable } = await findXdsServers(settings, settings.timeoutMs);
  if (advertised) return uriOf(advertised);
  const [first = ''] = addresses;
  if (addresses.length === 1) {
    if (unreachable.length === 0) return uriOf(first);
    throw new CommandError(
      `a client with this file would not fail over, because ${unreachable.join(', ')} did not respond: try again later. To depend on one member, pass --server ${first}`,
      CommandExit.PRECONDITION,
    );
  }
  // A client verifies the certificate against its target's name, and no certificate matches a list of addresses.
  const shared = tls ? undefined : sharedUriOf(addresses, client);
  if (!shared) {
    const orClient = client === undefined && !tls ? ', specify --client python or --client node' : '';
    throw new CommandError(
      `a client with this file would not fail over when its member stops, and would keep its last list of instances: pass one DNS name for all members as --server${orClient}, or use "quorate run --xds". To depend on one member, pass --server ${first}`,
      CommandExit.PRECONDITION,
    );
  }
  if (unreachable.length > 0) warn(`the file omits ${unreachable.join(', ')}, which did not respond`);
  return shared;
}

function tokenToInclude(settings: CallSettings, { withToken }: Options, warn: Warn): string | undefined {
  const token = ownToken(settings);
  if (withToken && token === undefined)
    throw new CommandError("--with-token needs the client's token in --token-file or QUORATE_TOKEN", CommandExit.USAGE);
  if (!withToken && (token !== undefined || settings.user) && !settings.tls?.cert)
    warn('the file has no credentials, so the client is anonymous: pass its token with --token-file and --with-token');
  if (withToken && token !== undefined && isJwt(token))
    warn('the client cannot follow a rotating JWT: use the token that "quorate login --jwt-file" writes instead');
  return withToken ? token : undefined;
}

function usesTls({ tls }: CallSettings, { client, plaintext }: Options, warn: Warn): boolean {
  if (!tls || plaintext) return false;
  if (client === 'node')
    warn(
      'the Node client has no TLS for xDS, so the file uses plaintext: list its address in tls.xds.plain, or use "quorate run --xds"',
    );
  if (client === 'java')
    warn(
      'the Java client ignores the TLS files and presents no certificate: put the CA into -Djavax.net.ssl.trustStore, or use "quorate run --xds"',
    );
  return client !== 'node';
}
