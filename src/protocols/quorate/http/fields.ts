/** JSON conversions for fields that many routes share. */

import { isUtf8 } from 'node:buffer';
import { asBuffer } from '../../../base/bytes.js';
import { QuorateError } from '../../../base/errors.js';
import type { LeaseId, Revision } from '../../../base/ids.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import { UNLIMITED_TTL_MS } from '../../../core/model/unlimited-ttl.js';
import type { Access } from '../../../server/call/access.js';
import { staleRead } from '../../../server/call/call.js';
import type { Bytes, Merged } from '../../../wire/http/common.js';
import type { Lease } from '../../../wire/http/services.js';
import { Consistency } from '../../../wire/proto/gen/quorate/v1/Consistency.js';
import type { PutConfigResponse, ReadOptions, ResponseHeader } from '../../../wire/proto/gen/quorate.js';

export const defaultPageSize = 100;

export function readOf({ stale }: { readonly stale?: boolean }): ReadOptions | null {
  return stale ? { consistency: Consistency.SERIALIZABLE, minRevision: 0, allowStale: false } : null;
}

/** Like readOf, in the form that `Call.readAt` takes. */
export function freshnessOf({ stale }: { readonly stale?: boolean }): Revision | undefined {
  return stale ? staleRead : undefined;
}

/**
 * Returns the author to record: the user, the name in the request, or the client's address. It is never empty, because
 * a status change without an author would not count as an operator's override.
 */
export function authorOf({ author }: { readonly author?: string }, call: Access): string {
  return call.caller.userName ?? (author || call.caller.statedAuthor || call.caller.origin.address);
}

export function written({ header }: { readonly header: ResponseHeader | null }): { revision: number } {
  return { revision: header?.revision ?? 0 };
}

export function published(
  response: Pick<PutConfigResponse, 'header' | 'version'> & Partial<Pick<PutConfigResponse, 'merged'>>,
): {
  revision: number;
  version: number;
  merged?: Merged[] | undefined;
} {
  const merged = response.merged?.length ? response.merged.map(mergedJson) : undefined;
  return { ...written(response), version: response.version, merged };
}

/**
 * Converts bytes to JSON: text if they are valid UTF-8, and hex if not.
 * @param maxBytes truncation limit; text is truncated at a character boundary
 */
export function bytesJson(bytes: Uint8Array, maxBytes = bytes.length): Bytes {
  const buffer = asBuffer(bytes);
  if (!isUtf8(buffer)) return { hex: buffer.toString('hex', 0, maxBytes) };
  let end = maxBytes;
  while (((buffer[end] ?? 0) & 0xc0) === 0x80) end--;
  return { text: buffer.toString('utf8', 0, end) };
}

/** @throws QuorateError INVALID_FIELD */
export function bytesFrom(bytes: Bytes, field: string): Buffer {
  if ('text' in bytes) return Buffer.from(bytes.text);
  if (bytes.hex.length % 2 === 0 && !/[^0-9a-f]/i.test(bytes.hex)) return Buffer.from(bytes.hex, 'hex');
  throw new QuorateError('INVALID_FIELD', `${field} must be an even number of hex digits`, { field });
}

/**
 * Parses a numeric ID from a path parameter.
 * @throws QuorateError INVALID_FIELD
 */
export function idFrom({ id }: { readonly id: string }): number {
  if (/^\d{1,15}$/.test(id)) return Number(id);
  throw new QuorateError('INVALID_FIELD', 'id must be a non-negative integer', { field: 'id' });
}

export function leaseJson(machine: StateMachine, id: LeaseId): Lease | undefined {
  const times = machine.leaseTimes(id);
  if (!times) return undefined;
  const { ttlMs, remainingMs } = times;
  return { id, ttlMs, remainingMs: Math.floor(remainingMs), ...(ttlMs === UNLIMITED_TTL_MS && { neverExpires: true }) };
}

/** Returns the token for the page that starts at this cursor. The cursor is a binary string. */
export function tokenOf(cursor: string): string {
  return Buffer.from(`at ${cursor}`, 'latin1').toString('base64url');
}

/**
 * Decodes a page token to its cursor, which is empty for the first page. Tokens can be forged, so the caller must still
 * check permissions.
 * @throws QuorateError INVALID_PAGE_TOKEN
 */
export function cursorOf(token: string | undefined): string {
  const cursor = Buffer.from(token ?? '', 'base64url')
    .toString('latin1')
    .slice('at '.length);
  if (!token || tokenOf(cursor) === token) return cursor;
  throw new QuorateError('INVALID_PAGE_TOKEN', 'pageToken is not a nextPageToken returned by this list request', {
    field: 'pageToken',
  });
}

export function mergedJson({ name, removed, springDiffers = [], quotedKeys = [] }: Merged): Merged {
  return {
    name,
    removed,
    ...(springDiffers.length > 0 && { springDiffers }),
    ...(quotedKeys.length > 0 && { quotedKeys }),
  };
}
