/** Assembles the documents under a prefix into one value for the schema, and maps schema issues back to documents. */

import { errorMessage } from '../../base/thrown.js';
import { type ConfigDocument, checkHasValue } from '../config/document.js';
import { parseExactJson } from '../config/exact-json.js';
import { causeOf, causeOfMissing } from './issue-cause.js';
import { secretIsInvalid } from './secret-references.js';
import { issuePath, type SchemaIssue } from './standard-schema.js';

/** The documents that a binding covers: one key, or a prefix that is empty or ends with a slash. */
export type BindingScope = { readonly namespace: string } & ({ readonly key: string } | { readonly prefix: string });

/** Documents by their full key. */
export type Documents = ReadonlyMap<string, ConfigDocument>;

/** Parses a document into a value. If it throws, the document is invalid. */
export type ParseDocument = (document: ConfigDocument) => unknown;

/** One validation problem in the configuration. */
export interface ConfigIssue {
  /** The message from the schema or the parser. */
  readonly message: string;
  /** The invalid document (`namespace/key`). Undefined if the issue concerns the whole value or a missing document. */
  readonly document: string | undefined;
  /** The path to the invalid property, relative to the document or, without one, to the whole value. */
  readonly path: readonly string[];
}

/** Parses documents with a JSON content type as JSON, and returns all others as text. */
export function parseByContentType(document: ConfigDocument): unknown {
  const [type = ''] = document.contentType.split(';');
  return /^application\/(?:.+\+)?json$/i.test(type.trim()) ? parseExactJson(document.text()) : document.text();
}

/** A level of the key hierarchy. */
type Folder = Map<string, Folder | Leaf>;

class Leaf {
  constructor(readonly value: unknown) {}
}

/**
 * Builds a binding's raw value. For one key, this is the document's value, or undefined if it does not exist. For a
 * prefix, slashes in keys become nested objects: `db/url` becomes `{ db: { url } }`.
 */
export function readTree(
  scope: BindingScope,
  documents: Documents,
  parse: ParseDocument,
): { readonly value: unknown; readonly issues: readonly ConfigIssue[] } {
  const issues: ConfigIssue[] = [];
  const reject = (document: ConfigDocument, message: string) =>
    issues.push({ document: document.name, path: [], message });
  const read = (document: ConfigDocument): unknown => {
    try {
      checkHasValue(document);
      return parse(document);
    } catch (error) {
      reject(document, document.secret && !document.withheld ? secretIsInvalid : errorMessage(error));
      return undefined;
    }
  };
  if ('key' in scope) {
    const document = documents.get(scope.key);
    return { value: document && read(document), issues };
  }
  const root: Folder = new Map();
  for (const [key, document] of [...documents].sort(([a], [b]) => (a < b ? -1 : 1))) {
    const names = key.slice(scope.prefix.length).split('/');
    const last = names.pop() ?? '';
    const folder = folderAt(root, names);
    if (!folder || folder.has(last)) reject(document, 'a parent path of this key is itself a document');
    else folder.set(last, new Leaf(read(document)));
  }
  return { value: plain(root), issues };
}

/**
 * Returns the folder at a path, creating it if necessary. Returns undefined if a document occupies part of the path.
 */
function folderAt(root: Folder, names: readonly string[]): Folder | undefined {
  let folder = root;
  for (const name of names) {
    const next = folder.get(name) ?? new Map<string, Folder | Leaf>();
    if (next instanceof Leaf) return undefined;
    folder.set(name, next);
    folder = next;
  }
  return folder;
}

/** Uses Object.fromEntries so that keys such as `__proto__` and `constructor` become own properties. */
function plain(folder: Folder): Record<string, unknown> {
  return Object.fromEntries(
    [...folder].map(([name, entry]) => [name, entry instanceof Leaf ? entry.value : plain(entry)]),
  );
}

/**
 * Maps a schema issue to the document that caused it.
 * @param tree The value that the schema rejected.
 */
export function configIssue(scope: BindingScope, documents: Documents, issue: SchemaIssue, tree: unknown): ConfigIssue {
  const path = issuePath(issue);
  const about = (document: ConfigDocument | undefined, within: readonly string[]): ConfigIssue => {
    if (document?.secret) return { message: secretIsInvalid, document: document.name, path: [] };
    const cause = document && causeOf(issue.message, valueAt(tree, path), document);
    return { message: cause ? `${issue.message} (${cause})` : issue.message, document: document?.name, path: within };
  };
  if ('key' in scope) {
    const document = documents.get(scope.key);
    return document ? about(document, path) : { message: 'the document does not exist', document: undefined, path };
  }
  for (let length = path.length; length > 0; length--) {
    const document = documents.get(scope.prefix + path.slice(0, length).join('/'));
    if (document) return about(document, path.slice(length));
  }
  const name = scopeName(scope) + path.join('/');
  if (documents.size === 0 && path.length === 0)
    return { message: `${issue.message} (no document exists under ${name})`, document: undefined, path };
  if (valueAt(tree, path) !== undefined) return about(undefined, path);
  const cause = causeOfMissing(scope.prefix + path.join('/'), documents);
  const missing = `the document ${name} does not exist${cause ? `; ${cause}` : ''}`;
  return { message: `${issue.message} (${missing})`, document: undefined, path };
}

export function valueAt(tree: unknown, path: readonly string[]): unknown {
  return path.reduce((value, key) => Object.getOwnPropertyDescriptor(value ?? {}, key)?.value, tree);
}

/** Formats an issue for an error message. */
export function issueText(scope: BindingScope, { message, document, path }: ConfigIssue): string {
  const where = document ?? scopeName(scope);
  return path.length === 0 ? `${where}: ${message}` : `${where} at ${path.join('.')}: ${message}`;
}

export function scopeName(scope: BindingScope): string {
  return `${scope.namespace}/${'key' in scope ? scope.key : scope.prefix}`;
}
