/** Options, endpoint resolution and output formatting shared by all commands that connect to a cluster. */

import { existsSync } from 'node:fs';
import path from 'node:path';
import { Command, Option } from 'commander';
import { present } from '../base/assert.js';
import { load } from '../base/load.js';
import { errorMessage } from '../base/thrown.js';
import type { Credentials } from '../client/auth/credentials.js';
import { defaultEndpoints, parseEndpoint, wantTls } from '../client/connection/endpoint-list.js';
import { type TlsOptions, tlsFromEnvironment, tlsVariables } from '../client/connection/tls.js';
import { type Outline, outlineOf } from '../member/settings/outline.js';
import { type Context, type NamedContext, pathFields } from './contexts/context-file.js';
import { loginAdvice, sessionFileOf } from './contexts/saved-login.js';
import {
  type ClusterFlags,
  selectedContext,
  usesSavedLogin,
  withContextCredentials,
  withoutConnectionVariables,
} from './contexts/selection.js';
import { askPassword, credentialsOf } from './credentials.js';
import { CommandError, CommandExit } from './exit-codes.js';
import { printable } from './output/printable.js';
import { type Layout, unlimited, withLayout } from './output/table.js';
import { contextName, duration, endpoints, filePath } from './parse.js';
import type { Terminal } from './terminal.js';

