/** A folder beside the cluster: what differs, and which side has changed. */

import { createHash } from 'node:crypto';
import { statSync } from 'node:fs';
import { reasonOf } from '../../client/errors.js';
import type { ConfigClient, ConfigDocument, ConfigPage, QuorateClient } from '../../client/index.js';
import { CommandError, CommandExit } from '../exit-codes.js';
import { type DocumentName, documentPrefix } from '../parse.js';
import { possibleOriginals } from '../saved-text.js';
import { whichCluster } from '../session.js';
import { fileToUtf8, isAlsoUtf8, keptAsUtf8 } from '../to-utf8.js';
import { agree, type Base, readBase } from './base.js';
import { Folder } from './folder.js';

export interface Differing {
  readonly name: string;
  readonly file: Uint8Array | undefined;
  readonly document: ConfigDocument | undefined;
  readonly fileChanged: boolean;
  readonly documentChanged: boolean;
}

export interface Comparison {
  readonly folder: Folder;
  /** Up to date for all that does not differ. */
  readonly base: Base;
  /** The folder stands for another cluster or prefix, and goes on doing so. */
  readonly isForeign: boolean;
  readonly differing: readonly Differing[];
  readonly warnings: readonly string[];
}

export interface CompareOptions {
  /** The folder may have come from another cluster or prefix. */
  readonly force?: boolean;
  /** What an editor has added counts as a change. */
  readonly verbatim?: boolean;
  /** Files that are not UTF-8 are converted from this encoding. */
  readonly encoding?: string;
}

export async function compare(
  client: QuorateClient,
  directory: string,
  given: DocumentName | undefined,
  options: CompareOptions = {},
): Promise<Comparison> {
  if (statSync(directory, { throwIfNoEntry: false })?.isDirectory() === false)
    throw new CommandError(`${directory} is no folder`, CommandExit.USAGE);
  const { base, isForeign } = baseOf(directory, await whichCluster(client), given, options);
  const folder = new Folder(directory, base.prefix);
  const { documents, revision } = await documentsBelow(client.config, base.prefix);
  if ((revision ?? base.revision) < base.revision || (await hasForgotten(client.config, base, documents))) {
    if (!options.force)
      throw new CommandError(
        `this cluster never had what ${directory} was pulled from: it is new, restored, or another of that name; pull into another folder, or push with --force`,
        CommandExit.PRECONDITION,
      );
    base.documents.clear();
  }
  base.revision = revision ?? 0;
  const names = new Set([...documents.keys(), ...folder.files.keys(), ...base.documents.keys()]);
  const differing: Differing[] = [];
  const warnings = [...folder.skipped];
  for (const name of [...names].sort()) {
    if (documents.get(name)?.secret) {
      warnings.push(`${name} is left out: it is a secret`);
      agree(base, name, undefined);
      continue;
    }
    if (!folder.canHold(name)) {
      warnings.push(`${name} is left out: it can have no file in ${directory}`);
      continue;
    }
    const [saved, document, agreed] = [folder.read(name), documents.get(name), base.documents.get(name)];
    const file = saved && fileToUtf8(name, saved, options.encoding);
    const hashes: (string | undefined)[] = file
      ? (options.verbatim ? [file] : possibleOriginals(file)).map(sha256)
      : [undefined];
    // A file that is as it was pulled has had no editor: it follows its document to the byte.
    if (hashes[0] === agreed) hashes.length = 1;
    if (hashes.includes(document?.sha256)) agree(base, name, document?.sha256);
    else {
      const fileChanged = !hashes.includes(agreed);
      differing.push({ name, file, document, fileChanged, documentChanged: document?.sha256 !== agreed });
      if (fileChanged && saved && isAlsoUtf8(saved, options.encoding))
        warnings.push(keptAsUtf8(name, options.encoding));
    }
  }
  return { folder, base, isForeign, differing, warnings };
}

export function sha256(value: Uint8Array): string {
  return createHash('sha256').update(value).digest('hex');
}

function baseOf(
  directory: string,
  cluster: Base['cluster'],
  given: DocumentName | undefined,
  { force }: CompareOptions,
): Pick<Comparison, 'base' | 'isForeign'> {
  const known = readBase(directory);
  const prefix = given ? `${given.namespace}/${given.key}` : (known?.prefix ?? '');
  const fresh = { cluster, prefix, revision: 0, documents: new Map() };
  if (!known) return { base: fresh, isForeign: false };
  const isSameCluster = known.cluster.id === cluster.id || known.cluster.id === '' || cluster.id === '';
  const isForeign = !isSameCluster || known.prefix !== prefix;
  if (isForeign && force) return { base: fresh, isForeign };
  if (!isForeign) return { base: { ...known, cluster: known.cluster.id ? known.cluster : cluster }, isForeign };
  const told = (base: Base) => `${base.prefix || 'all namespaces'} of cluster ${base.cluster.name || base.cluster.id}`;
  throw new CommandError(
    `${directory} holds ${told(known)}, not ${told(fresh)}: use another folder, or push with --force`,
    CommandExit.PRECONDITION,
  );
}

async function documentsBelow(config: ConfigClient, prefix: string) {
  const places =
    prefix === ''
      ? (await config.namespaces()).filter(({ documents }) => documents > 0).map(({ name }) => name)
      : [prefix];
  const documents = new Map<string, ConfigDocument>();
  let revision: number | undefined;
  for (const { namespace, key } of places.map(documentPrefix)) {
    let page: ConfigPage | undefined;
    do {
      page = await config.listPage(namespace, { prefix: key, pageToken: page?.nextPageToken });
      for (const document of page.documents) documents.set(document.name, document);
      revision = page.revision;
    } while (page.nextPageToken !== undefined);
  }
  return { documents, revision };
}

/** A document that was deleted has a history. Without one the folder may hold the only copy. */
async function hasForgotten(
  config: ConfigClient,
  base: Base,
  documents: ReadonlyMap<string, unknown>,
): Promise<boolean> {
  try {
    for (const name of base.documents.keys())
      if (!documents.has(name)) await config.history(name, { limit: 1, withoutValues: true });
    return false;
  } catch (error) {
    if (reasonOf(error) === 'CONFIG_NOT_FOUND') return true;
    throw error;
  }
}
