/**
 * The steps that the fuzzer runs on both stores. Steps are plain data, so they can be printed, recorded and replayed.
 * In 64-bit fields, `@5` means the session's fifth revision and `#2` its second lease, because each store has its own
 * numbers.
 */
import { kvService, leaseService, type WatchRequestIn } from '../../../../src/wire/proto/gen/etcd.js';
import type { Method } from '../../../../src/wire/proto/schema.js';

export type Calling = Method<object, object, object, object>;

export const calls = {
  range: kvService.range,
  put: kvService.put,
  deleteRange: kvService.deleteRange,
  txn: kvService.txn,
  compact: kvService.compact,
  grant: leaseService.leaseGrant,
  revoke: leaseService.leaseRevoke,
  timeToLive: leaseService.leaseTimeToLive,
  leases: leaseService.leaseLeases,
} satisfies Record<string, Calling>;
export type CallName = keyof typeof calls;

export type Step =
  /** `lease` is the ordinal of the lease that this step creates. */
  | { readonly kind: CallName; readonly via: number; readonly request: object; readonly lease?: number }
  | { readonly kind: 'keepAlive' | 'rangeStream'; readonly via: number; readonly request: object }
  | { readonly kind: 'watch'; readonly stream: number; readonly request: WatchRequestIn }
  /** Waits until all watches have caught up, then compares their events. */
  | { readonly kind: 'settle' }
  /** Waits until a lease has expired. */
  | { readonly kind: 'expire'; readonly lease: number };

/** Formats a value on one line, with bytes as text and zero values omitted. */
export function show(value: unknown): string {
  return JSON.stringify(value, (name, field: unknown) => {
    if (isBytesJson(field)) return field.data.length === 0 ? undefined : bytesText(Buffer.from(field.data));
    const isItem = /^\d+$/.test(name);
    return !isItem && (field === '0' || field === 0 || field === false) && name !== 'via' ? undefined : field;
  });
}

/**
 * Formats bytes as short printable text. Long values are abbreviated with a hash, so equal text almost always means
 * equal bytes.
 */
export function bytesText(bytes: Uint8Array): string {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  if (buffer.length <= 64) return buffer.toString('latin1');
  let hash = 0;
  for (const byte of buffer) hash = (Math.imul(hash, 31) + byte) >>> 0;
  return `${buffer.toString('latin1', 0, 8)}… ${buffer.length} bytes, ${hash.toString(16)}`;
}

/** Matches the JSON form of a Buffer. */
function isBytesJson(value: unknown): value is { readonly type: 'Buffer'; readonly data: number[] } {
  return typeof value === 'object' && value !== null && 'type' in value && value.type === 'Buffer' && 'data' in value;
}
