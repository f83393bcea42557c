/** etcd watches under stress: large revisions, slow clients and leader loss. */
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { keyOfText, NO_LEASE } from '../../../src/base/ids.js';
import { limits } from '../../../src/base/limits.js';
import { seededRandom } from '../../../src/base/random.js';
import type { Operation } from '../../../src/core/machine/types.js';
import { EtcdWatchStream } from '../../../src/protocols/etcd/watch-stream.js';
import { kvService, WatchRequest, type WatchRequestIn, WatchResponse } from '../../../src/wire/proto/gen/etcd.js';
import { _mvccpb_Event_EventType as EventType } from '../../../src/wire/proto/gen/mvccpb/Event.js';
import { FakeReplica } from '../../support/fake-replica.js';
import { streamingCall } from '../../support/streaming-call.js';
import { until } from '../../support/until.js';
import { freezeClock, TestStream, turns } from '../quorate/watch-fixture.js';
import { compact, EtcdPort, short } from './watch-fixture.js';

describe('over the wire', () => {
  let etcd: EtcdPort;

  beforeEach(async () => {
    etcd = await EtcdPort.start({ leaderGraceMs: 20 });
  });

  afterEach(() => etcd.stop());

  /** Writes about `bytes` bytes in a single revision. */
  function putLargeRevision(bytes: number, prefix = 'k', value = Buffer.alloc(1 << 16, '.')): void {
    const success: Operation[] = [];
    for (let i = 0; i * value.length < bytes; i++) {
      const key = keyOfText(`${prefix}${String(i).padStart(3, '0')}`);
      success.push({ kind: 'put', key, value, lease: NO_LEASE, prevKv: false, ignoreValue: false, ignoreLease: false });
    }
    etcd.replica.apply({ kind: 'txn', compares: [], success, failure: [] });
  }

  it('a revision is sent in one message, however large', async () => {
    const watch = etcd.watch();
    await watch.created('k*');
    putLargeRevision(5 << 20);
    const [message] = await watch.take(1);
    expect(message?.events.map(({ kv }) => `${kv?.key}`)).toEqual(
      Array.from({ length: 80 }, (_, i) => `k${String(i).padStart(3, '0')}`),
    );
    expect(message?.fragment).toBe(false);
  });

  it('a revision is fragmented on request, with the fragment flag on all but the last message', async () => {
    const watch = etcd.watch();
    await watch.created('k*', { fragment: true });
    putLargeRevision(5 << 20);
    const messages = await watch.take(3);
    expect(messages.map(({ fragment }) => fragment)).toEqual([true, true, false]);
    expect(messages.map(({ header }) => header?.revision)).toEqual(['2', '2', '2']);
    const keys = messages.flatMap(({ events }) => events.map(({ kv }) => `${kv?.key}`));
    expect(keys).toEqual(Array.from({ length: 80 }, (_, i) => `k${String(i).padStart(3, '0')}`));
    for (const message of messages) {
      const { length } = WatchResponse.encode(message);
      expect(length).toBeLessThan(limits.watchFragmentBytes);
    }
    // Each fragment is as full as the limit allows.
    expect(messages[0]?.events.length).toBe(31);
    await etcd.put('k', 'small');
    expect(await watch.next(1)).toEqual(['0@3 k=small']);
  });

  it('a single event is never split', async () => {
    const watch = etcd.watch();
    await watch.created('a', { fragment: true, prev_kv: true });
    const value = Buffer.alloc(1_400_000, '.');
    await etcd.put('a', value);
    await etcd.put('a', value);
    const messages = await watch.take(2);
    expect(messages.map(({ fragment, events }) => [fragment, events.length])).toEqual([
      [false, 1],
      [false, 1],
    ]);
  });

  it('a stalled client blocks neither the member nor other clients, and misses nothing (etcd #17529)', async () => {
    const slow = etcd.watch();
    const quick = etcd.watch();
    await slow.created('k');
    await slow.created('k', { prev_kv: true });
    await quick.created('k');
    slow.pause();
    for (let i = 0; i < 300; i++) await etcd.put('k', `${i}:${'.'.repeat(20_000)}`);
    const seen = await quick.take(300);
    expect(seen.map(({ header }) => Number(header?.revision))).toEqual(Array.from({ length: 300 }, (_, i) => i + 2));
    slow.resume();
    const events = (id: string) =>
      slow.messages.filter(({ watch_id }) => watch_id === id).flatMap((message) => message.events);
    await until('the slow one has it all', () => events('0').length === 300 && events('1').length === 300);
    for (const id of ['0', '1'])
      expect(events(id).map(({ kv }) => `${kv?.value}`.split(':')[0])).toEqual(
        Array.from({ length: 300 }, (_, i) => String(i)),
      );
    expect(events('1')[299]?.prev_kv?.mod_revision).toBe('300');
  });

  it('a stream that requires a leader is rejected after a long time without one', async () => {
    etcd.replica.loseLeader();
    const watch = etcd.watch({ hasleader: 'true' });
    expect(await watch.end()).toBe('14 etcdserver: no leader');
    await etcd.watch().created('a');
    await etcd.watch({ hasleader: 'false' }).created('a');
  });

  it('only streams that require a leader end when the member loses it', async () => {
    const watch = etcd.watch({ hasleader: 'true' });
    const other = etcd.watch();
    await watch.created('a');
    await other.created('a');
    etcd.replica.loseLeader();
    expect(await watch.end()).toBe('14 etcdserver: no leader');
    expect(etcd.replica.hub.size).toBe(1);
    await etcd.put('a', '1');
    expect(await other.next(1)).toEqual(['0@2 a=1']);
  });

  it('a stream ends when the member stops', async () => {
    const watch = etcd.watch();
    await watch.created('a');
    etcd.stopStreams();
    expect(await watch.end()).toBe('14 etcdserver: server stopped');
    expect(etcd.replica.hub.size).toBe(0);
  });

  it('watches end with their stream', async () => {
    const watch = etcd.watch();
    for (let i = 0; i < 3; i++) await watch.created('a', { progress_notify: true });
    watch.cancel();
    await until('no watch is left', () => etcd.replica.hub.size === 0);
  });

  it('undecodable bytes end the stream with a descriptive error', async () => {
    expect(await etcd.garbage('/etcdserverpb.Watch/Watch')).toMatch(/^3 etcdserver: cannot decode the request/);
  });

  it('a large range deletion arrives in one message, with previous values', async () => {
    for (let i = 0; i < 30; i++) putLargeRevision(700, `${i}-`, Buffer.from('before!'));
    const watch = etcd.watch();
    await watch.created('..', { prev_kv: true });
    await watch.created('..');
    const { deleted } = await etcd.call(kvService.deleteRange, { key: Buffer.of(0), range_end: Buffer.of(0) });
    await etcd.put('a', 'after');
    for (const id of ['0', '1']) {
      const messages = () => watch.messages.filter(({ watch_id }) => watch_id === id);
      const events = () => messages().flatMap((message) => message.events);
      await until(`watch ${id} has the put`, () => events().some(({ kv }) => `${kv?.value}` === 'after'));
      expect(events()).toHaveLength(Number(deleted) + 1);
      // A watch that waited for the other's encoding is catching up, so the put may share the deletion's message.
      const deletions = messages()[0]?.events.filter(({ type }) => type === EventType.DELETE) ?? [];
      expect(deletions).toHaveLength(Number(deleted));
      const keys = deletions.map(({ kv }) => `${kv?.key}`);
      expect(keys).toEqual([...keys].sort());
      expect(deletions.every(({ prev_kv }) => (prev_kv?.value.length ?? 0) === (id === '0' ? 7 : 0))).toBe(true);
    }
  });
});

