/** Reads that are large compared with the member's memory. */
import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { processMemory } from '../../../src/base/memory/process-memory.js';
import { connect } from '../../../src/client/index.js';
import type { Budgets } from '../../../src/server/call/budgets.js';
import { kvService } from '../../../src/wire/proto/gen/etcd.js';
import { configService, type WatchConfigResponse } from '../../../src/wire/proto/gen/quorate.js';
import { request } from '../../net/grpc/raw-client.js';
import { until } from '../../support/until.js';
import { ApiClient } from '../api-client.js';
import { get } from '../http/http-client.js';
import { KiB, limitedMember, MiB, rawGrpc } from './fixture.js';

afterEach(() => {
  processMemory.spareBytes = Number.POSITIVE_INFINITY;
  vi.restoreAllMocks();
});

describe('snapshots', () => {
  const documents = 12;
  const everything = { namespace: 'large', prefix: '' };

  async function memberWithDocuments() {
    const member = await limitedMember({ responseBufferBytes: 2 * MiB });
    const client = connect({ endpoints: [`127.0.0.1:${member.port}`] });
    onTestFinished(() => client.close());
    for (let i = 0; i < documents; i++) await client.config.put(`large/${i}`, 'x'.repeat(100 * KiB));
    await client.config.put('small/one', 'x');
    return { ...member, config: client.config };
  }

  function watch(port: number, selection = everything) {
    const client = new ApiClient(port);
    onTestFinished(() => client.close());
    const parts: NonNullable<WatchConfigResponse['snapshot']>[] = [];
    const count = new Promise<number>((resolve, reject) =>
      client
        .serverStream(configService.watch, selection)
        .on('error', reject)
        .on('data', ({ snapshot }: WatchConfigResponse) => {
          if (snapshot) parts.push(snapshot);
          if (snapshot?.more === false) resolve(parts.flatMap((part) => part.documents).length);
        }),
    );
    return { parts, count };
  }

  /** They make progress, so they are not evicted as stalled. */
  function slowReaders({ streams }: Budgets, bytes: number) {
    const reservation = streams.reserve(() => {});
    reservation.resize(bytes);
    const reading = setInterval(() => reservation.noteProgress(), 100);
    onTestFinished(() => clearInterval(reading));
    return reservation;
  }

  test('that exceed the budget together all finish, without an eviction', async () => {
    const { port } = await memberWithDocuments();
    const counts = await Promise.all(Array.from({ length: 30 }, () => watch(port).count));
    expect(new Set(counts)).toEqual(new Set([documents]));
  });

  test.each([1, 2])('of etcd ranges with %i pages all finish together', async (pages) => {
    const { port, client, budgets } = await limitedMember({ responseBufferBytes: 4 * MiB });
    const keys = 9 * pages;
    for (let i = 0; i < keys; i++)
      await client.call(kvService.put, { key: Buffer.from(`big/${i}`), value: Buffer.alloc(100 * KiB) });
    const read = async () => {
      const reader = new ApiClient(port);
      onTestFinished(() => reader.close());
      const range = { key: Buffer.from('big/'), range_end: Buffer.from('big0') };
      const parts = await reader.serverStream(kvService.rangeStream, range).toArray();
      return parts.flatMap((part) => part.range_response.kvs).length;
    };
    expect(new Set(await Promise.all(Array.from({ length: 30 }, read)))).toEqual(new Set([keys]));
    await until('no part is counted', () => budgets.streamRoom.partBytes === 0);
  });

  test('finish beside stalled readers, whose eviction counts as a rejection', async () => {
    const { port, budgets } = await memberWithDocuments();
    const onRejected = vi.spyOn(processMemory, 'onRejected');
    const stalled = await rawGrpc(port);
    const encoded = configService.watch.request.encode(everything);
    stalled.send(...Array.from({ length: 24 }, (_, i) => request(2 * i + 1, configService.watch.path, encoded)));
    await until('they have filled the budget', () => budgets.streams.bytes > 2 * MiB);
    expect(await watch(port).count).toBe(documents);
    await expect.poll(() => onRejected).toHaveBeenCalledWith('responseBufferBytes');
    stalled.close();
    await until('no part is counted', () => budgets.streamRoom.partBytes === 0);
  });

  test.each([1.2, 1.6, 1.9])('do not wait for slow readers of changes that use %s of the budget', async (share) => {
    const { port, budgets } = await memberWithDocuments();
    slowReaders(budgets, share * 2 * MiB);
    const wait = vi.spyOn(budgets.streamRoom, 'wait').mockImplementation(() => expect.fail('the snapshot waits'));
    expect(await watch(port).count).toBe(documents);
    expect(wait).not.toHaveBeenCalled();
    await until('no part is counted', () => budgets.streamRoom.partBytes === 0);
  });

  test('that start together beside slow readers of changes all finish', async () => {
    const { port, budgets } = await memberWithDocuments();
    const others = slowReaders(budgets, 3 * MiB);
    const counts = await Promise.all(Array.from({ length: 60 }, () => watch(port).count));
    expect(new Set(counts)).toEqual(new Set([documents]));
    expect(others.bytes).toBe(3 * MiB);
  });

  test('send empty parts while they wait, a small one does not wait, and a full budget starves none', async () => {
    const { port, budgets } = await memberWithDocuments();
    const others = budgets.streams.reserve(() => {});
    others.resize(3.75 * MiB);
    budgets.streamRoom.partBytes = MiB;
    vi.spyOn(budgets, 'evictStalled').mockReturnValue();
    const large = watch(port);
    expect(await watch(port, { namespace: 'small', prefix: '' }).count).toBe(1);
    await until('the waiting watch has sent a part', () => large.parts.length > 0);
    expect(large.parts[0]).toMatchObject({ documents: [], more: true });
    // Other streams may keep the budget exceeded without ever stalling.
    others.resize(2.5 * MiB);
    expect(await large.count).toBe(documents);
  });
});

