/** What every command that talks to a cluster shares: its options, the endpoints, the form of the answer. */

import { existsSync } from 'node:fs';
import path from 'node:path';
import { Command, Option } from 'commander';
import { present } from '../base/assert.js';
import { load } from '../base/load.js';
import type { Credentials } from '../client/credentials.js';
import { parseEndpoint, wantTls } from '../client/endpoint-list.js';
import { type TlsOptions, tlsFromEnvironment, tlsVariables } from '../client/tls.js';
import { type Outline, outlineOf } from '../member/settings/outline.js';
import { askPassword, credentialsOf } from './credentials.js';
import { CommandError, CommandExit } from './exit-codes.js';
import { duration, endpoints, filePath } from './parse.js';
import { printable } from './printable.js';
import type { Terminal } from './terminal.js';

const defaultEndpoints = ['127.0.0.1:7101', '127.0.0.1:7102', '127.0.0.1:7103'];
const defaultTimeoutMs = 10_000;
export const defaultSettingsFile = 'cluster.yml';
export const sharedGroup = 'Options of every call:';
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
  'output',
  'settings',
]);

/** How answers are printed for programs. Undefined: as text for people. */
export type Format = 'json' | 'yaml' | undefined;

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
  readonly format: Format;
  /** Undefined: the cluster was named by its endpoints. ./cluster.yml need not exist. */
  readonly settingsFile: string | undefined;
}

/** A leaf or group of the command tree that talks to a cluster. */
export function callCommand(name: string, description: string): Command {
  return addCallOptions(new Command(name).description(description));
}

const offline = new WeakSet<Command>();

/** One that needs no cluster, but has always taken the options of a call, like the others of its group. */
export function offlineCommand(name: string, description: string): Command {
  const command = callCommand(name, description);
  offline.add(command);
  return command;
}

/** A leaf or group that needs no cluster. */
export function localCommand(name: string, description: string): Command {
  return addCommonOptions(new Command(name).description(description));
}

function addCommonOptions(command: Command): Command {
  return command
    .addOption(
      shared('--settings <file>', `settings file of the cluster (default: ${defaultSettingsFile})`).argParser(filePath),
    )
    .addOption(
      shared('-o, --output <format>', 'how to print the answer').choices(['table', 'json', 'yaml']).conflicts('json'),
    )
    .addOption(shared('--json', 'short for -o json'));
}

/** They work before and after the names of subcommands. */
export function addCallOptions(command: Command): Command {
  return addCommonOptions(command)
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
    );
}

/** Whether a command was given an option of its own, not only those of every call. */
export function hasOwnOptions(options: object): boolean {
  return Object.keys(options).some((name) => !sharedOptions.has(name));
}

function shared(flags: string, description: string): Option {
  return new Option(flags, description).helpGroup(sharedGroup);
}

const prepared = new WeakMap<Command, { readonly cluster: Named; readonly credentials: Credentials }>();

/** Before a command runs, so that settings are read and a password is asked for once, however many connections it makes. */
export async function prepareCall(command: Command, terminal: Terminal, mode?: 'never ask'): Promise<void> {
  const settings = given(command, 'settings');
  if (settings !== undefined) command.setOptionValue('settings', settings);
  if (!command.options.some(({ long }) => long === '--endpoints') || offline.has(command)) return;
  let credentials = credentialsOf(givenCredentials(command), terminal);
  const cluster = await namedCluster(command, terminal);
  const { user, password, passwordFile } = credentials;
  if (user && !password && !passwordFile && mode !== 'never ask')
    credentials = { user, password: await askPassword(user, terminal) };
  prepared.set(command, { cluster, credentials });
}

export function settingsFileOf(command: Command): string {
  return given(command, 'settings')?.toString() ?? defaultSettingsFile;
}

/** What the command line says, without the environment. */
export function givenCredentials(command: Command): Credentials {
  const [user, passwordFile, tokenFile] = ['user', 'passwordFile', 'tokenFile'].map((option) =>
    given(command, option)?.toString(),
  );
  return { user, passwordFile, tokenFile };
}

