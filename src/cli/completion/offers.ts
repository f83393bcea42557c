/** Computes completions for the last word of a command line. An argument's parser identifies the kind of name. */
import type { Command } from 'commander';
import type { QuorateClient } from '../../client/index.js';
import { callSettings, prepareCall } from '../call.js';
import { withConnection } from '../member-views.js';
import {
  documentFolder,
  documentName,
  documentPrefix,
  instanceName,
  namespaceName,
  serviceName,
  serviceOrInstance,
  servicesOf,
  shortServiceName,
} from '../parse.js';
import { subcommand } from '../subcommands.js';
import type { Terminal } from '../terminal.js';

type Finder = (client: QuorateClient, begun: string) => Promise<string[]>;

/** Short, because the user is waiting at the prompt. */
const timeoutMs = 1_500;
const mostDocuments = 10_000;

const finders = new Map<unknown, Finder>([
  [documentName, documents],
  [documentPrefix, documents],
  [documentFolder, async (client, begun) => (await documents(client, begun)).filter((name) => name.endsWith('/'))],
  [namespaceName, registered(1)],
  [serviceName, registered(2)],
  [shortServiceName, registered(2)],
  [servicesOf, registered(2)],
  [serviceOrInstance, registered(2, 3)],
  [instanceName, registered(3)],
]);

export async function offersFor(root: Command, words: readonly string[], terminal: Terminal): Promise<string[]> {
  const begun = words.at(-1) ?? '';
  const all = await candidates(root, words.slice(0, -1), begun, terminal);
  // Never pass the shell a name that it would expand, whatever the server returns.
  return [...new Set(all)].filter((offer) => offer.startsWith(begun) && /^[\w./-]+$/.test(offer));
}

async function candidates(
  root: Command,
  before: string[],
  begun: string,
  terminal: Terminal,
): Promise<readonly string[]> {
  const flag = before.at(-1)?.match(/^--?[a-z][\w-]*$/)?.[0];
  const { command, operands } = parsed(root, flag ? before.slice(0, -1) : before);
  const option =
    flag && command.options.find(({ long, short, required }) => required && (flag === long || flag === short));
  const place = option || command.registeredArguments[operands.length];
  if (!place) return command.commands.map((each) => each.name());
  const find = finders.get(place.parseArg);
  if (!find) return place.argChoices ?? [];
  await prepareCall(command, terminal, 'never ask');
  const settings = { ...callSettings(command, terminal), timeoutMs };
  return withConnection(settings, (client) => find(client, begun));
}

/** Parses the words and sets the options of each command on the path, without running any action. */
function parsed(command: Command, words: string[]): { command: Command; operands: string[] } {
  const { operands, unknown } = command.parseOptions(words);
  const next = subcommand(command, operands[0]);
  return next ? parsed(next, [...operands.slice(1), ...unknown]) : { command, operands };
}

/** Completes document names up to the next slash, like file names. */
async function documents({ config }: QuorateClient, begun: string): Promise<string[]> {
  if (!begun.includes('/')) return (await config.namespaces()).map(({ name }) => `${name}/`);
  const { namespace, key } = documentPrefix(begun);
  const names: string[] = [];
  for await (const { name } of config.list(namespace, { prefix: key, keysOnly: true, pageSize: 1_000 })) {
    names.push(name.slice(0, name.indexOf('/', begun.length) + 1) || name);
    if (names.length === mostDocuments) break;
  }
  return names;
}

/** Completes names that have between `min` and `max` of the parts namespace/service/id. */
function registered(least: number, most = least): Finder {
  return async (client, begun) => {
    const known = begun.split('/').slice(0, -1);
    if (known.length >= most) return [];
    const end = known.length + 1 < least ? '/' : '';
    return (await partsAfter(client, known)).map((part) => [...known, part].join('/') + end);
  };
}

async function partsAfter({ config, registry }: QuorateClient, [namespace, service]: string[]): Promise<string[]> {
  if (namespace === undefined) return (await config.namespaces()).map(({ name }) => name);
  if (service === undefined) return (await registry.listServices(namespace)).map(({ name }) => name);
  return (await registry.listInstances(namespace, service)).map(({ id }) => id);
}
