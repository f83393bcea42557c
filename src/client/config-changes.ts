/** The options of document writes, and the request fields that publications, releases and proposals share. */

import { QuorateError } from '../base/errors.js';
import type { ConfigChangeIn } from '../wire/proto/gen/quorate.js';
import { content, list, wrong } from './checks.js';
import type { Connection } from './connection.js';
import { type DocumentName, type DocumentRef, parseDocumentName } from './document.js';
import { type LayerOptions, layeringMessage } from './layers.js';
import type { CallOptions } from './options.js';
import type { WaitOptions } from './uptake.js';

/** Said with every mutation. */
export interface MutationOptions extends CallOptions {
  readonly author?: string;
  readonly comment?: string;
}

export interface InsistOptions {
  /** Take back the release that has the document, instead of RELEASE_RUNNING. */
  readonly replace?: boolean;
  /** Also a content that a guard has taken back, instead of TAKEN_BACK. */
  readonly again?: boolean;
}

export interface ConditionalOptions extends MutationOptions, InsistOptions, WaitOptions {
  /** Only if this is the current version (0: only if the document does not exist), else VERSION_MISMATCH. */
  readonly ifVersion?: number;
}

export interface ContentTypeOptions {
  /** If omitted, text and bytes keep the type of the existing document. An empty string removes the type. */
  readonly contentType?: string;
  /** The type for a document that does not exist yet, if `contentType` is omitted. */
  readonly defaultContentType?: string;
}

export interface PutOptions extends ConditionalOptions, LayerOptions, ContentTypeOptions {
  /** Keep it sealed (docs/guides/secrets.md). A secret stays one until it is deleted. */
  readonly secret?: boolean;
}

/** Text, bytes, or any other object, which is written as JSON (content type application/json unless told otherwise). */
export type DocumentValue = string | Uint8Array | object;

/** One change of a publication: new content (`put`), or `delete: true`. */
export type PublishChange = {
  readonly name: DocumentName;
  readonly ifVersion?: number;
} & (
  | ({ readonly put: DocumentValue; readonly secret?: boolean } & ContentTypeOptions & LayerOptions)
  | { readonly delete: true }
);

export interface PublishOptions extends MutationOptions, InsistOptions, WaitOptions {
  /** Conditions on documents that the publication does not change; version 0: must not exist. */
  readonly preconditions?: readonly { readonly name: DocumentName; readonly version: number }[];
}

export function publishRequest(connection: Connection, changes: readonly PublishChange[], options?: PublishOptions) {
  return {
    changes: list(changes, 'changes').map(changeMessage),
    preconditions: options?.preconditions?.map(({ name, version }) => ({ ...refOf(name), version })),
    ...mutationFields(connection, options),
  };
}

/** What every request has that changes documents. */
export function mutationFields(connection: Connection, options?: MutationOptions & InsistOptions) {
  return {
    author: options?.author,
    comment: options?.comment,
    replace: options?.replace,
    again: options?.again,
    requestId: connection.nextRequestId(),
  };
}

/** A member that does not know these fields passes over them: it would store a secret in the open, and an own part as the whole. */
export function needsNewMembers({
  secret,
  layers,
  part,
  merge,
}: Pick<PutOptions, 'secret' | keyof LayerOptions>): boolean {
  return Boolean(secret || layers?.length || part === 'own' || merge);
}

function changeMessage(change: PublishChange, i: number): ConfigChangeIn {
  const named = { ...refOf(change.name), ifVersion: change.ifVersion };
  if ('put' in change) {
    const { value, contentType } = content(change.put, change.contentType, `changes[${i}].put`);
    return {
      ...named,
      put: {
        value: bytesOf(value),
        secret: change.secret,
        ...contentTypeFields(contentType, change),
        ...layeringMessage(change),
      },
    };
  }
  if (change.delete !== true) throw wrong(`changes[${i}]`, 'a change with `put` or `delete: true`', change);
  return { ...named, delete: true };
}

/** On the wire an empty content type keeps the existing one, so clearing it needs the flag. */
export function contentTypeFields(contentType: string | undefined, options?: ContentTypeOptions) {
  if (contentType === '') return { keepContentType: false };
  if (contentType != null || !options?.defaultContentType) return { contentType };
  return { contentType: options.defaultContentType, keepContentType: true };
}

export function refOf(name: DocumentName): DocumentRef {
  const ref = parseDocumentName(name);
  if (!ref) throw invalidName(name);
  return { namespace: ref.namespace, key: ref.key };
}

export function invalidName(name: DocumentName): QuorateError {
  return new QuorateError('INVALID_NAME', `'${String(name)}' is not the name of a document: namespace/key is`);
}

export function bytesOf(value: string | Uint8Array): Uint8Array {
  return typeof value === 'string' ? Buffer.from(value, 'utf8') : value;
}
