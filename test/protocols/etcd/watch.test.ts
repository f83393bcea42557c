/**
 * `etcdserverpb.Watch` over gRPC. The rules come from etcd's API guarantees and the observed behavior of etcd 3.4 and
 * 3.5.
 */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { kvService } from '../../../src/wire/proto/gen/etcd.js';
import { _etcdserverpb_WatchCreateRequest_FilterType as FilterType } from '../../../src/wire/proto/gen/etcdserverpb/WatchCreateRequest.js';
import { compact, EtcdPort, type WatchClient } from './watch-fixture.js';

let etcd: EtcdPort;
let watch: WatchClient;

beforeEach(async () => {
  etcd = await EtcdPort.start();
  watch = etcd.watch();
});

afterEach(() => etcd.stop());

const { NOPUT, NODELETE } = FilterType;
const noPut = { filters: [NOPUT] };
const noDelete = { filters: [NODELETE] };

describe('a watch', () => {
  it('is confirmed with the current revision and then gets one message per revision', async () => {
    await etcd.put('a', 'before');
    watch.create('a');
    expect(await watch.next(1)).toEqual(['0@2 created']);
    await etcd.put('a', '1');
    await etcd.put('b', 'not watched');
    await etcd.put('a', '2');
    await etcd.delete('a');
    expect(await watch.next(3)).toEqual(['0@3 a=1', '0@5 a=2', '0@6 -a']);
  });

  it('reports all fields for a put, and only the key and revision for a delete', async () => {
    await etcd.grant('77');
    await watch.created('a');
    await etcd.put('a', '1');
    await etcd.put('a', '', '77');
    await etcd.delete('a');
    const [put, again, deleted] = (await watch.take(3)).map(({ events }) => ({ ...events[0] }));
    const key = Buffer.from('a');
    const [value, none] = [Buffer.from('1'), Buffer.alloc(0)];
    const times = { create_revision: '2', lease: '0' };
    expect(put).toMatchObject({ kv: { key, value, mod_revision: '2', version: '1', ...times } });
    expect(again).toMatchObject({ kv: { key, value: none, mod_revision: '3', version: '2', ...times, lease: '77' } });
    const gone = { key, value: none, create_revision: '0', mod_revision: '4', version: '0', lease: '0' };
    expect(deleted).toMatchObject({ type: 1, kv: gone });
    expect(deleted?.prev_kv ?? null).toBeNull();
  });

  it('gets a revision atomically in operation order, and a range deletion in key order', async () => {
    await watch.created('t*');
    const put = (key: string) => ({ request_put: { key: Buffer.from(key), value: Buffer.from('1') } });
    await etcd.call(kvService.txn, { success: [put('t3'), put('x'), put('t1'), put('t2')] });
    await etcd.delete('a', 'z');
    expect(await watch.next(2)).toEqual(['0@2 t3=1 t1=1 t2=1', '0@3 -t1 -t2 -t3']);
  });

  it('covers a key, a range, an open-ended range or all keys', async () => {
    for (const keys of ['b', 'a..c', 'b..', '..']) await watch.created(keys);
    for (const key of ['a', 'b', 'c']) await etcd.put(key);
    const heard = (await watch.next(8)).sort();
    expect(heard).toEqual(['0@3 b=', '1@2 a=', '1@3 b=', '2@3 b=', '2@4 c=', '3@2 a=', '3@3 b=', '3@4 c=']);
  });

  it('continues after the client half-closes', async () => {
    await watch.created('a');
    watch.halfClose();
    await etcd.put('a', '1');
    expect(await watch.next(1)).toEqual(['0@2 a=1']);
    expect(watch.ended).toBeUndefined();
  });

  it('sees the keys of the native services', async () => {
    await watch.created('/quorate/*');
    const json = Buffer.from('{}');
    const words = { namespace: 'ns', service: 'web', instance: '1', ttlMs: 60_000, lease: '' as never };
    etcd.replica.apply({ kind: 'register', json, ...words });
    expect(await watch.next(1)).toEqual(['0@2 /quorate/registry/ns/web/1={"health":"PASSING","status":"UP"}']);
  });
});