const defaultTimeoutMs = 10_000;
/** A running member reports its status much sooner, unless it has to hash a large state. */
export const defaultStatusTimeoutMs = 2_000;
export const defaultSettingsFile = 'cluster.yml';
export const globalOptionsGroup = 'Global options:';
const globalOptions: ReadonlySet<string> = new Set([
  'context',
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

/** The machine-readable output format, or undefined for human-readable text. */
export type Format = 'json' | 'yaml' | undefined;

/** The endpoints, TLS options and credentials for connecting to a cluster. */
export interface Servers extends Credentials {
  /** See ConnectOptions. */
  readonly anonymous?: boolean;
  /** "host:port" */
  readonly endpoints: readonly string[];
  /** Undefined if TLS is not used. */
  readonly tls: TlsOptions | undefined;
}

export interface CallSettings extends Servers {
  /** Environment variables that point child processes to the same certificate files. */
  readonly tlsEnvironment: Readonly<Record<string, string>>;
  readonly timeoutMs: number;
  readonly format: Format;
  /** Undefined if the endpoints were given directly or by a context. The default, ./cluster.yml, may not exist. */
  readonly settingsFile: string | undefined;
  /** The name of the context that selected the cluster, if one did. */
  readonly context?: string | undefined;
}

/** Creates a command or command group that connects to a cluster. */
export function callCommand(name: string, description: string): Command {
  return addCallOptions(new Command(name).description(description));
}

const offline = new WeakSet<Command>();

/** Creates a command that needs no cluster but accepts the connection options. */
export function offlineCommand(name: string, description: string): Command {
  const command = callCommand(name, description);
  offline.add(command);
  return command;
}

const unauthenticated = new WeakSet<Command>();

/** Creates a command that connects to a cluster, but ignores the credentials of the context and the environment. */
export function unauthenticatedCommand(name: string, description: string): Command {
  const command = callCommand(name, description);
  unauthenticated.add(command);
  return command;
}

/** Creates a command or command group that needs no cluster. */
export function localCommand(name: string, description: string): Command {
  return addCommonOptions(new Command(name).description(description));
}

function addCommonOptions(command: Command): Command {
  return command
    .addOption(
      globalOption('--settings <file>', `cluster settings file (default: ${defaultSettingsFile})`).argParser(filePath),
    )
    .addOption(
      globalOption('-o, --output <format>', 'output format; wide is a table with every column')
        .choices(['table', 'wide', 'json', 'yaml'])
        .conflicts('json'),
    )
    .addOption(globalOption('--json', 'shorthand for -o json'));
}

/** Adds the global options. They are accepted both before and after subcommand names. */
export function addCallOptions(command: Command): Command {
  return addCommonOptions(command)
    .addOption(
      globalOption('--context <name>', 'use this cluster and its credentials (see "quorate context")').argParser(
        contextName,
      ),
    )
    .addOption(
      globalOption('--endpoints <list>', 'client addresses of the members: host:port,host:port').argParser(endpoints),
    )
    .addOption(
      globalOption('--cacert <file>', 'CA certificate for verifying the members; enables TLS').argParser(filePath),
    )
    .addOption(globalOption('--cert <file>', 'client certificate for mutual TLS').argParser(filePath))
    .addOption(globalOption('--key <file>', 'private key of the client certificate').argParser(filePath))
    .addOption(globalOption('--user <name>', 'authenticate as this user; prompts for the password'))
    .addOption(globalOption('--password-file <file>', "read the user's password from a file").argParser(filePath))
    .addOption(
      globalOption('--token-file <file>', 'authenticate with the token in this file instead of a user').argParser(
        filePath,
      ),
    )
    .addOption(
      globalOption('--timeout <duration>', `request timeout (default: ${defaultTimeoutMs / 1000}s)`).argParser(
        duration,
      ),
    );
}

/** Returns true if any option other than the global options was given. */
export function hasOwnOptions(options: object): boolean {
  return Object.keys(options).some((name) => !globalOptions.has(name));
}

function globalOption(flags: string, description: string): Option {
  return new Option(flags, description).helpGroup(globalOptionsGroup);
}

/** The cluster to connect to, and the credentials for it. */
interface Target {
  readonly flags: ConnectionFlags;
  readonly context: NamedContext | undefined;
  readonly cluster: ResolvedCluster;
  readonly credentials: Credentials & Pick<Servers, 'anonymous'>;
  /** Set if the credentials are the context's saved login: how to renew it. */
  readonly loginAdvice?: string;
}

/** The global options that describe a connection, as given on the command line. */
export type ConnectionFlags = ClusterFlags & Partial<Context>;

const prepared = new WeakMap<Command, Target>();

/** Runs before each command, so that it reads the settings and prompts for a password only once. */
export async function prepareCall(command: Command, terminal: Terminal, mode?: 'never ask'): Promise<void> {
  if (outputOf(command) === 'wide') wide.add(terminal);
  const settings = given(command, 'settings');
  if (settings !== undefined) command.setOptionValue('settings', settings);
  if (!command.options.some(({ long }) => long === '--endpoints') || offline.has(command)) return;
  const how = unauthenticated.has(command) ? 'anonymous' : mode;
  prepared.set(command, await targetOf(connectionFlags(command), terminal, how));
}

/** Returns how to renew the saved login that the command uses, or undefined if it uses none. */
export function loginAdviceOf(command: Command): string | undefined {
  return prepared.get(command)?.loginAdvice;
}

async function targetOf(flags: ConnectionFlags, terminal: Terminal, mode?: 'never ask' | 'anonymous'): Promise<Target> {
  const context = selectedContext(flags, terminal);
  const isIsolated = flags.context !== undefined;
  const environment = environmentFor(flags, terminal);
  const stated = { user: flags.user, passwordFile: flags.passwordFile, tokenFile: flags.tokenFile };
  const findCluster = async () => (context ? { endpoints: [...context.endpoints] } : resolveCluster(flags, terminal));
  if (mode === 'anonymous') return { flags, context, cluster: await findCluster(), credentials: { anonymous: true } };
  if (context && usesSavedLogin(stated, environment, context)) {
    const advice = loginAdvice(flags);
    const credentials = credentialsOf({ tokenFile: sessionFileOf(context, advice, terminal) }, { environment });
    return { flags, context, cluster: await findCluster(), credentials, loginAdvice: advice };
  }
  let credentials = credentialsOf(context ? withContextCredentials(stated, environment, context) : stated, {
    environment,
  });
  const cluster = await findCluster();
  const { user, password, passwordFile } = credentials;
  if (user && !password && !passwordFile && mode !== 'never ask')
    credentials = {
      user,
      password: await askPassword(context ? `${user} in context ${context.name}` : user, terminal),
    };
  // The client would take whatever is missing from the process's environment.
  const isAnonymous =
    isIsolated && !(credentials.password || credentials.token || passwordFile || credentials.tokenFile);
  return { flags, context, cluster, credentials: isAnonymous ? { anonymous: true } : credentials };
}

function environmentFor({ context }: ClusterFlags, { environment }: Terminal): Terminal['environment'] {
  return context === undefined ? environment : withoutConnectionVariables(environment);
}

export function connectionFlags(command: Command): ConnectionFlags {
  const texts = ['context', 'settings', 'user', ...pathFields].map((option) => [option, given(command, option)]);
  const list = given(command, 'endpoints');
  return { ...Object.fromEntries(texts), endpoints: Array.isArray(list) ? list.map(String) : undefined };
}

export function settingsFileOf(command: Command): string {
  return given(command, 'settings')?.toString() ?? defaultSettingsFile;
}

/** Returns the credentials given as flags, ignoring environment variables. */
export function givenCredentials(command: Command): Credentials {
  const { user, passwordFile, tokenFile } = connectionFlags(command);
  return { user, passwordFile, tokenFile };
}

/**
 * Resolves the global options of the running command. Flags come first (the innermost command wins, and --endpoints
 * beats --settings), then the environment, the current context, ./cluster.yml, and the default endpoints.
 */
export function callSettings(command: Command, terminal: Terminal): CallSettings {
  return settingsOf(present(prepared.get(command), 'prepareCall has run'), command, terminal);
}

/** Returns the settings for a second cluster. The command's connection flags and variables do not apply to it. */
export async function contextSettings(context: string, command: Command, terminal: Terminal): Promise<CallSettings> {
  return settingsOf(await targetOf({ context }, terminal), command, terminal);
}

function settingsOf(
  { flags, context, cluster, credentials }: Target,
  command: Command,
  terminal: Terminal,
): CallSettings {
  const tlsEnvironment = tlsFiles(flags, environmentFor(flags, terminal), context ?? { cacert: cluster.ca });
  const timeoutMs = given(command, 'timeout');
  const isEncrypted = wantTls(cluster.endpoints) || Object.keys(tlsEnvironment).length > 0;
  return {
    ...credentials,
    context: context?.name,
    settingsFile: cluster.settingsFile,
    endpoints: cluster.endpoints.map((each) => parseEndpoint(each)),
    tls: isEncrypted ? tlsFromEnvironment(tlsEnvironment) : undefined,
    tlsEnvironment,
    timeoutMs: typeof timeoutMs === 'number' ? timeoutMs : defaultTimeoutMs,
    format: formatOf(command),
  };
}

/** Returns how long a member may take to report its status before it counts as unreachable: --timeout, if given. */
export function statusTimeoutOf(command: Command): number {
  const timeoutMs = given(command, 'timeout');
  return typeof timeoutMs === 'number' ? timeoutMs : defaultStatusTimeoutMs;
}

/** Returns the format chosen by the innermost command that was given --json or --output. */
export function formatOf(command: Command): Format {
  const output = outputOf(command);
  return output === 'table' || output === 'wide' ? undefined : output;
}

type Output = Format | 'table' | 'wide';

function outputOf(command: Command): Output {
  const { json, output } = command.opts<{ json?: boolean; output?: Output }>();
  return json ? 'json' : (output ?? (command.parent ? outputOf(command.parent) : undefined));
}

/** The terminals of commands that were given `-o wide`. */
const wide = new WeakSet<Terminal>();
const defaultTableWidth = 100;

function layoutOf(terminal: Terminal): Layout {
  if (wide.has(terminal)) return unlimited;
  const stated = Number(terminal.environment.COLUMNS);
  if (stated > 0) return { width: stated, wraps: true };
  return terminal.interactive
    ? { width: terminal.size().columns, wraps: true }
    : { width: defaultTableWidth, wraps: false };
}

function given(command: Command, option: string): unknown {
  for (let at: Command | null = command; at; at = at.parent) {
    const value: unknown = at.getOptionValue(option);
    if (value !== undefined) return value;
  }
  return undefined;
}

interface ResolvedCluster extends Outline {
  readonly settingsFile?: string;
}

/** Returns the TLS file paths, keyed by environment variable. Flags beat the environment, which beats `saved`. */
function tlsFiles(
  flags: ConnectionFlags,
  environment: Terminal['environment'],
  saved: Partial<Context>,
): Record<string, string> {
  const options = { ca: 'cacert', cert: 'cert', key: 'key' } as const;
  const files: Record<string, string> = {};
  for (const what of ['ca', 'cert', 'key'] as const) {
    const variable = tlsVariables[what];
    // An empty variable turns off the CA of a settings file. It must not send a context's credentials in plain text.
    const fromEnvironment = saved.endpoints ? environment[variable] || undefined : environment[variable];
    const file = flags[options[what]] ?? fromEnvironment ?? saved[options[what]];
    if (file) files[variable] = path.resolve(file);
  }
  return files;
}

async function resolveCluster(flags: ClusterFlags, terminal: Terminal): Promise<ResolvedCluster> {
  const settings = flags.settings === undefined ? undefined : await clusterIn(flags.settings);
  if (flags.endpoints) return { endpoints: [...flags.endpoints], ca: settings?.ca };
  if (settings) return settings;
  const fromEnvironment = terminal.environment.QUORATE_ENDPOINTS;
  if (fromEnvironment) {
    try {
      return { endpoints: endpoints(fromEnvironment) };
    } catch (error) {
      throw new CommandError(`QUORATE_ENDPOINTS is invalid: ${errorMessage(error)}`, CommandExit.USAGE);
    }
  }
  if (existsSync(defaultSettingsFile)) return clusterIn(defaultSettingsFile);
  return { endpoints: defaultEndpoints, settingsFile: defaultSettingsFile };
}

async function clusterIn(settingsFile: string): Promise<ResolvedCluster> {
  return { ...(await outlineOf(settingsFile)), settingsFile };
}

/** Prints a command's result as JSON, YAML or human-readable text. */
export function printResult(terminal: Terminal, format: Format, document: object, text: () => string): void {
  if (format === 'json')
    terminal.write(`${JSON.stringify(document, undefined, terminal.interactive ? 2 : undefined)}\n`);
  else terminal.write(`${format ? yamlOf(document) : withLayout(layoutOf(terminal), text)}\n`);
}

/** Formats one event of a stream as a JSON line or a YAML document. */
export function eventText(format: NonNullable<Format>, event: object): string {
  return format === 'json' ? JSON.stringify(event) : `---\n${yamlOf(event)}`;
}

/** Formats the JSON data as YAML that is also safe for YAML 1.1 parsers, which read a bare `no` as false. */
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
