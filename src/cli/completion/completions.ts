/** Computes completions for the last word of a command line. An argument's parser identifies the kind of name. */

import type { Command } from 'commander';
import type { Connection } from '../../client/connection/connection.js';
import type { QuorateClient } from '../../client/index.js';
import { callSettings, prepareCall } from '../../terminal/call.js';
import { withConnection } from '../../terminal/connect/member-views.js';
import { readContexts } from '../../terminal/contexts/context-file.js';
import {
  contextName,
  documentFolder,
  documentName,
  documentPrefix,
  instanceName,
  namespaceName,
  rawKey,
  serviceName,
  serviceOrInstance,
  servicesOf,
  shortServiceName,
} from '../../terminal/parse.js';
import type { Terminal } from '../../terminal/terminal.js';
import { KeyClient } from '../commands/kv/key-client.js';
import { subcommand } from '../subcommands.js';

type Finder = (client: QuorateClient, typed: string, connection: Connection) => Promise<string[]>;

/** The timeout for fetching completions. It is short because the user is waiting at the prompt. */
const timeoutMs = 1_500;
const maxDocuments = 10_000;

const finders = new Map<unknown, Finder>([
  [documentName, documents],
  [documentPrefix, documents],
  [documentFolder, async (client, typed) => (await documents(client, typed)).filter((name) => name.endsWith('/'))],
  [rawKey, (_client, typed, connection) => rawKeys(connection, typed)],
  [namespaceName, registered(1)],
  [serviceName, registered(2)],
  [shortServiceName, registered(2)],
  [servicesOf, registered(2)],
  [serviceOrInstance, registered(2, 3)],
  [instanceName, registered(3)],
]);

export async function completionsFor(root: Command, words: readonly string[], terminal: Terminal): Promise<string[]> {
  const typed = words.at(-1) ?? '';
  const all = await candidates(root, words.slice(0, -1), typed, terminal);
  // Never pass the shell a name that it would expand, whatever the server returns.
  return [...new Set(all)].filter((completion) => completion.startsWith(typed) && /^[\w./-]+$/.test(completion));
}

async function candidates(
  root: Command,
  before: string[],
  typed: string,
  terminal: Terminal,
): Promise<readonly string[]> {
  const flag = before.at(-1)?.match(/^--?[a-z][\w-]*$/)?.[0];
  const { command, operands } = parsed(root, flag ? before.slice(0, -1) : before);
  const option =
    flag && command.options.find(({ long, short, required }) => required && (flag === long || flag === short));
  const parameter = option || command.registeredArguments[operands.length];
  if (!parameter) return command.commands.map((each) => each.name());
  if (parameter.parseArg === contextName) return Object.keys(readContexts(terminal).contexts);
  const find = finders.get(parameter.parseArg);
  if (!find) return parameter.argChoices ?? [];
  await prepareCall(command, terminal, 'never ask');
  const settings = { ...callSettings(command, terminal), timeoutMs };
  return withConnection(settings, (client, connection) => find(client, typed, connection));
}

/** Parses the words and sets the options of each command on the path, without running any action. */
function parsed(command: Command, words: string[]): { command: Command; operands: string[] } {
  const { operands, unknown } = command.parseOptions(words);
  const next = subcommand(command, operands[0]);
  return next ? parsed(next, [...operands.slice(1), ...unknown]) : { command, operands };
}

/** Completes document names up to the next slash, like file names. */
async function documents({ config }: QuorateClient, typed: string): Promise<string[]> {
  if (!typed.includes('/')) return (await config.namespaces()).map(({ name }) => `${name}/`);
  const { namespace, key } = documentPrefix(typed);
  const names: string[] = [];
  for await (const { name } of config.list(namespace, { prefix: key, keysOnly: true })) {
    names.push(name.slice(0, name.indexOf('/', typed.length) + 1) || name);
    if (names.length === maxDocuments) break;
  }
  return names;
}

/** Completes raw keys up to the next slash. The member skips over the keys of each folder. */
async function rawKeys(connection: Connection, typed: string): Promise<string[]> {
  const request = { prefix: Buffer.from(typed), separator: Buffer.from('/'), keysOnly: true };
  const { keys, folders } = await new KeyClient(connection).page(request);
  return [...keys.map(({ key }) => key), ...folders].map(String);
}

/** Completes names that have between `min` and `max` of the parts namespace/service/id. */
function registered(min: number, max = min): Finder {
  return async (client, typed) => {
    const known = typed.split('/').slice(0, -1);
    if (known.length >= max) return [];
    const end = known.length + 1 < min ? '/' : '';
    return (await partsAfter(client, known)).map((part) => [...known, part].join('/') + end);
  };
}

async function partsAfter({ config, registry }: QuorateClient, [namespace, service]: string[]): Promise<string[]> {
  if (namespace === undefined) return (await config.namespaces()).map(({ name }) => name);
  if (service === undefined) return (await registry.listServices(namespace)).map(({ name }) => name);
  return (await registry.listInstances(namespace, service)).map(({ id }) => id);
}
