/** The Lease service over gRPC. The expected behavior was observed on etcd 3.4.23. */
import { Metadata } from '@grpc/grpc-js';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { kvService, type LeaseTimeToLiveRequestIn, leaseService } from '../../../src/wire/proto/gen/etcd.js';
import { type Api, collect, startApi } from '../../server/api-client.js';
import { post } from '../../server/http/http-client.js';
import { until } from '../../support/until.js';
import { b, stored } from './shorthands.js';

let api: Api;
beforeEach(async () => {
  api = await startApi();
});
afterEach(() => api.stop());

const grant = (TTL: number | string, ID: number | string = 0) => api.client.call(leaseService.leaseGrant, { TTL, ID });
const put = (key: string, lease: number | string) => api.client.call(kvService.put, { key: b(key), lease });
const header = { cluster_id: '77', member_id: '1', raft_term: '3' };

describe('grant', () => {
  test('accepts any int64 as a client-chosen ID', async () => {
    expect(await grant(60, 42)).toEqual({ header: { ...header, revision: '1' }, ID: '42', TTL: '60' });
    for (const id of ['-7', '-9223372036854775808', '9223372036854775807'])
      expect(await grant(60, id)).toMatchObject({ ID: id });
  });

  test('generates a positive ID if none is given', async () => {
    const ids = [await grant(60), await grant(60)].map(({ ID }) => BigInt(ID));
    expect(ids[0]).not.toBe(ids[1]);
    for (const id of ids) expect(id > 0n).toBe(true);
  });

  test.each([1, 0, -5, 2])('raises a TTL of %i to the minimum of 2 s', async (ttl) => {
    expect(await grant(ttl)).toMatchObject({ TTL: '2' });
  });

  test('accepts TTLs up to 9,000,000,000 s', async () => {
    expect(await grant('9000000000', 1)).toMatchObject({ TTL: '9000000000' });
    for (const TTL of ['9000000001', '9223372036854775807']) {
      const { code, text } = await api.client.failure(leaseService.leaseGrant, { TTL });
      expect(`${code} ${text}`).toBe('11 etcdserver: too large lease TTL');
    }
  });

  test('rejects an existing ID', async () => {
    await grant(60, 42);
    const { code, text } = await api.client.failure(leaseService.leaseGrant, { TTL: 60, ID: 42 });
    expect(`${code} ${text}`).toBe('9 etcdserver: lease already exists');
  });
});

describe('revoke', () => {
  test("deletes the lease's keys in one revision and returns it in the header", async () => {
    await grant(60, 42);
    for (const key of ['b', 'a']) await put(key, 42);
    await put('c', 0);
    expect((await api.client.call(leaseService.leaseRevoke, { ID: 42 })).header?.revision).toBe('5');
    expect(stored(api)).toEqual(['c=']);
  });

  test('creates no revision for a lease without keys', async () => {
    await grant(60, 42);
    expect((await api.client.call(leaseService.leaseRevoke, { ID: 42 })).header?.revision).toBe('1');
  });

  test.each([0, 42])('reports that lease %i is not found', async (ID) => {
    const { code, text } = await api.client.failure(leaseService.leaseRevoke, { ID });
    expect(`${code} ${text}`).toBe('5 etcdserver: requested lease not found');
  });
});

describe('time to live', () => {
  const ask = async (request: LeaseTimeToLiveRequestIn) => {
    const { ID, TTL, grantedTTL, keys } = await api.client.call(leaseService.leaseTimeToLive, request);
    return { ID, TTL, grantedTTL, keys: keys.map(String) };
  };

  test('returns the remaining whole seconds and the granted TTL', async () => {
    await grant(60, 42);
    expect(await ask({ ID: 42 })).toEqual({ ID: '42', TTL: '59', grantedTTL: '60', keys: [] });
    api.replica.advance(10_500);
    expect(await ask({ ID: 42 })).toMatchObject({ TTL: '49' });
  });

  test('returns the keys on request', async () => {
    await grant(60, '-7');
    for (const key of ['b', 'a']) await put(key, '-7');
    expect(await ask({ ID: '-7', keys: true })).toMatchObject({ ID: '-7', keys: ['a', 'b'] });
    expect(await ask({ ID: '-7' })).toMatchObject({ keys: [] });
  });

  test('returns -1 for an unknown or expired lease', async () => {
    const unknown = { TTL: '-1', grantedTTL: '0', keys: [] };
    expect(await ask({ ID: 9, keys: true })).toEqual({ ID: '9', ...unknown });
    expect(await ask({ ID: 0 })).toEqual({ ID: '0', ...unknown });
    await grant(2, 42);
    api.replica.advance(2_000);
    expect(await ask({ ID: 42 })).toEqual({ ID: '42', ...unknown });
  });
});

