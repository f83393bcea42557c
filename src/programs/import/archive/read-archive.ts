import { isUtf8 } from 'node:buffer';
import { matchesGlob } from '../../../base/text/glob.js';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import { fileToUtf8, isAlsoUtf8, keptAsUtf8 } from '../../../terminal/files/to-utf8.js';
import { counted, escapeControls } from '../../../terminal/output/table.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { Listing } from '../listing.js';
import { apolloDocuments, publicNamespaceSetting } from './apollo.js';
import { apolloGaps } from './apollo-gaps.js';
import type { Exported, Gap } from './exported.js';
import { nacosDocuments, nacosGaps } from './nacos.js';
import { escapedName, type Rename, renamed, validationErrors } from './names.js';
import type { ArchiveOptions } from './options.js';
import { readZip } from './zip.js';

/**
 * Reads the documents of an export, applies the options, and sorts by name.
 * @throws CommandError if any is invalid, or the export is incomplete
 */
export async function readArchive(file: string, options: ArchiveOptions, terminal: Terminal): Promise<Exported[]> {
  const { fromNacos, namespace, encoding } = options;
  if (fromNacos !== undefined && namespace === undefined)
    throw usage('a Nacos export does not include its namespace: specify one, such as --namespace prod');
  const files = await readZip(file);
  const found =
    namespace === undefined
      ? apolloDocuments(files, encoding, (name) => isSkipped(name, options))
      : nacosDocuments(files, namespace, encoding);
  if (found.length === 0) throw usage(`${file} contains no documents`);
  const gaps = fromNacos === undefined ? apolloGaps(files, found) : nacosGaps(found);
  const documents = found.map((each) => applyOptions(each, options)).sort((a, b) => (a.name < b.name ? -1 : 1));
  // A typo in a --secret pattern would publish passwords in plain text.
  const unmatched = (options.secret || []).find(
    (pattern) => !found.some(({ name }) => matchesEither(renamed(name, options.rename ?? []), pattern)),
  );
  if (unmatched !== undefined)
    throw usage(
      `--secret ${unmatched} matches no document; it must match an entire name, such as ${documents[0]?.name}`,
    );
  for (const warning of warningsOf(found, gaps, documents, options))
    terminal.writeError(`warning: ${escapeControls(warning)}`);
  const metadata = new Listing();
  for (const path of files.keys()) if (isUnusedMetadata(path, options)) metadata.add(path);
  for (const line of metadata.lines('skipped: metadata, such as the owners and names of apps'))
    terminal.writeError(line);
  const shared = fromNacos === undefined ? publicNamespaceSetting(files) : [];
  if (shared.length > 0)
    terminal.writeError(
      escapeControls(
        `to serve the public namespaces to Apollo clients, set apollo.publicNamespaces: [${shared.join(', ')}]`,
      ),
    );
  const errors = validationErrors(documents);
  for (const error of errors) terminal.writeError(escapeControls(error));
  if (errors.length > 0)
    throw usage(`nothing was published: --rename or --skip the ${counted(errors.length, 'document')} listed above`);
  checkComplete(gaps, options, terminal);
  return documents;
}

function checkComplete(gaps: readonly Gap[], options: ArchiveOptions, terminal: Terminal): void {
  const { rename = [], acceptIncomplete, fromNacos } = options;
  const listing = new Listing();
  for (const { name, missing } of gaps)
    if (name === undefined) listing.add(missing);
    else if (!isSkipped(name, options)) listing.add(`${renamed(name, rename)}: ${missing}`);
  for (const line of listing.lines(`${acceptIncomplete ? 'warning: ' : ''}missing from the export:`))
    terminal.writeError(line);
  if (listing.count === 0 || acceptIncomplete) return;
  const remedy =
    fromNacos === undefined
      ? "export all apps as a super administrator of Apollo 2, and check the portal's log for export errors"
      : 'export again';
  throw new CommandError(
    `nothing was published, because the export is incomplete: ${remedy}. To import it without the parts listed above, add --accept-incomplete`,
    CommandExit.PRECONDITION,
  );
}

function isUnusedMetadata(path: string, { fromNacos }: ArchiveOptions): boolean {
  return fromNacos === undefined ? path.endsWith('.metadata') : path.split('/').at(-1) === '.meta.yml';
}

function* warningsOf(
  found: readonly Exported[],
  gaps: readonly Gap[],
  wanted: readonly Exported[],
  { rename = [], skip = [], fromNacos, encoding }: ArchiveOptions,
): Generator<string> {
  let names = [...found, ...gaps].flatMap(({ name }) => name ?? []);
  for (const rule of rename) {
    const after = names.map((name) => renamed(name, [rule]));
    if (after.every((name, i) => name === names[i]))
      yield `--rename ${rule.join('=')} has no effect on names such as ${names[0]}`;
    names = after;
  }
  for (const pattern of skip)
    if (!names.some((name) => matchesEither(name, pattern)))
      yield `--skip ${pattern} matches no document; it must match an entire name, such as ${names[0]}`;
  for (const { name, value } of wanted)
    if (value && !isUtf8(value)) yield `${name} is not UTF-8 and is imported unchanged; --encoding converts text`;
  for (const { path, value } of fromNacos === undefined ? [] : found)
    if (value && isAlsoUtf8(value, encoding)) yield keptAsUtf8(path, encoding);
}

/** Patterns and renames apply to the original Nacos name. Patterns also match the escaped name shown in the listing. */
function matchesEither(name: string, pattern: string): boolean {
  return matchesGlob(name, pattern) || matchesGlob(escapedName(name), pattern);
}

function isSkipped(name: string, { rename = [], skip = [] }: ArchiveOptions): boolean {
  return skip.some((pattern) => matchesEither(renamed(name, rename), pattern));
}

function applyOptions(document: Exported, options: ArchiveOptions): Exported {
  const { rename = [], secret = [], fromNacos, encoding } = options;
  const original = renamed(document.name, rename);
  const name = fromNacos === undefined ? original : escapedName(original);
  if (isSkipped(document.name, options)) return { ...document, name, value: undefined, note: '--skip' };
  const notes = [name !== original && `escaped from ${original}`, document.note, adviceOn(document, rename)];
  return {
    ...document,
    name,
    value: document.value && fileToUtf8(document.path, document.value, encoding),
    note: notes.filter(Boolean).join('; ') || undefined,
    secret: secret !== false && (document.secret || secret.some((pattern) => matchesEither(original, pattern))),
  };
}

function adviceOn({ associated, value }: Exported, rename: readonly Rename[]): string | undefined {
  if (!associated) return undefined;
  const publicName = renamed(associated.name, rename);
  if (!value) return `its applications read ${publicName}`;
  return associated.byKey
    ? `contains only overrides: for clients other than Apollo's, add ${publicName} as its layer`
    : `replaces ${publicName} entirely, as in Apollo`;
}

function usage(message: string): CommandError {
  return new CommandError(escapeControls(message), CommandExit.USAGE);
}
