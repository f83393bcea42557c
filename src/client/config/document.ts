/** The client's representation of config documents. */

import { QuorateError } from '../../base/errors.js';
import { decodeTextFile } from '../../base/system/text-file.js';
import { bomEncoding } from '../../base/text/byte-order-mark.js';
import type { Document } from '../../wire/proto/gen/quorate.js';
import { parseExactJson } from './exact-json.js';

/**
 * A document name, either `{ namespace, key }` or a string that is split at the first slash. For example, `prod/db/url`
 * is the key `db/url` in the namespace `prod`.
 */
export type DocumentName = string | { readonly namespace: string; readonly key: string };

export interface DocumentRef {
  readonly namespace: string;
  readonly key: string;
}

/** The required constructor fields. Applications may construct documents, so fields added later must be optional. */
type RequiredFields =
  | 'namespace'
  | 'key'
  | 'value'
  | 'version'
  | 'contentType'
  | 'sha256'
  | 'author'
  | 'comment'
  | 'publishedAtMs'
  | 'revision'
  | 'deleted';

/** A document version that another document uses as a layer. */
export interface Layer extends DocumentRef {
  readonly version: number;
}

const emptyValue = Buffer.alloc(0);

/** One version of a config document. */
export class ConfigDocument {
  readonly namespace: string;
  readonly key: string;
  /** The exact bytes that were published. Empty if the read omitted values. */
  readonly value: Uint8Array;
  /** Increases with every publish and deletion of this document. Version numbers are never reused. */
  readonly version: number;
  /** The media type, such as application/json. May be empty. */
  readonly contentType: string;
  /** The SHA-256 of the value, in lowercase hex. */
  readonly sha256: string;
  /**
   * True if the value is stored encrypted. `sha256` is then a keyed hash and is returned only together with the value.
   */
  declare readonly secret?: true;
  /**
   * True if a secret's value was omitted, because the caller lacks the `config secrets` permission or the read omitted
   * values.
   */
  declare readonly withheld?: true;
  /** The name of the caller's token, if its user may read the withheld value and only the token may not. */
  declare readonly limitingToken?: string;
  /** True if this version's value was erased with `redact`. */
  declare readonly forgotten?: true;
  /** The author that the writer stated. Use `user` to learn who really wrote this version. */
  readonly author: string;
  /** The authenticated user who wrote or proposed this version. Absent if the writer was anonymous. */
  declare readonly user?: string;
  /** The Git commit that the writer stated. It ends in `-dirty` if the content had uncommitted changes. */
  declare readonly commit?: string;
  /** The version that this one restores. Absent unless this version is a rollback. */
  declare readonly rollbackTo?: number;
  /** True if the document had no earlier version. Its number can be above 1. Only `history` sets this. */
  declare readonly first?: true;
  /** The comment that this version was published with. */
  readonly comment: string;
  /** The layers that the value was merged from, lowest precedence first. Absent if the document has no layers. */
  declare readonly layers?: readonly Layer[];
  /** When the version was published, in Unix milliseconds. */
  readonly publishedAtMs: number;
  /** The store revision at which this version was published. */
  readonly revision: number;
  /** True if this version records a deletion. */
  readonly deleted: boolean;
  /**
   * A revision for ordering updates. It never decreases for a given reader, whereas `version` and `revision` decrease
   * when a release is rolled back.
   */
  readonly since: number;
  /** The ID of the open or rolled-back release that this version belongs to. 0 if the version is or was stable. */
  readonly release: number;

