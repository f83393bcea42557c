/** Compares the documents of a directory with those of the cluster. */
import { contentTypeFor, contentTypeOfExtension } from '../../../base/documents/content-type.js';
import { type DocumentProperty, differencesBetween } from '../../../base/documents/document-differences.js';
import type { MergeRules } from '../../../base/documents/merge-rules.js';
import { decodeTextFile } from '../../../base/system/text-file.js';
import type { ConfigDocument } from '../../../client/index.js';
import { checkConfigValue, checkLabel } from '../../../core/model/validate.js';
import { CommandError } from '../../../terminal/exit-codes.js';
import { withoutEditorArtifacts } from '../../../terminal/files/saved-text.js';
import { digestsOfFile, sha256 } from '../../../terminal/folder/comparison.js';
import type { DeclaredDocument, Directory } from '../directory.js';
import { documentSection } from '../manifest-schema.js';
import { layersOf, type StoredDocuments } from './stored.js';

export interface DesiredDocument {
  /** The value, or the own values if there are layers. Undefined for a secret that the plan skips. */
  readonly value: Uint8Array | undefined;
  readonly contentType: string;
  readonly secret: boolean;
  readonly layers: readonly string[];
  /** Set if there are layers. */
  readonly merge: MergeRules | undefined;
  readonly verbatim: boolean;
}

export interface DocumentChange {
  readonly name: string;
  readonly current: ConfigDocument | undefined;
  /** Undefined for a deletion. */
  readonly desired: DesiredDocument | undefined;
  readonly differences: readonly DocumentProperty[];
}

/** Returns what a directory asks for, with the file's bytes as they were saved. */
export function desiredDocument(
  directory: Directory,
  name: string,
  { spec, file }: DeclaredDocument,
  { current, usualMerge }: { current: ConfigDocument | undefined; usualMerge: MergeRules | undefined },
): DesiredDocument {
  const { layers = [], verbatim = false } = spec;
  for (const layer of layers) documentSection.checkName(layer);
  if (new Set(layers).size < layers.length) throw new CommandError('a layer is listed twice');
  if (current?.secret && !spec.secret)
    throw new CommandError('it is a secret in the cluster: remove its file, and declare it with the option "secret"');
  const secret = spec.secret && directory.secret(spec.secret, verbatim);
  const value = secret?.isKnown ? secret.bytes() : file?.bytes;
  if (value) checkConfigValue(value);
  if (file && !verbatim) checkMerged(file.bytes);
  const contentType = spec.contentType ?? impliedType(name, current);
  checkLabel(contentType, 'contentType');
  const isLayered = layers.length > 0;
  return {
    value,
    // The cluster does not remove the type of a layered document.
    contentType: contentType || (isLayered ? (current?.contentType ?? '') : ''),
    secret: secret !== undefined,
    layers,
    merge: isLayered ? (spec.merge ?? usualMerge ?? 'patch') : undefined,
    verbatim: verbatim || secret !== undefined,
  };
}

/** Only a new `.env.production` gets the env type: a stored one would change its merged value with it. */
function impliedType(name: string, current: ConfigDocument | undefined): string {
  const type = contentTypeFor(name);
  return !current || current.contentType === type ? type : contentTypeOfExtension(name);
}

function checkMerged(bytes: Uint8Array): void {
  const line = mergeConflictLine(bytes);
  if (line)
    throw new CommandError(`it has an unresolved merge conflict at line ${line}; to publish it anyway, set "verbatim"`);
}

/** Returns the line at which Git's conflict markers start, or 0 if the file has none. */
export function mergeConflictLine(bytes: Uint8Array): number {
  const { text } = decodeTextFile(bytes);
  const start = text.search(/^<{7} /m);
  return start >= 0 && /^>{7} /m.test(text.slice(start)) ? text.slice(0, start).split('\n').length : 0;
}

/** Returns the properties in which a stored version differs from the directory. */
export async function differencesOf(
  stored: StoredDocuments,
  version: ConfigDocument,
  desired: DesiredDocument,
): Promise<DocumentProperty[]> {
  const { value, layers, merge, verbatim } = desired;
  const source = version.layers && (await stored.source(version));
  const digest = value && (source ? sha256(Buffer.from(source.own)) : await digestOf(stored, version));
  // The cluster stores own values as text, without a byte order mark.
  const file = value && layers.length > 0 && verbatim ? Buffer.from(decodeTextFile(value).text) : value;
  const digests = file ? digestsOfFile(file, verbatim) : [];
  const wanted = digests.find((each) => each === digest) ?? digests[0];
  // The value of a layered document follows from its layers, so only its own values are compared.
  const side = (own = '', all: readonly string[], rules: MergeRules | undefined) =>
    all.length > 0 ? { digest: undefined, source: { own, layers: all, merge: rules } } : { digest: own || undefined };
  return differencesBetween(
    { ...version, ...side(digest, layersOf(version), source?.merge) },
    { ...desired, ...side(wanted, layers, merge) },
  ).differences;
}

/** The hash that the cluster reports for a secret is keyed. */
async function digestOf(stored: StoredDocuments, version: ConfigDocument): Promise<string> {
  return version.secret ? sha256(await stored.value(version)) : version.sha256;
}

/** Returns what the file of a stored document holds: its own values if it has layers, and otherwise its value. */
export async function ownContent(stored: StoredDocuments, version: ConfigDocument): Promise<Uint8Array> {
  return version.layers ? Buffer.from((await stored.source(version)).own) : stored.value(version);
}

/** Returns undefined if the document needs no change. Otherwise, the value no longer has editor artifacts. */
export async function changeOf(
  stored: StoredDocuments,
  name: string,
  current: ConfigDocument | undefined,
  desired: DesiredDocument,
): Promise<DocumentChange | undefined> {
  const differences = current ? await differencesOf(stored, current, desired) : [];
  if (current && differences.length === 0) return undefined;
  if (desired.verbatim || !desired.value) return { name, current, desired, differences };
  const value = withoutEditorArtifacts(desired.value, current && (await ownContent(stored, current)));
  return { name, current, desired: { ...desired, value }, differences };
}