/** Resolves the shared options of the command that runs: the innermost that were given (--endpoints before --settings), then the environment, then ./cluster.yml, then the usual three. */
export function callSettings(command: Command, terminal: Terminal): CallSettings {
  const timeoutMs = given(command, 'timeout');
  const { cluster, credentials } = present(prepared.get(command), 'the call is prepared');
  const tlsEnvironment = tlsFiles(command, terminal, cluster);
  const isEncrypted = wantTls(cluster.endpoints) || Object.keys(tlsEnvironment).length > 0;
  return {
    ...credentials,
    settingsFile: cluster.settingsFile,
    endpoints: cluster.endpoints.map(parseEndpoint),
    tls: isEncrypted ? tlsFromEnvironment(tlsEnvironment) : undefined,
    tlsEnvironment,
    timeoutMs: typeof timeoutMs === 'number' ? timeoutMs : defaultTimeoutMs,
    format: formatOf(command),
  };
}

/** As the innermost command says that was given one of the two options. */
export function formatOf(command: Command): Format {
  const { json, output } = command.opts<{ json?: boolean; output?: Format | 'table' }>();
  if (json) return 'json';
  if (output) return output === 'table' ? undefined : output;
  return command.parent ? formatOf(command.parent) : undefined;
}

function given(command: Command, option: string): unknown {
  for (let at: Command | null = command; at; at = at.parent) {
    const value: unknown = at.getOptionValue(option);
    if (value !== undefined) return value;
  }
  return undefined;
}

interface Named extends Outline {
  readonly settingsFile?: string;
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

async function namedCluster(command: Command, terminal: Terminal): Promise<Named> {
  const list = given(command, 'endpoints');
  const settings = given(command, 'settings') === undefined ? undefined : await clusterIn(settingsFileOf(command));
  if (Array.isArray(list)) return { endpoints: list.map(String), ca: settings?.ca };
  if (settings) return settings;
  const fromEnvironment = terminal.environment.QUORATE_ENDPOINTS;
  if (fromEnvironment) {
    try {
      return { endpoints: endpoints(fromEnvironment) };
    } catch (error) {
      throw new CommandError(`QUORATE_ENDPOINTS is wrong: ${(error as Error).message}`, CommandExit.USAGE);
    }
  }
  if (existsSync(defaultSettingsFile)) return clusterIn(defaultSettingsFile);
  return { endpoints: defaultEndpoints, settingsFile: defaultSettingsFile };
}

async function clusterIn(settingsFile: string): Promise<Named> {
  return { ...(await outlineOf(settingsFile)), settingsFile };
}

/** One document for programs, or text for people. */
export function answer(terminal: Terminal, format: Format, document: object, text: () => string): void {
  if (format === 'json')
    terminal.write(`${JSON.stringify(document, undefined, terminal.interactive ? 2 : undefined)}\n`);
  else terminal.write(`${format ? yamlOf(document) : text()}\n`);
}

/** One of a stream: a line of JSON, or a document of YAML. */
export function eventText(format: NonNullable<Format>, event: object): string {
  return format === 'json' ? JSON.stringify(event) : `---\n${yamlOf(event)}`;
}

/** The same data as JSON has, also for readers of YAML 1.1, to which a bare `no` is false. */
function yamlOf(document: object): string {
  const { Document, visit } = load('yaml') as typeof import('yaml');
  const yaml = new Document(JSON.parse(JSON.stringify(document)), { compat: 'yaml-1.1' });
  visit(yaml, {
    Scalar(_key, node) {
      // Control characters are printed as escapes, which YAML understands only in double quotes.
      if (typeof node.value === 'string' && printable(node.value) !== node.value) node.type = 'QUOTE_DOUBLE';
    },
  });
  return yaml.toString({ lineWidth: 0 }).slice(0, -1);
}
