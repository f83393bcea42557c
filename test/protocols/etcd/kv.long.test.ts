/** Put and DeleteRange over gRPC. The expected behavior was observed on etcd 3.4.23. */
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import {
  type DeleteRangeRequestIn,
  kvService,
  leaseService,
  type PutRequestIn,
} from '../../../src/wire/proto/gen/etcd.js';
import { type Api, startApi } from '../../server/api-client.js';
import { b, fill, shown, stored } from './shorthands.js';

let api: Api;
beforeEach(async () => {
  api = await startApi();
});
afterEach(() => api.stop());

const putAll = (request: PutRequestIn) => api.client.call(kvService.put, request);
const get = async (key: string) => (await api.client.call(kvService.range, { key: b(key) })).kvs[0];

describe('put', () => {
  test('creates a revision and returns it in the header', async () => {
    const { header, prev_kv } = await putAll({ key: b('a'), value: b('1') });
    expect(header).toEqual({ cluster_id: '77', member_id: '1', revision: '2', raft_term: '3' });
    expect(prev_kv).toBeNull();
    expect(await get('a')).toMatchObject({ create_revision: '2', mod_revision: '2', version: '1' });
  });

  test('returns prev_kv on request if the key existed', async () => {
    expect((await putAll({ key: b('a'), value: b('1'), prev_kv: true })).prev_kv).toBeNull();
    const { prev_kv } = await putAll({ key: b('a'), value: b('2'), prev_kv: true });
    expect(prev_kv).toEqual({ key: b('a'), value: b('1'), create_revision: '2', mod_revision: '2', version: '1' });
  });

  test('accepts any int64 lease, and detaches the key if no lease is given', async () => {
    await api.client.call(leaseService.leaseGrant, { ID: '-7', TTL: 60 });
    await putAll({ key: b('a'), lease: '-7' });
    expect(await get('a')).toMatchObject({ lease: '-7' });
    await putAll({ key: b('a') });
    expect((await get('a'))?.lease).toBe('0');
  });

  test('keeps the value with ignore_value and the lease with ignore_lease', async () => {
    await api.client.call(leaseService.leaseGrant, { ID: 9, TTL: 60 });
    await putAll({ key: b('a'), value: b('1'), lease: 9 });
    await putAll({ key: b('a'), value: b('2'), ignore_lease: true });
    expect(await get('a')).toMatchObject({ value: b('2'), lease: '9', version: '2' });
    await putAll({ key: b('a'), ignore_value: true });
    expect(await get('a')).toMatchObject({ value: b('2'), version: '3' });
    expect((await get('a'))?.lease).toBe('0');
  });

  test.each<[string, PutRequestIn, string]>([
    ['no key', { value: b('x'), ignore_value: true }, '3 etcdserver: key is not provided'],
    [
      'a value with ignore_value',
      { key: b('a'), value: b('x'), ignore_value: true },
      '3 etcdserver: value is provided',
    ],
    ['a lease with ignore_lease', { key: b('a'), lease: 5, ignore_lease: true }, '3 etcdserver: lease is provided'],
    ['ignore_value for a missing key', { key: b('no'), ignore_value: true }, '3 etcdserver: key not found'],
    ['ignore_lease for a missing key', { key: b('no'), ignore_lease: true }, '3 etcdserver: key not found'],
    ['an unknown lease', { key: b('a'), lease: 5 }, '5 etcdserver: requested lease not found'],
    [
      'an unknown lease before a missing key',
      { key: b('no'), lease: 5, ignore_value: true },
      '5 etcdserver: requested lease not found',
    ],
    ['1.5 MiB', { key: b('a'), value: Buffer.alloc(1_572_864) }, '3 etcdserver: request is too large'],
    [
      'a request just over the size limit',
      { key: b('big'), value: Buffer.alloc(1_572_864 - 25) },
      '3 etcdserver: request is too large',
    ],
  ])('rejects %s', async (_name, request, expected) => {
    const { code, text } = await api.client.failure(kvService.put, request);
    expect(`${code} ${text}`).toBe(expected);
    expect(api.replica.machine.revision).toBe(1);
  });

  test('accepts the largest value that etcd accepts', async () => {
    expect((await putAll({ key: b('big'), value: Buffer.alloc(1_572_864 - 28) })).header?.revision).toBe('2');
  });

  test('rejects keys of the native API', async () => {
    const failure = await api.client.failure(kvService.put, { key: b('/quorate/config/a/b') });
    expect(failure).toMatchObject({ code: 3, text: expect.stringMatching(/^etcdserver: .*\/quorate\//) });
  });

  test("returns etcd's timeout error without a quorum", async () => {
    api.replica.quorum = false;
    const { code, text } = await api.client.failureWithin(1_500, kvService.put, { key: b('a') });
    expect(`${code} ${text}`).toBe('14 etcdserver: request timed out');
  });
});

describe('delete', () => {
  const remove = async (request: DeleteRangeRequestIn) => {
    const { deleted, prev_kvs, header } = await api.client.call(kvService.deleteRange, request);
    return [deleted, shown(prev_kvs), header?.revision];
  };
  beforeEach(() => fill(api, 'a=1', 'b=2', 'c=3'));

  test('removes a key, a range or an open-ended range', async () => {
    expect(await remove({ key: b('a') })).toEqual(['1', [], '5']);
    expect(stored(api)).toEqual(['b=2', 'c=3']);
    expect(await remove({ key: b('a'), range_end: b('c'), prev_kv: true })).toEqual(['1', ['b=2'], '6']);
    expect(await remove({ key: b('b'), range_end: b('\0') })).toEqual(['1', [], '7']);
    expect(stored(api)).toEqual([]);
  });

  test('returns previous values in key order', async () => {
    expect(await remove({ key: b('a'), range_end: b('z'), prev_kv: true })).toEqual(['3', ['a=1', 'b=2', 'c=3'], '5']);
  });

  test('creates no revision if nothing matches', async () => {
    expect(await remove({ key: b('x'), prev_kv: true })).toEqual(['0', [], '4']);
    expect(await remove({ key: b('z'), range_end: b('a') })).toEqual(['0', [], '4']);
  });

  test('resets the version and create revision of a recreated key', async () => {
    await remove({ key: b('a') });
    await fill(api, 'a=4');
    expect(await get('a')).toMatchObject({ create_revision: '6', mod_revision: '6', version: '1' });
  });

  test('rejects an empty key', async () => {
    const { code, text } = await api.client.failure(kvService.deleteRange, { range_end: b('z') });
    expect(`${code} ${text}`).toBe('3 etcdserver: key is not provided');
  });
});

describe('unusual request bytes', () => {
  const path = kvService.put.path;
  const valid = () => kvService.put.request.encode({ key: b('a'), value: b('1') });

  test('unknown fields are ignored', async () => {
    const unknown = Buffer.from([0xfa, 0x01, 0x02, 0x68, 0x69, 0xf8, 0x06, 0x01]);
    await api.client.send(path, Buffer.concat([valid(), unknown]));
    expect(stored(api)).toEqual(['a=1']);
  });

  test.each([
    ['a truncated message', () => valid().subarray(0, -1)],
    ['garbage', () => Buffer.from('\xff\xff\xff\xff\xff\xff', 'latin1')],
    ['an eleven-byte varint', () => Buffer.from([0x18, ...Array(10).fill(0xff), 0x01])],
  ])('%s is rejected, and the member keeps serving', async (_name, bytes) => {
    await expect(api.client.send(path, bytes())).rejects.toMatchObject({
      code: 3,
      text: expect.stringMatching(/^etcdserver: cannot decode the request/),
    });
    await api.client.send(path, valid());
    expect(stored(api)).toEqual(['a=1']);
  });

  test('a deeply nested txn is rejected', async () => {
    let request = kvService.txn.request.encode({});
    for (let depth = 0; depth < 2_000; depth++) {
      const operation = Buffer.concat([Buffer.from([0x22]), varint(request.length), request]);
      request = Buffer.concat([Buffer.from([0x12]), varint(operation.length), operation]);
    }
    await expect(api.client.send(kvService.txn.path, request)).rejects.toMatchObject({ code: 3 });
    await api.client.send(path, valid());
  });
});

function varint(value: number): Buffer {
  const bytes: number[] = [];
  for (let rest = value; ; rest >>>= 7) {
    if (rest < 0x80) return Buffer.from([...bytes, rest]);
    bytes.push((rest & 0x7f) | 0x80);
  }
}
