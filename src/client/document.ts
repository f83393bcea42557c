/** Config documents as callers see them. */

import { QuorateError } from '../base/errors.js';
import { markedEncoding, readPeopleText } from '../base/people-text.js';
import type { Document } from '../wire/proto/gen/quorate.js';
import { parseExactJson } from './exact-json.js';

/** Names a document: `{ namespace, key }`, or the two joined by the first slash: `prod/db/url` is key `db/url` of namespace `prod`. */
export type DocumentName = string | { readonly namespace: string; readonly key: string };

export interface DocumentRef {
  readonly namespace: string;
  readonly key: string;
}

/** Programs may make documents of their own, so fields that came after these are optional. */
type FirstFields =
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

/** A version of a document that another builds on. */
export interface Layer extends DocumentRef {
  readonly version: number;
}

const nothing = Buffer.alloc(0);

/** One version of a config document. */
export class ConfigDocument {
  readonly namespace: string;
  readonly key: string;
  /** Exactly the bytes that were published; empty when the read left values out. */
  readonly value: Uint8Array;
  /** Counts publications and deletions of this document; a number is never used again. */
  readonly version: number;
  readonly contentType: string;
  /** SHA-256 of the value, lower-case hex. */
  readonly sha256: string;
  /** It is kept sealed. Its `sha256` is a keyed hash, and comes only with its value. */
  declare readonly secret?: true;
  /** A secret without its value: the grant `config secrets` is lacking, or the read left values out. */
  declare readonly withheld?: true;
  /** This version was emptied by `forget`. */
  declare readonly forgotten?: true;
  readonly author: string;
  readonly comment: string;
  /** What the value was merged from, the lowest first; absent if the document is not layered. */
  declare readonly layers?: readonly Layer[];
  /** Wall-clock time of the publication, milliseconds since 1970. */
  readonly publishedAtMs: number;
  /** Revision of the key space in which this version was published. */
  readonly revision: number;
  /** This version records a deletion. */
  readonly deleted: boolean;
  /** A revision that never falls for one reader, while `version` and `revision` do when a release is taken back. */
  readonly since: number;
  /** The release that has this version, or took it back; 0: it is or was for all. */
  readonly release: number;

  constructor(document: Pick<Document, FirstFields> & Partial<Document>) {
    this.namespace = document.namespace;
    this.key = document.key;
    this.value = document.value.length === 0 ? nothing : document.value;
    this.version = document.version;
    this.contentType = document.contentType;
    this.sha256 = document.sha256;
    if (document.secret) this.secret = true;
    if (document.withheld) this.withheld = true;
    if (document.forgotten) this.forgotten = true;
    this.author = document.author;
    this.comment = document.comment;
    if (document.layers?.length)
      this.layers = document.layers.map(({ namespace, key, version }) => ({ namespace, key, version }));
    this.publishedAtMs = document.publishedAtMs;
    this.revision = document.revision;
    this.deleted = document.deleted;
    this.since = document.since || document.revision;
    this.release = document.release ?? 0;
  }

  /** `namespace/key`, as every call takes it. */
  get name(): string {
    return `${this.namespace}/${this.key}`;
  }

  /** The value as UTF-8 text. @throws QuorateError if it is withheld or forgotten */
  text(): string {
    checkHasValue(this);
    return Buffer.from(this.value.buffer, this.value.byteOffset, this.value.byteLength).toString('utf8');
  }

  /**
   * The value parsed as JSON; it may begin with a byte order mark, which also says when it is UTF-16.
   * An integer that a number cannot hold exactly becomes a bigint.
   * @throws SyntaxError if it is not JSON
   * @throws RangeError if any other number would be rounded
   */
  json(): unknown {
    return parseExactJson(jsonTextOf(this), (_text, key) => {
      const where = key === '' || this.secret ? '' : ` at ${JSON.stringify(key)}`;
      throw new RangeError(
        `${this.name} has a number${where} that is too precise or too large for a JavaScript number: shorten it, or write it as a string`,
      );
    });
  }
}

export function jsonTextOf(document: ConfigDocument): string {
  return markedEncoding(document.value) ? readPeopleText(document.value).text : document.text();
}

/** So that nobody takes a missing value for an empty password. @throws QuorateError PERMISSION_DENIED, VERSION_NOT_FOUND */
export function checkHasValue({ name, version, withheld, forgotten }: ConfigDocument): void {
  if (withheld)
    throw new QuorateError(
      'PERMISSION_DENIED',
      `${name} is a secret: its value needs the grant "config secrets ${name}"`,
    );
  if (forgotten) throw new QuorateError('VERSION_NOT_FOUND', `version ${version} of ${name} is forgotten`);
}

/** Takes a document's name apart; undefined when a string has no slash. The member checks the grammar of both parts. */
export function parseDocumentName(name: DocumentName): DocumentRef | undefined {
  if (typeof name !== 'string') return name;
  const slash = name.indexOf('/');
  if (slash < 0) return undefined;
  return { namespace: name.slice(0, slash), key: name.slice(slash + 1) };
}