describe('an unpaged read', () => {
  const keys = 24;

  async function memberWithKeys() {
    const member = await limitedMember();
    for (let i = 0; i < keys; i++)
      await member.client.call(kvService.put, { key: Buffer.from(`big/${i}`), value: Buffer.alloc(500 * KiB, i) });
    return member;
  }

  test('is served if it fits in the free memory once, and is rejected otherwise', async () => {
    const { port, client } = await memberWithKeys();
    processMemory.spareBytes = 17 * MiB;
    expect(JSON.parse((await get(port, '/v1/kv/big/?recurse')).text)).toHaveLength(keys);

    processMemory.spareBytes = 0;
    expect(await get(port, '/v1/kv/big/?recurse&pretty')).toMatchObject({
      status: 500,
      text: expect.stringContaining('too little free memory'),
    });
    processMemory.spareBytes = 0;
    const byValue = {
      key: Buffer.from('big/'),
      range_end: Buffer.from('big0'),
      sort_target: 4,
      sort_order: 1,
      keys_only: true,
    } as const;
    expect((await client.failure(kvService.range, byValue)).code).toBe(8);
    processMemory.spareBytes = 0;
    expect((await client.call(kvService.range, { ...byValue, limit: 1 })).kvs).toHaveLength(1);
    expect(JSON.parse((await get(port, '/v1/kv/big/?keys')).text)).toHaveLength(keys);
    expect(JSON.parse((await get(port, '/v1/kv/big/1?recurse')).text)).toHaveLength(11);
    expect(processMemory.claimedBytes).toBe(0);
  });

  test('in an etcd write is never sent incomplete', async () => {
    const budget = processMemory.budget.bind(processMemory);
    vi.spyOn(processMemory, 'budget').mockImplementation((name) => (name === 'etcdResponseBytes' ? MiB : budget(name)));
    const { client } = await memberWithKeys();
    const all = { key: Buffer.from('big/'), range_end: Buffer.from('big0') };
    const success = [{ request_put: { key: Buffer.from('other') } }, { request_range: all }];
    // The third value is the first that does not fit.
    const tooLarge = /at least 153\d{4} bytes/;
    expect((await client.failure(kvService.txn, { success })).text).toMatch(tooLarge);
    expect((await client.failure(kvService.deleteRange, { ...all, prev_kv: true })).text).toMatch(tooLarge);
    expect((await client.call(kvService.range, all)).kvs).toEqual([]);
  });

  test('of etcd shares the budget with other streams', async () => {
    const { port, client } = await limitedMember({ responseBufferBytes: 3 * MiB });
    for (let i = 0; i < 6; i++)
      await client.call(kvService.put, { key: Buffer.from(`k${i}`), value: Buffer.alloc(400 * KiB) });
    const read = async (): Promise<number> => {
      const reader = new ApiClient(port);
      onTestFinished(() => reader.close());
      let count = 0;
      for await (const { range_response } of reader.serverStream(kvService.rangeStream, {
        key: Buffer.from('k'),
        range_end: Buffer.from('l'),
      }))
        count += range_response.kvs.length;
      return count;
    };
    expect(new Set(await Promise.all(Array.from({ length: 20 }, read)))).toEqual(new Set([6]));
  });
});
