import { isUtf8 } from 'node:buffer';
import { CommandError, CommandExit } from '../../exit-codes.js';
import { counted, escapeControls } from '../../table.js';
import type { Terminal } from '../../terminal.js';
import { apolloDocuments } from './apollo.js';
import type { Exported } from './exported.js';
import { nacosDocuments } from './nacos.js';
import { faultsOf, matches, renamed } from './names.js';
import type { ArchiveOptions } from './options.js';
import { readZip } from './zip.js';

/** The documents of an export as the options want them, by name. @throws CommandError unless all can be published */
export async function readArchive(file: string, options: ArchiveOptions, terminal: Terminal): Promise<Exported[]> {
  const { fromNacos, namespace } = options;
  if (fromNacos !== undefined && namespace === undefined)
    throw usage('an export of Nacos does not name its namespace: give one, such as --namespace prod');
  const files = await readZip(file);
  const found = namespace === undefined ? apolloDocuments(files) : nacosDocuments(files, namespace);
  if (found.length === 0) throw usage(`${file} has no documents`);
  const documents = found.map((each) => asWanted(each, options)).sort((a, b) => (a.name < b.name ? -1 : 1));
  // A slip in a pattern would publish passwords in the open.
  const idle = (options.secret || []).find((pattern) => !documents.some(({ name }) => matches(name, pattern)));
  if (idle !== undefined) throw usage(`--secret ${idle} matches no whole name, such as ${documents[0]?.name}`);
  for (const doubt of doubtsOf(found, documents, options)) terminal.complain(`warning: ${escapeControls(doubt)}`);
  const faults = faultsOf(documents);
  for (const fault of faults) terminal.complain(escapeControls(fault));
  if (faults.length > 0)
    throw usage(`nothing was published: --rename or --skip the ${counted(faults.length, 'document')} named above`);
  return documents;
}

function* doubtsOf(
  found: readonly Exported[],
  wanted: readonly Exported[],
  { rename = [], skip = [] }: ArchiveOptions,
): Generator<string> {
  let names = found.map(({ name }) => name);
  for (const rule of rename) {
    const after = names.map((name) => renamed(name, [rule]));
    if (after.every((name, i) => name === names[i]))
      yield `--rename ${rule.join('=')} changes no name, such as ${names[0]}`;
    names = after;
  }
  for (const pattern of skip)
    if (!names.some((name) => matches(name, pattern)))
      yield `--skip ${pattern} matches no whole name, such as ${names[0]}`;
  for (const { name, value } of wanted) if (value && !isUtf8(value)) yield `${name} is not UTF-8, and is kept as it is`;
}

function asWanted(document: Exported, { rename = [], skip = [], secret = [] }: ArchiveOptions): Exported {
  const name = renamed(document.name, rename);
  const isIn = (patterns: readonly string[]) => patterns.some((pattern) => matches(name, pattern));
  if (isIn(skip)) return { ...document, name, value: undefined, note: '--skip' };
  const { overrides } = document;
  const note = overrides ? `only what it overrides: make ${renamed(overrides, rename)} its layer` : document.note;
  return { ...document, name, note, secret: secret !== false && (document.secret || isIn(secret)) };
}

function usage(sentence: string): CommandError {
  return new CommandError(escapeControls(sentence), CommandExit.USAGE);
}
