/** Changes of documents as the requests have them that publish, now or later. */

import { QuorateError } from '../base/errors.js';
import type { ConfigChangeIn } from '../proto/quorate.js';
import { content, list, wrong } from './checks.js';
import type {
  ContentTypeOptions,
  InsistOptions,
  MutationOptions,
  PublishChange,
  PublishOptions,
  PutOptions,
} from './config.js';
import type { Connection } from './connection.js';
import { type DocumentName, type DocumentRef, parseDocumentName } from './document.js';
import { type LayerOptions, layeringMessage } from './layers.js';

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
