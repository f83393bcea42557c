/** What every command that talks to a cluster shares: its options, the endpoints, the form of the answer. */

import { existsSync } from 'node:fs';
import path from 'node:path';
import { Command, Option } from 'commander';
import type { Credentials } from '../client/credentials.js';
import { parseEndpoint, wantTls } from '../client/endpoint-list.js';
import { type TlsOptions, tlsFromEnvironment, tlsVariables } from '../client/tls.js';
import { loadSettings } from '../settings/settings.js';
import { askPassword, credentialsOf } from './credentials.js';
import { CommandError, CommandExit } from './exit-codes.js';
import { duration, endpoints, filePath } from './parse.js';
import type { Terminal } from './terminal.js';

const defaultEndpoints = ['127.0.0.1:7101', '127.0.0.1:7102', '127.0.0.1:7103'];
const defaultTimeoutMs = 10_000;
const settingsFile = 'cluster.yml';
const sharedOptions: ReadonlySet<string> = new Set([
  'endpoints',
  'cacert',
  'cert',
  'key',
  'user',
  'passwordFile',
  'tokenFile',
  'timeout',
  'json',
]);

/** Where a cluster is, and how to talk to it. */
export interface Servers extends Credentials {
  /** See ConnectOptions. */
  readonly anonymous?: boolean;
  /** "host:port" */
  readonly endpoints: readonly string[];
  /** Undefined: nothing is encrypted. */
  readonly tls: TlsOptions | undefined;
}

export interface CallSettings extends Servers {
  /** Variables by which other programs find the same certificates. */
  readonly tlsEnvironment: Readonly<Record<string, string>>;
  readonly timeoutMs: number;
  readonly json: boolean;
}

/** A leaf or group of the command tree that talks to a cluster. */
export function callCommand(name: string, description: string): Command {
  return addCallOptions(new Command(name).description(description));
}

/** A leaf or group that needs no cluster. */
export function localCommand(name: string, description: string): Command {
  return new Command(name).description(description).option('--json', 'print JSON for programs');
}

/** They work before and after the names of subcommands. */
export function addCallOptions(command: Command): Command {
  return command
    .addOption(shared('--endpoints <list>', 'client addresses of members: host:port,host:port').argParser(endpoints))
    .addOption(shared('--cacert <file>', 'certificate of the CA: encrypts').argParser(filePath))
    .addOption(shared('--cert <file>', 'own certificate, where members ask for one').argParser(filePath))
    .addOption(shared('--key <file>', 'its key').argParser(filePath))
    .addOption(shared('--user <name>', 'log in as this user; the password is asked for'))
    .addOption(shared('--password-file <file>', 'file with its password').argParser(filePath))
    .addOption(shared('--token-file <file>', 'file with a token, instead of a user').argParser(filePath))
    .addOption(
      shared('--timeout <duration>', `how long a call may take (default: ${defaultTimeoutMs / 1000}s)`).argParser(
        duration,
      ),
    )
    .addOption(shared('--json', 'print JSON for programs'));
}

/** Whether a command was given an option of its own, not only those of every call. */
export function hasOwnOptions(options: object): boolean {
  return Object.keys(options).some((name) => !sharedOptions.has(name));
}

function shared(flags: string, description: string): Option {
  return new Option(flags, description).helpGroup('Options of every call:');
}

const credentials = new WeakMap<Command, Credentials>();

/** Before a command runs, so that a password is asked for once, however many connections it makes. */
export function findCredentials(command: Command, terminal: Terminal): Promise<void> | undefined {
  if (!command.options.some(({ long }) => long === '--endpoints')) return undefined;
  const found = credentialsOf(givenCredentials(command), terminal);
  credentials.set(command, found);
  const { user } = found;
  if (!user || found.password || found.passwordFile) return undefined;
  return askPassword(user, terminal).then((password) => void credentials.set(command, { user, password }));
}

/** What the command line says, without the environment. */
export function givenCredentials(command: Command): Credentials {
  const [user, passwordFile, tokenFile] = ['user', 'passwordFile', 'tokenFile'].map((option) =>
    given(command, option)?.toString(),
  );
  return { user, passwordFile, tokenFile };
}

/** Resolves the shared options of the command that runs: the innermost that were given, then the environment, then ./cluster.yml, then the usual three. */
export function callSettings(command: Command, terminal: Terminal): CallSettings {
  const list = given(command, 'endpoints');
  const timeoutMs = given(command, 'timeout');
  const cluster: Named = Array.isArray(list) ? { endpoints: list.map(String) } : standardCluster(terminal);
  const tlsEnvironment = tlsFiles(command, terminal, cluster);
  const isEncrypted = wantTls(cluster.endpoints) || Object.keys(tlsEnvironment).length > 0;
  return {
    ...credentials.get(command),
    endpoints: cluster.endpoints.map(parseEndpoint),
    tls: isEncrypted ? tlsFromEnvironment(tlsEnvironment) : undefined,
    tlsEnvironment,
    timeoutMs: typeof timeoutMs === 'number' ? timeoutMs : defaultTimeoutMs,
    json: wantsJson(command),
  };
}

/** Whether a program reads the answer. For commands that need no cluster: they ask nobody where it is. */
export function wantsJson(command: Command): boolean {
  return given(command, 'json') === true;
}

function given(command: Command, option: string): unknown {
  for (let at: Command | null = command; at; at = at.parent) {
    const value: unknown = at.getOptionValue(option);
    if (value !== undefined) return value;
  }
  return undefined;
}

interface Named {
  readonly endpoints: readonly string[];
  /** The file of the CA that the settings trust. */
  readonly ca?: string | undefined;
}

/** By variable: the files that were given, or else those of the environment, or the settings. */
function tlsFiles(command: Command, terminal: Terminal, { ca }: Named): Record<string, string> {
  const options = { ca: 'cacert', cert: 'cert', key: 'key' } as const;
  const files: Record<string, string> = {};
  for (const what of ['ca', 'cert', 'key'] as const) {
    const variable = tlsVariables[what];
    const file = given(command, options[what]) ?? terminal.environment[variable] ?? (what === 'ca' ? ca : undefined);
    if (typeof file === 'string' && file !== '') files[variable] = path.resolve(file);
  }
  return files;
}

function standardCluster(terminal: Terminal): Named {
  const fromEnvironment = terminal.environment.QUORATE_ENDPOINTS;
  if (fromEnvironment) {
    try {
      return { endpoints: endpoints(fromEnvironment) };
    } catch (error) {
      throw new CommandError(`QUORATE_ENDPOINTS is wrong: ${(error as Error).message}`, CommandExit.USAGE);
    }
  }
  if (!existsSync(settingsFile)) return { endpoints: defaultEndpoints };
  const { members, tls } = loadSettings(settingsFile);
  const list = members.map((member) => member.clientAddress);
  return { endpoints: list, ca: tls?.caFile };
}

/** One JSON document for programs, or text for people. */
export function answer(terminal: Terminal, json: boolean, document: object, text: () => string): void {
  if (json) terminal.write(`${JSON.stringify(document, undefined, terminal.interactive ? 2 : undefined)}\n`);
  else terminal.write(`${text()}\n`);
}