  constructor(document: Pick<Document, RequiredFields> & Partial<Document>) {
    this.namespace = document.namespace;
    this.key = document.key;
    this.value = document.value.length === 0 ? emptyValue : document.value;
    this.version = document.version;
    this.contentType = document.contentType;
    this.sha256 = document.sha256;
    if (document.secret) this.secret = true;
    if (document.withheld) this.withheld = true;
    if (document.limitingToken) this.limitingToken = document.limitingToken;
    if (document.forgotten) this.forgotten = true;
    this.author = document.author;
    if (document.user) this.user = document.user;
    if (document.commit) this.commit = document.commit;
    if (document.rollbackTo) this.rollbackTo = document.rollbackTo;
    if (document.first) this.first = true;
    this.comment = document.comment;
    if (document.layers?.length)
      this.layers = document.layers.map(({ namespace, key, version }) => ({ namespace, key, version }));
    this.publishedAtMs = document.publishedAtMs;
    this.revision = document.revision;
    this.deleted = document.deleted;
    this.since = document.since || document.revision;
    this.release = document.release ?? 0;
  }

  /** The document's name as `namespace/key`, which every method accepts. */
  get name(): string {
    return `${this.namespace}/${this.key}`;
  }

  /**
   * Returns the value as text, without a byte order mark. It is read as UTF-8, unless the mark indicates UTF-16.
   * @throws QuorateError if the value was withheld or redacted
   */
  text(): string {
    checkHasValue(this);
    if (bomEncoding(this.value)) return decodeTextFile(this.value).text;
    return Buffer.from(this.value.buffer, this.value.byteOffset, this.value.byteLength).toString('utf8');
  }

  /**
   * Parses the value as JSON. A byte order mark is allowed and may indicate UTF-16. Integers that a number cannot
   * represent exactly become bigints.
   * @throws SyntaxError if the value is not JSON
   * @throws RangeError if any other number would be rounded
   */
  json(): unknown {
    return parseExactJson(this.text(), (_text, key) => {
      const where = key === '' || this.secret ? '' : ` at ${JSON.stringify(key)}`;
      throw new RangeError(
        `${this.name} has a number${where} that is too precise or too large for a JavaScript number: shorten it, or write it as a string`,
      );
    });
  }
}

/**
 * Throws if the value is unavailable, so that it cannot be mistaken for an empty password.
 * @throws QuorateError PERMISSION_DENIED, VERSION_NOT_FOUND
 */
export function checkHasValue({ name, version, withheld, limitingToken: token, forgotten }: ConfigDocument): void {
  if (token)
    throw new QuorateError(
      'PERMISSION_DENIED',
      `${name} is a secret: the user of token "${token}" may read it, but the token may not; create a token with --secrets`,
      { token },
    );
  if (withheld)
    throw new QuorateError(
      'PERMISSION_DENIED',
      `${name} is a secret: reading its value requires the permission "config secrets ${name}"`,
    );
  if (forgotten) throw new QuorateError('VERSION_NOT_FOUND', `version ${version} of ${name} has been redacted`);
}

/** Reads `prod` and `prod/app/` as prefixes, and `prod/app` as one document, whatever exists. */
export function parseSelection(name: string): DocumentRef | { readonly namespace: string; readonly prefix: string } {
  const { namespace, key } = parseDocumentName(name) ?? { namespace: name, key: '' };
  return key === '' || key.endsWith('/') ? { namespace, prefix: key } : { namespace, key };
}

/** Returns the options of a method that takes a namespace and an optional `key`, or a document's full name. */
export function withKey<Options extends { readonly key?: string | undefined }>(
  name: string,
  options: Options | undefined,
): Partial<Options> & { readonly namespace: string; readonly key?: string | undefined } {
  const ref = typeof name === 'string' && options?.key === undefined ? parseDocumentName(name) : undefined;
  if (ref?.key === '') throw invalidName(name);
  return { ...(options as Partial<Options>), namespace: name, ...ref };
}

export function invalidName(name: DocumentName): QuorateError {
  return new QuorateError('INVALID_NAME', `'${String(name)}' is not a valid document name: use namespace/key`);
}

/** Splits a document name. Returns undefined if a string has no slash. The member validates both parts. */
export function parseDocumentName(name: DocumentName): DocumentRef | undefined {
  if (typeof name !== 'string') return name;
  const slash = name.indexOf('/');
  if (slash < 0) return undefined;
  return { namespace: name.slice(0, slash), key: name.slice(slash + 1) };
}