describe('watch IDs', () => {
  it('count up from 0, are not reused, and may be chosen by the client', async () => {
    expect(await watch.created('a')).toBe('0');
    expect(await watch.created('a', { watch_id: 2 })).toBe('2');
    expect(await watch.created('a', { watch_id: '-9223372036854775808' })).toBe('-9223372036854775808');
    expect(await watch.created('a')).toBe('1');
    watch.cancelWatch('1');
    await watch.take(1);
    expect(await watch.created('a')).toBe('3');
  });

  it('are rejected while in use, and free again after a cancel', async () => {
    await watch.created('a', { watch_id: 7 });
    watch.create('b', { watch_id: 7 });
    const rejected = '-1@1 created canceled "mvcc: duplicate watch ID provided on the WatchStream"';
    expect(await watch.next(1)).toEqual([rejected]);
    watch.cancelWatch('7');
    expect(await watch.next(1)).toEqual(['7@1 canceled']);
    expect(await watch.created('b', { watch_id: 7 })).toBe('7');
    await etcd.put('b', '1');
    expect(await watch.next(1)).toEqual(['7@2 b=1']);
  });

  it('are confirmed in request order', async () => {
    for (let i = 0; i < 50; i++) watch.create(i % 7 === 3 ? 'b..a' : 'a');
    const responses = await watch.take(50);
    let next = 0;
    for (const [i, { watch_id }] of responses.entries()) expect(watch_id).toBe(i % 7 === 3 ? '-1' : String(next++));
  });

  it('that are unknown are ignored in a cancel, as is an empty request', async () => {
    watch.cancelWatch('5');
    watch.send({});
    watch.create('a');
    expect(await watch.next(1)).toEqual(['0@1 created']);
  });

  it('get no events after a cancel', async () => {
    await watch.created('a');
    await watch.created('a');
    watch.cancelWatch('0');
    expect(await watch.next(1)).toEqual(['0@1 canceled']);
    await etcd.put('a', '1');
    expect(await watch.next(1)).toEqual(['1@2 a=1']);
    expect(etcd.replica.hub.size).toBe(1);
  });

  it('are scoped to their stream', async () => {
    const other = etcd.watch();
    expect([await watch.created('a'), await other.created('a')]).toEqual(['0', '0']);
    other.cancel();
    await etcd.put('a', '1');
    expect(await watch.next(1)).toEqual(['0@2 a=1']);
  });
});

describe('a range', () => {
  it('that is empty is rejected, regardless of the ID', async () => {
    await watch.created('a', { watch_id: 7 });
    for (const keys of ['b..a', 'b..b']) watch.create(keys, { watch_id: 7 });
    const rejected = '-1@1 created canceled "mvcc: watcher range is empty"';
    expect(await watch.next(2)).toEqual([rejected, rejected]);
  });

  it('without a key starts at the smallest key', async () => {
    await watch.created('');
    await watch.created('..b');
    await etcd.put('a', '1');
    await etcd.put('\0', '2');
    await etcd.put('b', '3');
    expect((await watch.next(3)).sort()).toEqual(['0@3 \0=2', '1@2 a=1', '1@3 \0=2']);
  });
});

