/** Shorthands for building etcd requests and inspecting responses. */
import { expect } from 'vitest';
import {
  type CompareIn,
  type KeyValue,
  kvService,
  type RequestOpIn,
  type TxnResponse,
} from '../../../src/wire/proto/gen/etcd.js';
import type { Api } from '../../server/api-client.js';

export const b = (text: string): Buffer => Buffer.from(text, 'latin1');

/** Puts `key=value` pairs in order, one revision each. An empty store is at revision 1. */
export async function fill(api: Api, ...pairs: readonly string[]): Promise<void> {
  for (const pair of pairs) {
    const [key = '', value = ''] = pair.split('=');
    await api.client.call(kvService.put, { key: b(key), value: b(value) });
  }
}

/** Formats each pair as `key=value`. */
export function shown(kvs: readonly KeyValue[]): string[] {
  return kvs.map(({ key, value }) => `${key.toString('latin1')}=${value.toString('latin1')}`);
}

/** Reads all keys directly from the state machine. */
export function stored(api: Api): string[] {
  const none = 0 as never;
  const query = { limit: 0, revision: none, keysOnly: false, countOnly: false, minModRevision: none } as const;
  const more = { maxModRevision: none, minCreateRevision: none, maxCreateRevision: none } as const;
  const all = { kind: 'range', key: '\0' as never, end: '\0' as never } as const;
  const { items } = api.replica.machine.range({ ...all, ...query, ...more, sortOrder: 'none', sortTarget: 'key' });
  return items.map(({ key, value }) => `${key}=${Buffer.from(value).toString('latin1')}`);
}

export const putOp = (key: string, value = '', more = {}): RequestOpIn => ({
  request_put: { key: b(key), value: b(value), ...more },
});
export const rangeOp = (key: string, more = {}): RequestOpIn => ({ request_range: { key: b(key), ...more } });
export const deleteOp = (key: string, end = ''): RequestOpIn => ({
  request_delete_range: { key: b(key), range_end: b(end) },
});

export function txn(
  api: Api,
  success: RequestOpIn[],
  compare: CompareIn[] = [],
  failure: RequestOpIn[] = [],
): Promise<TxnResponse> {
  return api.client.call(kvService.txn, { compare, success, failure });
}

/** Returns the error of a txn that must be rejected, and asserts that nothing changed. */
export async function rejectedTxn(
  api: Api,
  success: RequestOpIn[],
  compare: CompareIn[] = [],
): Promise<{ code: number; text: string }> {
  const before = api.replica.machine.revision;
  const { code, text } = await api.client.failure(kvService.txn, { compare, success });
  expect(api.replica.machine.revision).toBe(before);
  return { code, text };
}