test('leases are listed in the order in which they expire', async () => {
  for (const [ttl, id] of [
    [60, 1],
    [10, '-2'],
    [30, 3],
  ] as const)
    await grant(ttl, id);
  const { leases } = await api.client.call(leaseService.leaseLeases, {});
  expect(leases.map(({ ID }) => ID)).toEqual(['-2', '3', '1']);
});

describe('keep-alive', () => {
  test('returns TTL 0 for an unknown lease and continues until the client half-closes', async () => {
    await grant(60, '-7');
    const stream = api.client.bidi(leaseService.leaseKeepAlive);
    const collected = collect(stream);
    for (const ID of ['-7', 555, 0, '-7']) stream.write({ ID });
    stream.end();
    const { messages, error } = await collected;
    expect(error).toBeUndefined();
    expect(messages.map(({ ID, TTL }) => [ID, TTL])).toEqual([
      ['-7', '60'],
      ['555', '0'],
      ['0', '0'],
      ['-7', '60'],
    ]);
    expect(messages[0]?.header).toEqual({ ...header, revision: '1' });
  });

  test('prevents a lease from expiring', async () => {
    await grant(2, 42);
    const stream = api.client.bidi(leaseService.leaseKeepAlive);
    const collected = collect(stream);
    for (let i = 0; i < 3; i++) {
      api.replica.advance(1_500);
      const before = api.replica.submitted.length;
      stream.write({ ID: 42 });
      await until('it is renewed', () => api.replica.submitted.length > before && api.replica.waiting === 0);
    }
    expect(api.replica.machine.leaseIds()).toEqual(['2a']);
    stream.end();
    expect((await collected).messages).toHaveLength(3);
  });
});

describe.each([
  ['without a leader', 'etcdserver: no leader'],
  ['with a leader that is silent', 'etcdserver: request timed out'],
])('on a timeout %s', (state, text) => {
  test(`TimeToLive and KeepAlive return "${text}", and other calls a timeout error (etcd 3.7.4)`, async () => {
    api.replica.quorum = false;
    if (state === 'without a leader') api.replica.loseLeader();
    const stream = api.client.bidi(leaseService.leaseKeepAlive);
    stream.write({ ID: 42 });
    const [asked, renewed, renewedAsJson, revoked] = await Promise.all([
      api.client.failureWithin(1_500, leaseService.leaseTimeToLive, { ID: 42 }),
      collect(stream),
      post(api.server.port, '/v3/lease/keepalive', { ID: 42 }),
      api.client.failureWithin(1_500, leaseService.leaseRevoke, { ID: 42 }),
    ]);
    expect([asked, renewed.error]).toMatchObject([
      { code: 14, text },
      { code: 14, text },
    ]);
    expect(JSON.parse(renewedAsJson.text)).toMatchObject({ code: 14, message: text });
    expect(revoked).toMatchObject({ code: 14, text: 'etcdserver: request timed out' });
  });
});

describe("hasleader metadata (the Go client's WithRequireLeader)", () => {
  const requireLeader = (): Metadata => {
    const metadata = new Metadata();
    metadata.set('hasleader', 'true');
    return metadata;
  };

  test('makes a member reject calls and streams after a long time without a leader', async () => {
    api.replica.loseLeader();
    const noLeader = { code: 14, text: 'etcdserver: no leader' };
    const read = api.client.call(kvService.range, { key: b('a') }, {}, requireLeader());
    await expect(read).rejects.toMatchObject(noLeader);
    expect((await collect(api.client.bidi(leaseService.leaseKeepAlive, requireLeader()))).error).toMatchObject(
      noLeader,
    );
  });

  test('does not affect other calls, or a member with a leader', async () => {
    api.replica.loseLeader();
    await api.client.call(kvService.range, { key: b('a'), serializable: true });
    api.replica.leader = api.replica.memberId;
    await api.client.call(kvService.range, { key: b('a') }, {}, requireLeader());
  });
});