describe('a stream with a slow client', () => {
  let replica: FakeReplica;
  let stream: TestStream;
  let watches: EtcdWatchStream;
  let isPaused: boolean;
  const seeds = Array.from({ length: 30 }, (_, i) => i + 1);
  const failures: unknown[] = [];

  beforeEach(() => {
    replica = new FakeReplica({ recentBytes: 4_000 });
    stream = new TestStream();
    isPaused = false;
    const input = {
      pause: () => {
        isPaused = true;
      },
      resume: () => {
        isPaused = false;
      },
    };
    const leader = { cancel() {} };
    const fail = (thrown: unknown): void => void failures.push(thrown);
    watches = new EtcdWatchStream(streamingCall(replica, stream, fail, input), 600_000, leader);
  });

  afterEach(() => {
    vi.useRealTimers();
    watches.cancel();
    replica.hub.close();
    expect(failures.splice(0)).toEqual([]);
  });

  function send(request: WatchRequestIn): void {
    watches.onMessage(WatchRequest.decode(WatchRequest.encode(request)));
  }

  function create(key: string, options: WatchRequestIn['create_request'] = {}): void {
    send({ create_request: { key: Buffer.from(key), ...options } });
  }

  function put(key: string, value: string): void {
    const [lease, no] = [NO_LEASE, { prevKv: false, ignoreValue: false, ignoreLease: false }];
    replica.apply({ kind: 'put', key: keyOfText(key), value: Buffer.from(value), lease, ...no });
  }

  const received = (): string[] => stream.messages.splice(0).map((message) => short(WatchResponse.decode(message)));

  it('buffers no more than its queue limit plus the data in flight', async () => {
    stream.capacity = 10_000;
    create('a');
    create('b');
    const value = '.'.repeat(1_000);
    for (let i = 0; i < 200; i++) {
      put('a', value);
      put('b', value);
      if (i % 10 === 0) await turns(3);
    }
    expect(isPaused).toBe(true);
    expect(stream.peak).toBeLessThan(12_000);
    const revisions = { 0: [] as number[], 1: [] as number[] };
    for (let i = 0; i < 200; i++) {
      for (const message of stream.messages.splice(0)) {
        const { watch_id, events } = WatchResponse.decode(message);
        for (const { kv } of events) revisions[watch_id === '0' ? 0 : 1].push(Number(kv?.mod_revision));
      }
      stream.drain();
      await turns(3);
    }
    // The events gathered for a catch-up message are bounded too.
    expect(stream.peak).toBeLessThan(10_000 + limits.watchHeldBytes);
    expect(revisions[0]).toEqual(Array.from({ length: 200 }, (_, i) => 2 * i + 2));
    expect(revisions[1]).toEqual(Array.from({ length: 200 }, (_, i) => 2 * i + 3));
    expect(isPaused).toBe(false);
  });

  it('learns of a compaction that overtook it when it resumes reading', async () => {
    stream.capacity = 10;
    create('a');
    put('a', '.'.repeat(5_000));
    put('a', '.'.repeat(5_000));
    compact(replica, 3);
    await turns();
    expect(received()).toEqual(['0@1 created']);
    stream.drain();
    await turns();
    expect(received()).toEqual(['0@0 canceled compacted 3']);
  });

  it('gets a progress notification only after it has read all events', async () => {
    create('a');
    put('a', '1');
    stream.capacity = 1;
    put('a', '2');
    put('a', '3');
    expect(received()).toEqual(['0@1 created', '0@2 a=1', '0@3 a=2']);
    send({ progress_request: {} });
    await turns();
    expect(received()).toEqual([]);
    stream.capacity = Number.POSITIVE_INFINITY;
    stream.drain();
    await turns();
    expect(received()).toEqual(['0@4 a=3', '-1@4']);
  });

  it('gets responses in order to requests sent during backpressure', async () => {
    stream.capacity = 1;
    create('a');
    create('b');
    send({ progress_request: {} });
    put('b', '1');
    expect(received()).toEqual(['0@1 created']);
    const messages: string[] = [];
    for (let i = 0; i < 4; i++) {
      stream.drain();
      await turns();
      messages.push(...received());
    }
    expect(messages).toEqual(['1@1 created', '1@2 b=1', '-1@2']);
  });

  it('still gets its buffered events when a compaction ends the watch', async () => {
    freezeClock();
    for (const value of ['1', '2', '3']) put('a', value.repeat(5_000));
    const { history } = replica.hub;
    const read = history.read.bind(history);
    let release: () => void = () => {};
    const released = new Promise<void>((resolve) => {
      release = resolve;
    });
    const slow = vi.spyOn(history, 'read');
    slow.mockImplementationOnce((after, upTo) => read(after, upTo, 1));
    slow.mockImplementationOnce(async (...range) => {
      await released;
      return read(...range);
    });
    create('a', { start_revision: 2 });
    await turns();
    compact(replica, 4);
    release();
    await turns();
    expect(slow).toHaveBeenCalledTimes(2);
    expect(received()).toEqual(['0@4 created', `0@2 a=${'1'.repeat(5_000)}`, '0@0 canceled compacted 4']);
  });

  it.each(seeds)('gets a large revision whole and before the next, through stalls: seed %i', async (seed) => {
    const random = seededRandom(seed);
    for (let i = 0; i < 700; i++) put(`a${String(i).padStart(3, '0')}`, 'before');
    create('a', { range_end: Buffer.from('b'), prev_kv: true });
    create('a', { range_end: Buffer.from('b') });
    received();
    let now = performance.now();
    const stallRate = random() / 3;
    const clock = vi.spyOn(performance, 'now').mockImplementation(() => {
      if (random() < stallRate) now += 6;
      return now;
    });
    const [key, end] = [keyOfText('a'), keyOfText('b')];
    replica.apply({ kind: 'deleteRange', key, end, prevKv: false });
    await turns(Math.floor(random() * 3));
    put('a', 'after');
    send({ progress_request: {} });
    await turns(100);
    clock.mockRestore();
    const messages = stream.messages.splice(0).map((message) => WatchResponse.decode(message));
    for (const id of ['0', '1']) {
      const own = messages.filter(({ watch_id }) => watch_id === id);
      expect(own[0]?.events.length).toBeGreaterThanOrEqual(700);
      const revisions = own.flatMap(({ events }) =>
        events.map(({ kv, prev_kv }) => `${kv?.mod_revision}${prev_kv?.value ?? ''}`),
      );
      const before = id === '0' ? 'before' : '';
      expect(revisions).toEqual([...Array.from({ length: 700 }, () => `702${before}`), '703']);
    }
    expect(messages.at(-1)).toMatchObject({ watch_id: '-1', header: { revision: '703' } });
  });

  it('gets the remaining fragments of a revision as it reads', async () => {
    create('a', { range_end: Buffer.from('b'), fragment: true });
    stream.capacity = 1_000;
    const [lease, no] = [NO_LEASE, { prevKv: false, ignoreValue: false, ignoreLease: false }];
    const value = Buffer.alloc(1 << 20, '.');
    const success = Array.from({ length: 6 }, (_, i): Operation => {
      return { kind: 'put', key: keyOfText(`a${i}`), value, lease, ...no };
    });
    replica.apply({ kind: 'txn', compares: [], success, failure: [] });
    put('a', 'after');
    const seen: string[] = [];
    for (let i = 0; i < 8; i++) {
      await turns(3);
      expect(stream.messages.length).toBeLessThanOrEqual(2);
      for (const message of stream.messages.splice(0)) {
        const { events, fragment, header } = WatchResponse.decode(message);
        seen.push(`${header?.revision} ${events.map(({ kv }) => kv?.key).join()}${fragment ? ' ...' : ''}`);
      }
      stream.drain();
    }
    expect(seen).toEqual(['1 ', '2 a0 ...', '2 a1 ...', '2 a2 ...', '2 a3 ...', '2 a4 ...', '2 a5', '3 a']);
  });

  it('serves its watches round-robin', async () => {
    stream.capacity = 1;
    for (const key of ['a', 'b', 'c']) {
      create(key);
      stream.drain();
    }
    for (let i = 0; i < 20; i++) for (const key of ['a', 'b', 'c']) put(key, String(i));
    received();
    const first = new Set<string>();
    for (let i = 0; i < 8; i++) {
      stream.drain();
      await turns(5);
      for (const text of received()) first.add(text.split('@')[0] ?? '');
    }
    expect([...first].sort()).toEqual(['0', '1', '2']);
  });
});
