/** Compares a directory with the cluster to find what differs and which side has changed. */

import { createHash } from 'node:crypto';
import { statSync } from 'node:fs';
import { limits } from '../../base/limits.js';
import { ConfigDocument } from '../../client/config/document.js';
import type { Connection } from '../../client/connection/connection.js';
import { reasonOf } from '../../client/errors.js';
import type { ConfigClient, ConfigPage } from '../../client/index.js';
import { readSources } from '../document-sources.js';
import { CommandError, CommandExit } from '../exit-codes.js';
import { possibleOriginals } from '../files/saved-text.js';
import { type DocumentName, documentPrefix } from '../parse.js';
import type { Session } from '../session.js';
import { clusterIdentity } from '../session.js';
import { type Base, markSynced, readBase } from './base.js';
import { Folder } from './folder.js';

export interface Differing {
  readonly name: string;
  readonly file: Uint8Array | undefined;
  readonly document: ConfigDocument | undefined;
  readonly fileChanged: boolean;
  readonly documentChanged: boolean;
}

export interface FolderComparison {
  readonly folder: Folder;
  /** The state at the last sync, already updated for documents that are now equal in the directory and the cluster. */
  readonly base: Base;
  /** True if the directory was pulled from another cluster or prefix. Its recorded base is then left unchanged. */
  readonly isForeign: boolean;
  readonly differing: readonly Differing[];
  /** The files that were not compared, because their documents are secrets. */
  readonly secretFiles: readonly string[];
  readonly warnings: readonly string[];
}

export interface CompareOptions {
  /** Allows a directory that was pulled from another cluster or prefix. */
  readonly force?: boolean;
  /** Treats editor artifacts, such as a byte order mark or CRLF, as changes. */
  readonly verbatim?: boolean;
  /** Files that are not UTF-8 are converted from this encoding. */
  readonly encoding?: string;
  /** Compares the own values of layered documents instead of their merged values. */
  readonly overrides?: boolean;
}

export async function compare(
  { client, connection }: Pick<Session, 'client' | 'connection'>,
  directory: string,
  given: DocumentName | undefined,
  options: CompareOptions = {},
): Promise<FolderComparison> {
  if (statSync(directory, { throwIfNoEntry: false })?.isDirectory() === false)
    throw new CommandError(`${directory} is not a directory`, CommandExit.USAGE);
  const { timeline, ...cluster } = await clusterIdentity(client);
  const { base, isForeign } = baseOf(directory, cluster, given, options);
  const folder = new Folder(directory, base.prefix);
  const { documents, revision } = await documentsUnder(client.config, base.prefix);
  if (base.overrides) await useOwnValues(connection, documents);
  const isOtherEra = timeline !== '' && timeline !== (base.timeline ?? timeline);
  if (
    isOtherEra ||
    (revision ?? base.revision) < base.revision ||
    (await hasLostHistory(client.config, base, documents))
  ) {
    if (!options.force)
      throw new CommandError(
        `this cluster does not have the history that ${directory} was pulled from: it is new, restored, or another cluster with the same name; pull into another directory, or push with --force`,
        CommandExit.PRECONDITION,
      );
    base.documents.clear();
  }
  base.revision = revision ?? 0;
  base.timeline = timeline || base.timeline;
  const names = new Set([...documents.keys(), ...folder.files.keys(), ...base.documents.keys()]);
  const differing: Differing[] = [];
  const warnings = [...folder.skipped];
  const converter = options.encoding ? await import('../files/to-utf8.js') : undefined;
  for (const name of [...names].sort()) {
    if (documents.get(name)?.secret) {
      warnings.push(`skipped ${name}: it is a secret`);
      markSynced(base, name, undefined);
      continue;
    }
    if (!folder.canHold(name)) {
      warnings.push(`skipped ${name}: it cannot be stored as a file in ${directory}`);
      continue;
    }
    const [saved, document, baseHash] = [folder.read(name), documents.get(name), base.documents.get(name)];
    const file = saved && converter ? converter.fileToUtf8(name, saved, options.encoding) : saved;
    const hashes: (string | undefined)[] = file ? digestsOfFile(file, options.verbatim) : [undefined];
    // A file that is unchanged since the pull has no editor artifacts, so compare it byte for byte.
    if (hashes[0] === baseHash) hashes.length = 1;
    if (hashes.includes(document?.sha256)) markSynced(base, name, document?.sha256);
    else {
      const fileChanged = !hashes.includes(baseHash);
      differing.push({ name, file, document, fileChanged, documentChanged: document?.sha256 !== baseHash });
      if (fileChanged && saved && converter?.isAlsoUtf8(saved, options.encoding))
        warnings.push(converter.keptAsUtf8(name, options.encoding));
    }
  }
  const secretFiles = [...folder.files.keys()].filter((name) => documents.get(name)?.secret);
  return { folder, base, isForeign, differing, secretFiles, warnings };
}