describe('a start revision', () => {
  beforeEach(async () => {
    await etcd.put('a', '1');
    await etcd.put('b', '1');
    await etcd.put('a', '2');
    await etcd.delete('a');
  });

  it('in the past replays the history in one message whose header has the current revision', async () => {
    watch.create('a', { start_revision: 2 });
    expect(await watch.next(2)).toEqual(['0@5 created', '0@5 a=1 a=2 -a']);
    watch.create('a', { start_revision: 4 });
    expect(await watch.next(2)).toEqual(['1@5 created', '1@5 a=2 -a']);
    watch.create('a', { start_revision: 5 });
    expect(await watch.next(2)).toEqual(['2@5 created', '2@5 -a']);
    await etcd.put('a', '3');
    expect((await watch.next(3)).sort()).toEqual(['0@6 a=3', '1@6 a=3', '2@6 a=3']);
  });

  it('in the future delivers no earlier events (etcd #20221)', async () => {
    watch.create('a', { start_revision: 8 });
    watch.create('a', { start_revision: '9223372036854775807' });
    expect(await watch.next(2)).toEqual(['0@5 created', '1@5 created']);
    for (const value of ['6', '7', '8', '9']) await etcd.put('a', value);
    expect(await watch.next(2)).toEqual(['0@8 a=8', '0@9 a=9']);
  });

  it('that is compacted creates and then cancels the watch, and the stream stays open', async () => {
    compact(etcd.replica, 4);
    watch.create('a', { start_revision: 3 });
    expect(await watch.next(2)).toEqual(['0@5 created', '0@0 canceled compacted 4']);
    watch.create('a', { start_revision: 4 });
    expect(await watch.next(2)).toEqual(['1@5 created', '1@5 a=2 -a']);
  });

  it('equal to the compacted revision still delivers a deletion at that revision (etcd #18089, #19179)', async () => {
    await etcd.put('b', '2');
    compact(etcd.replica, 5);
    watch.create('a..c', { start_revision: 5 });
    expect(await watch.next(2)).toEqual(['0@6 created', '0@6 -a b=2']);
  });

  it('that is compacted keeps the watch ID in use until the client cancels it', async () => {
    compact(etcd.replica, 5);
    watch.create('a', { start_revision: 2, watch_id: 7 });
    await watch.take(2);
    watch.create('a', { watch_id: 7 });
    expect(await watch.next(1)).toEqual([
      '-1@5 created canceled "mvcc: duplicate watch ID provided on the WatchStream"',
    ]);
    watch.cancelWatch('7');
    expect(await watch.next(1)).toEqual(['7@5 canceled']);
    await watch.created('a', { watch_id: 7 });
  });

  it('that is negative is rejected without using an ID', async () => {
    watch.create('b', { start_revision: -1 });
    expect(await watch.next(1)).toEqual([expect.stringMatching(/^-1@5 created canceled.*has been compacted/)]);
    watch.create('b', {});
    expect(await watch.next(1)).toEqual(['0@5 created']);
  });
});

describe('filters', () => {
  it('drop puts, deletions or both, without sending empty messages', async () => {
    for (const options of [noPut, noDelete, { filters: [NOPUT, NODELETE] }]) await watch.created('a', options);
    await watch.created('a');
    await etcd.put('a', '1');
    await etcd.delete('a');
    expect((await watch.next(4)).sort()).toEqual(['0@3 -a', '1@2 a=1', '3@2 a=1', '3@3 -a']);
  });

  it('also apply to historical events', async () => {
    await etcd.put('a', '1');
    await etcd.delete('a');
    watch.create('a', { ...noPut, start_revision: 1 });
    expect(await watch.next(2)).toEqual(['0@3 created', '0@3 -a']);
  });
});

describe('prev_kv', () => {
  it('includes the previous version if there is one', async () => {
    await watch.created('a', { prev_kv: true });
    await watch.created('a');
    await etcd.put('a', '1');
    await etcd.put('a', '2');
    await etcd.delete('a');
    await etcd.put('a', '3');
    const heard = await watch.next(8);
    expect(heard.filter((text) => text.startsWith('0'))).toEqual(['0@2 a=1', '0@3 a=2[1]', '0@4 -a[2]', '0@5 a=3']);
    expect(heard.filter((text) => text.startsWith('1'))).toEqual(['1@2 a=1', '1@3 a=2', '1@4 -a', '1@5 a=3']);
  });

  it('includes all fields of the previous version', async () => {
    await etcd.put('a', '1');
    await etcd.put('a', '2');
    await watch.created('a', { prev_kv: true });
    await etcd.delete('a');
    const [message] = await watch.take(1);
    const key = Buffer.from('a');
    expect(message?.events[0]?.prev_kv).toMatchObject({
      key,
      value: Buffer.from('2'),
      create_revision: '2',
      mod_revision: '3',
      version: '2',
    });
  });

  it('of historical events is included unless it is compacted', async () => {
    for (const value of ['1', '2', '3', '4']) await etcd.put('a', value);
    compact(etcd.replica, 4);
    watch.create('a', { start_revision: 4, prev_kv: true });
    expect(await watch.next(2)).toEqual(['0@5 created', '0@5 a=3 a=4[3]']);
  });
});
