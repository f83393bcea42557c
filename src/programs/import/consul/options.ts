/** The flags of the Consul import, and the environment variables that Consul's own CLI reads. */
import { readdirSync, statSync } from 'node:fs';
import path from 'node:path';
import { type Command, InvalidArgumentError } from 'commander';
import { secretIn } from '../../../client/auth/secret-file.js';
import { parseEndpoint, wantTls } from '../../../client/connection/endpoint-list.js';
import { readPem, secureContext, type TlsOptions } from '../../../client/connection/tls.js';
import type { Servers } from '../../../terminal/call.js';
import { asUsage } from '../../../terminal/credentials.js';
import { usage } from '../../../terminal/exit-codes.js';
import { endpointsOf, filePath } from '../../../terminal/parse.js';

export interface ConsulFlags {
  /** True if the flag has no value, in which case the address comes from CONSUL_HTTP_ADDR. */
  readonly fromConsul?: readonly string[] | true;
  readonly fromConsulExport?: string;
  readonly consulCacert?: string;
  readonly consulCert?: string;
  readonly consulKey?: string;
}

export interface ConsulServers extends Servers {
  readonly headers?: Readonly<Record<string, string>>;
  readonly tlsVerification?: { readonly servername?: string; readonly rejectUnauthorized: boolean };
}

export function withConsulOptions(command: Command): Command {
  return command
    .option(
      '--from-consul [endpoints]',
      'import from the Consul HTTP API at these addresses: host:port,host:port (default: CONSUL_HTTP_ADDR)',
      consulEndpoints,
    )
    .option('--from-consul-export <file>', 'import the output of "consul kv export"; - reads standard input', filePath)
    .option('--consul-cacert <file>', 'CA certificate for verifying Consul (default: CONSUL_CACERT)', filePath)
    .option('--consul-cert <file>', 'client certificate for Consul (default: CONSUL_CLIENT_CERT)', filePath)
    .option(
      '--consul-key <file>',
      'private key of the Consul client certificate (default: CONSUL_CLIENT_KEY)',
      filePath,
    );
}

function consulEndpoints(text: string): string[] {
  if (/\.json$/i.test(text)) throw new InvalidArgumentError('To import a file, use --from-consul-export.');
  return endpointsOf(text, 8500);
}

export function consulServers(flags: ConsulFlags, environment: NodeJS.ProcessEnv): ConsulServers {
  checkDefaultScope(environment);
  const { fromConsul, consulCacert, consulCert, consulKey } = flags;
  const given = typeof fromConsul === 'object' ? fromConsul : addressIn(environment);
  const servers = {
    endpoints: given.map((each) => parseEndpoint(each)),
    headers: asUsage(() => headersOf(environment)),
  };
  // As in Consul's CLI, certificates in the environment do not turn TLS on.
  const isEncrypted =
    wantTls(given) || consulCacert || consulCert || consulKey || switchIn(environment, 'CONSUL_HTTP_SSL');
  if (!isEncrypted) return { ...servers, tls: undefined };
  const servername = environment.CONSUL_TLS_SERVER_NAME;
  const rejectUnauthorized = switchIn(environment, 'CONSUL_HTTP_SSL_VERIFY') ?? true;
  return {
    ...servers,
    tls: asUsage(() => tlsOf(flags, environment)),
    tlsVerification: { rejectUnauthorized, ...(servername && { servername }) },
  };
}

/** Consul's CLI would show another namespace or partition than the one that the import copies and calls equal. */
function checkDefaultScope(environment: NodeJS.ProcessEnv): void {
  for (const [variable, scope] of [
    ['CONSUL_NAMESPACE', 'namespace'],
    ['CONSUL_PARTITION', 'partition'],
  ] as const) {
    const value = environment[variable];
    if (value && value !== 'default')
      throw usage(
        `${variable} is ${JSON.stringify(value)}, but only the default ${scope} can be imported: to import that one, unset ${variable}`,
      );
  }
}

function addressIn({ CONSUL_HTTP_ADDR: address }: NodeJS.ProcessEnv): readonly string[] {
  if (!address) throw usage('--from-consul needs an address such as 127.0.0.1:8500, or CONSUL_HTTP_ADDR');
  try {
    return endpointsOf(address, 8500);
  } catch (error) {
    throw error instanceof InvalidArgumentError ? usage(`CONSUL_HTTP_ADDR is invalid: ${error.message}`) : error;
  }
}

function headersOf(environment: NodeJS.ProcessEnv): Record<string, string> {
  const { CONSUL_HTTP_TOKEN_FILE: file, CONSUL_HTTP_TOKEN: inline, CONSUL_HTTP_AUTH: login } = environment;
  const token = (file ? secretIn(readPem(file, 'CONSUL_HTTP_TOKEN_FILE'), file) : inline)?.trim();
  const basic = login && Buffer.from(login.includes(':') ? login : `${login}:`).toString('base64');
  return { ...(token && { 'x-consul-token': token }), ...(basic && { authorization: `Basic ${basic}` }) };
}

function tlsOf(flags: ConsulFlags, environment: NodeJS.ProcessEnv): TlsOptions {
  const read = (given: string | undefined, flag: string, variable: string): Buffer | undefined => {
    const file = given ?? environment[variable];
    return file ? readPem(file, given === undefined ? variable : flag) : undefined;
  };
  const tls = {
    ca: read(flags.consulCacert, '--consul-cacert', 'CONSUL_CACERT') ?? certificatesIn(environment.CONSUL_CAPATH),
    cert: read(flags.consulCert, '--consul-cert', 'CONSUL_CLIENT_CERT'),
    key: read(flags.consulKey, '--consul-key', 'CONSUL_CLIENT_KEY'),
  };
  if (!tls.cert !== !tls.key)
    throw usage(
      'a client certificate needs both --consul-cert and --consul-key, or CONSUL_CLIENT_CERT and CONSUL_CLIENT_KEY',
    );
  // Rejects invalid PEM now. Later it would look like a failed connection, and be retried.
  secureContext(tls);
  return tls;
}

function certificatesIn(directory: string | undefined): string | undefined {
  if (!directory) return undefined;
  const files = readdirSync(directory).map((name) => path.join(directory, name));
  return files.flatMap((file) => (statSync(file).isFile() ? [readPem(file, 'CONSUL_CAPATH')] : [])).join('\n');
}

/** Parses a boolean as Go does. Returns undefined if the variable is not set. */
function switchIn(environment: NodeJS.ProcessEnv, variable: string): boolean | undefined {
  const value = environment[variable];
  if (!value) return undefined;
  if (/^(?:1|t|true|0|f|false)$/i.test(value)) return /^[1t]/i.test(value);
  throw usage(`${variable} must be true or false`);
}