/** Returns the hash of every value that a file stands for, starting with its exact bytes. */
export function digestsOfFile(file: Uint8Array, verbatim = false): string[] {
  return (verbatim ? [file] : possibleOriginals(file)).map(sha256);
}

export function sha256(value: Uint8Array): string {
  return createHash('sha256').update(value).digest('hex');
}

function baseOf(
  directory: string,
  cluster: Base['cluster'],
  given: DocumentName | undefined,
  { force, overrides }: CompareOptions,
): Pick<FolderComparison, 'base' | 'isForeign'> {
  const known = readBase(directory);
  const prefix = given ? `${given.namespace}/${given.key}` : (known?.prefix ?? '');
  if (overrides && known && !known.overrides)
    throw new CommandError(
      `${directory} was pulled with the merged values of layered documents: pull into another directory with --overrides`,
      CommandExit.PRECONDITION,
    );
  const fresh = { cluster, prefix, overrides: overrides ?? known?.overrides, revision: 0, documents: new Map() };
  if (!known) return { base: fresh, isForeign: false };
  const isSameCluster = known.cluster.id === cluster.id || known.cluster.id === '' || cluster.id === '';
  const isForeign = !isSameCluster || known.prefix !== prefix;
  if (isForeign && force) return { base: fresh, isForeign };
  if (!isForeign) return { base: { ...known, cluster: known.cluster.id ? known.cluster : cluster }, isForeign };
  const describe = (base: Base) =>
    `${base.prefix || 'all namespaces'} of cluster ${base.cluster.name || base.cluster.id}`;
  throw new CommandError(
    `${directory} contains ${describe(known)}, not ${describe(fresh)}: use another directory, or push with --force`,
    CommandExit.PRECONDITION,
  );
}

/** Replaces the value of each layered document with its own values. */
async function useOwnValues(connection: Connection, documents: Map<string, ConfigDocument>): Promise<void> {
  const layered = [...documents.values()].filter(({ layers }) => layers);
  for (const [document, { own }] of await readSources(connection, layered)) {
    const value = Buffer.from(own);
    const layers = document.layers?.slice();
    documents.set(document.name, new ConfigDocument({ ...document, layers, value, sha256: sha256(value) }));
  }
}

async function documentsUnder(config: ConfigClient, prefix: string) {
  const prefixes =
    prefix === ''
      ? (await config.namespaces()).filter(({ documents }) => documents > 0).map(({ name }) => name)
      : [prefix];
  const documents = new Map<string, ConfigDocument>();
  let revision: number | undefined;
  for (const { namespace, key } of prefixes.map(documentPrefix)) {
    let page: ConfigPage | undefined;
    do {
      page = await config.listPage(namespace, {
        prefix: key,
        pageSize: limits.pageItems,
        pageToken: page?.nextPageToken,
      });
      for (const document of page.documents) documents.set(document.name, document);
      revision = page.revision;
    } while (page.nextPageToken !== undefined);
  }
  return { documents, revision };
}

/**
 * Returns true if a previously synced document has no history in the cluster. A deleted document would still have one,
 * so the directory may hold the only copy.
 */
async function hasLostHistory(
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
