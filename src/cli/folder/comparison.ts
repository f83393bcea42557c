/** A folder beside the cluster: what differs, and which side has changed. */

import { createHash } from 'node:crypto';
import { statSync } from 'node:fs';
import type { ConfigClient, ConfigDocument, QuorateClient } from '../../client/index.js';
import { CommandError, CommandExit } from '../exit-codes.js';
import { type DocumentName, documentPrefix } from '../parse.js';
import { possibleOriginals } from '../saved-text.js';
import { whichCluster } from '../session.js';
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
  readonly differing: readonly Differing[];
  readonly warnings: readonly string[];
}

export interface CompareOptions {
  /** The folder may have come from another cluster or prefix. */
  readonly force?: boolean;
  /** What an editor has added counts as a change. */
  readonly verbatim?: boolean;
}

export async function compare(
  client: QuorateClient,
  directory: string,
  given: DocumentName | undefined,
  options: CompareOptions = {},
): Promise<Comparison> {
  if (statSync(directory, { throwIfNoEntry: false })?.isDirectory() === false)
    throw new CommandError(`${directory} is no folder`, CommandExit.USAGE);
  const base = baseOf(directory, await whichCluster(client), given, options);
  const folder = new Folder(directory, base.prefix);
  const documents = await documentsBelow(client.config, base.prefix);
  const names = new Set([...documents.keys(), ...folder.files.keys(), ...base.documents.keys()]);
  const differing: Differing[] = [];
  const warnings = [...folder.skipped];
  for (const name of [...names].sort()) {
    if (!folder.canHold(name)) {
      warnings.push(`${name} is left out: it can have no file in ${directory}`);
      continue;
    }
    const [file, document, agreed] = [folder.read(name), documents.get(name), base.documents.get(name)];
    const hashes: (string | undefined)[] = file
      ? (options.verbatim ? [file] : possibleOriginals(file)).map(sha256)
      : [undefined];
    if (hashes.includes(document?.sha256)) agree(base, name, document?.sha256);
    else
      differing.push({
        name,
        file,
        document,
        fileChanged: !hashes.includes(agreed),
        documentChanged: document?.sha256 !== agreed,
      });
  }
  return { folder, base, differing, warnings };
}

export function sha256(value: Uint8Array): string {
  return createHash('sha256').update(value).digest('hex');
}

function baseOf(
  directory: string,
  cluster: Base['cluster'],
  given: DocumentName | undefined,
  { force }: CompareOptions,
): Base {
  const known = readBase(directory);
  const prefix = given ? `${given.namespace}/${given.key}` : (known?.prefix ?? '');
  const fresh = { cluster, prefix, documents: new Map() };
  if (!known || force) return fresh;
  const isSameCluster = known.cluster.id === cluster.id || known.cluster.id === '' || cluster.id === '';
  if (isSameCluster && known.prefix === prefix)
    return { ...known, cluster: known.cluster.id ? known.cluster : cluster };
  const told = (base: Base) => `${base.prefix || 'all namespaces'} of cluster ${base.cluster.name || base.cluster.id}`;
  throw new CommandError(
    `${directory} holds ${told(known)}, not ${told(fresh)}: use another folder, or push with --force`,
    CommandExit.PRECONDITION,
  );
}

async function documentsBelow(config: ConfigClient, prefix: string): Promise<Map<string, ConfigDocument>> {
  const places =
    prefix === ''
      ? (await config.namespaces()).filter(({ documents }) => documents > 0).map(({ name }) => name)
      : [prefix];
  const found = new Map<string, ConfigDocument>();
  for (const { namespace, key } of places.map(documentPrefix))
    for await (const document of config.list(namespace, { prefix: key })) found.set(document.name, document);
  return found;
}
