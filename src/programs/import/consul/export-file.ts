/** `quorate import --from-consul-export`: imports the output of `consul kv export`. */
import * as z from 'zod';
import { asBuffer } from '../../../base/bytes.js';
import { errorMessage } from '../../../base/thrown.js';
import type { CallSettings } from '../../../terminal/call.js';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import { toUtf8 } from '../../../terminal/files/to-utf8.js';
import { counted } from '../../../terminal/output/table.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { quoteKey } from '../key-range.js';
import { Listing } from '../listing.js';
import { ConsulServer } from './consul-server.js';
import { SourceComparison } from './findings.js';
import { flags, orElse, parseWithSchema, text } from './json.js';
import { type Item, type Items, KeyCopy } from './keys.js';
import { report } from './report.js';

export interface ExportOptions {
  /** A file path, or `-` for standard input. */
  readonly file: string;
  readonly encoding: string | undefined;
  readonly prefix: string;
  readonly keepExtra: boolean;
  /** Overwrites keys that have a different value in the cluster. */
  readonly force: boolean;
}

/**
 * Go matches JSON field names case-insensitively, so `consul kv import` also accepts the `GET /v1/kv/?recurse` format.
 */
function lowerCased(entry: unknown): unknown {
  if (typeof entry !== 'object' || entry === null) return entry;
  return Object.fromEntries(Object.entries(entry).map(([name, value]) => [name.toLowerCase(), value]));
}

const isDefault = (name: string) => name === '' || name === 'default';
const defaultOnly = text.refine(isDefault, 'only the default namespace and partition can be imported');
const entrySchema = z.object({
  key: z.string('expected the name of a key').min(1, 'expected the name of a key'),
  flags: orElse(flags, '0'),
  value: z
    .string('expected base64')
    .nullable()
    .transform((value) => value?.replace(/[\r\n]/g, '') ?? '')
    .refine((value) => Buffer.from(value, 'base64').toString('base64') === value, 'expected base64'),
  namespace: defaultOnly,
  partition: defaultOnly,
});
const exportSchema = z.array(z.preprocess(lowerCased, entrySchema), 'expected a JSON array');

/** Imports the keys of an export file. Deletes nothing, because the file does not say which prefix was exported. */
export async function importConsulExport(
  options: ExportOptions,
  settings: CallSettings,
  terminal: Terminal,
): Promise<void> {
  const items = await readExport(options, terminal);
  const source = { items, isComplete: items.size > 0 };
  const prefix = options.prefix || commonFolder([...items.keys()].filter((key) => !key.startsWith('/')));
  const cluster = new ConsulServer('the cluster', settings, settings.timeoutMs);
  const keys = new KeyCopy(cluster, prefix, new Map());
  const comparison = new SourceComparison(options.keepExtra);
  try {
    if (!options.force) rejectConflicts(await keys.conflictsWith(items), terminal);
    await keys.sync(source);
    await keys.compare(source, comparison);
  } finally {
    cluster.close();
  }
  if (items.size === 0)
    comparison.incomplete.add(
      'there are no keys to import; check the prefix, and the token that was used for the export',
    );
  const scope = prefix === '' ? '' : ` under ${JSON.stringify(prefix)}`;
  const summary = {
    fields: { copied: { keys: keys.copied }, prefix },
    overwritten: keys.overwritten,
    equal: `the file and the cluster have the same ${counted(items.size, 'key')}${scope}; Consul itself was not compared`,
    advice: '--keep-extra accepts keys that only the cluster has',
  };
  report(comparison, summary, settings.format, terminal);
}

function rejectConflicts(keys: readonly string[], terminal: Terminal): void {
  if (keys.length === 0) return;
  const listing = new Listing();
  for (const key of keys) listing.add(quoteKey(Buffer.from(key)));
  for (const line of listing.lines('the cluster has different values for:')) terminal.writeError(line);
  throw new CommandError(
    `nothing was written: ${counted(keys.length, 'key')} would be overwritten; add --force, or remove those entries`,
    CommandExit.PRECONDITION,
  );
}

async function readExport({ file, encoding, prefix }: ExportOptions, terminal: Terminal): Promise<Items> {
  const name = file === '-' ? 'standard input' : file;
  const invalid = (reason: string) =>
    new CommandError(`${name} cannot be read as the output of "consul kv export": ${reason}`, CommandExit.USAGE);
  let json: string;
  try {
    const bytes = file === '-' ? await terminal.readInput() : terminal.readFile(file);
    json = asBuffer(toUtf8(name, bytes, encoding)).toString();
  } catch (error) {
    throw error instanceof CommandError ? error : invalid(errorMessage(error));
  }
  const items = new Map<string, Item>();
  // As with `consul kv import`, the last entry for a key wins.
  for (const { key: Key, flags: Flags, value: Value } of parseWithSchema(json, exportSchema, invalid))
    if (Key.startsWith(prefix)) items.set(Key, { Key, Flags, Value, Session: '', ModifyIndex: 0 });
  return items;
}

/** The longest prefix of all keys that is empty or ends with a slash. */
function commonFolder(keys: readonly string[]): string {
  const [first = ''] = keys;
  let length = first.length;
  for (const key of keys) {
    let shared = 0;
    while (shared < length && key[shared] === first[shared]) shared++;
    length = shared;
  }
  // End the prefix before an empty or dot segment, because the server would normalize such a path.
  return /^(?:(?!\.{1,2}\/)[^/]+\/)*/.exec(first.slice(0, length))?.[0] ?? '';
}
