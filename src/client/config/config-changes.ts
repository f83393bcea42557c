/** Options for writing documents, and the request fields that publishes, releases and proposals share. */

import type { ConfigChangeIn } from '../../wire/proto/gen/quorate.js';
import { content, invalidArgument, list } from '../checks.js';
import type { Connection } from '../connection/connection.js';
import type { CallOptions } from '../options.js';
import type { WaitOptions } from './adoption.js';
import { type DocumentName, type DocumentRef, invalidName, parseDocumentName } from './document.js';
import { type LayerOptions, layeringMessage } from './layers.js';

/** Options that every document write accepts. */
export interface MutationOptions extends CallOptions {
  /** The author to record in the history. Defaults to the authenticated user, who is always recorded too. */
  readonly author?: string | undefined;
  /** A description of the change to record in the history. */
  readonly comment?: string | undefined;
  /** The Git commit to record in the history: its hash, followed by `-dirty` if the content has uncommitted changes. */
  readonly commit?: string | undefined;
}

/** Options that force a write that a canary release would otherwise block. */
export interface InsistOptions {
  /** Aborts the document's open release instead of failing with RELEASE_RUNNING. */
  readonly replace?: boolean | undefined;
  /** Allows content that canary analysis has rolled back instead of failing with TAKEN_BACK. */
  readonly again?: boolean | undefined;
}

/** Options for a write to one document, with an optional version check (compare-and-swap). */
export interface ConditionalOptions extends MutationOptions, InsistOptions, WaitOptions {
  /** Fails with VERSION_MISMATCH unless this is the current version. 0 means that the document must not exist. */
  readonly ifVersion?: number | undefined;
}

/** Options that set a document's content type. */
export interface ContentTypeOptions {
  /**
   * The content type. If omitted, strings and bytes keep the existing document's type. An empty string removes the
   * type.
   */
  readonly contentType?: string | undefined;
  /** The type for a document that does not exist yet, if `contentType` is omitted. Default: by its extension. */
  readonly defaultContentType?: string | undefined;
}

/** Options for `config.put` and `config.putJson`. */
export interface PutOptions extends ConditionalOptions, LayerOptions, ContentTypeOptions {
  /** Stores the value encrypted (see docs/guides/secrets.md). A secret stays a secret until it is deleted. */
  readonly secret?: boolean | undefined;
}

/**
 * A document's content: a string, bytes, or any other object. Objects are stored as JSON, by default with the content
 * type application/json.
 */
export type DocumentValue = string | Uint8Array | object;

/** One change in an atomic publish: either new content (`put`) or `delete: true`. */
export type PublishChange = {
  readonly name: DocumentName;
  readonly ifVersion?: number | undefined;
} & (
  | ({ readonly put: DocumentValue; readonly secret?: boolean | undefined } & ContentTypeOptions & LayerOptions)
  | { readonly delete: true }
);

/** Options for `config.publish`. */
export interface PublishOptions extends MutationOptions, InsistOptions, WaitOptions {
  /**
   * Version checks on documents that this publish does not change. Version 0 means that the document must not exist.
   */
  readonly preconditions?: readonly { readonly name: DocumentName; readonly version: number }[] | undefined;
}

export function publishRequest(connection: Connection, changes: readonly PublishChange[], options?: PublishOptions) {
  return {
    changes: list(changes, 'changes').map(changeMessage),
    preconditions: options?.preconditions?.map(({ name, version }) => ({ ...refOf(name), version })),
    ...mutationFields(connection, options),
  };
}

/** Returns the fields that all document write requests share. */
export function mutationFields(connection: Connection, options?: MutationOptions & InsistOptions) {
  return {
    author: options?.author,
    comment: options?.comment,
    commit: options?.commit,
    replace: options?.replace,
    again: options?.again,
    requestId: connection.nextRequestId(),
  };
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
  if (change.delete !== true) throw invalidArgument(`changes[${i}]`, 'a change with `put` or `delete: true`', change);
  return { ...named, delete: true };
}

/**
 * Builds the content type fields. On the wire an empty type keeps the existing one, so clearing it needs
 * `keepContentType`.
 */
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

export function bytesOf(value: string | Uint8Array): Uint8Array {
  return typeof value === 'string' ? Buffer.from(value, 'utf8') : value;
}
