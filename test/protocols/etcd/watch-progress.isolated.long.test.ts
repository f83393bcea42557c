/** Progress notifications of etcd watches must never overtake events (etcd #15220, #20221). */
import { afterEach, describe, expect, it, vi } from 'vitest';
import { keyOfText, NO_LEASE } from '../../../src/base/ids.js';
import { EtcdWatchStream } from '../../../src/protocols/etcd/watch-stream.js';
import type { RevisionChanges } from '../../../src/replica/watch/types.js';
import { WatchRequest, WatchResponse } from '../../../src/wire/proto/gen/etcd.js';
import { FakeReplica } from '../../support/fake-replica.js';
import { streamingCall } from '../../support/streaming-call.js';
import { until } from '../../support/until.js';
import { freezeClock, TestStream } from '../quorate/watch-fixture.js';
import { compact, EtcdPort, short } from './watch-fixture.js';

let etcd: EtcdPort;

afterEach(async () => {
  vi.useRealTimers();
  await etcd.stop();
});

/** Returns a replica whose history reads block until `release` is called. */
function slowHistory(): { replica: FakeReplica; release: () => void } {
  const replica = new FakeReplica({ recentBytes: 0 });
  const { history } = replica.hub;
  const read = history.read.bind(history);
  let release: () => void = () => {};
  const released = new Promise<void>((resolve) => {
    release = resolve;
  });
  vi.spyOn(history, 'read').mockImplementation(async (...range): Promise<readonly RevisionChanges[]> => {
    await released;
    return read(...range);
  });
  return { replica, release };
}

describe('a progress request', () => {
  it('is answered for the whole stream with the current revision', async () => {
    etcd = await EtcdPort.start();
    const watch = etcd.watch();
    await watch.created('a');
    await watch.created('b');
    await etcd.put('c', '1');
    watch.requestProgress();
    watch.requestProgress();
    expect(await watch.next(2)).toEqual(['-1@2', '-1@2']);
    await etcd.put('a', '1');
    watch.requestProgress();
    expect(await watch.next(2)).toEqual(['0@3 a=1', '-1@3']);
  });

  it('is answered on a stream without watches', async () => {
    etcd = await EtcdPort.start();
    const watch = etcd.watch();
    await etcd.put('a', '1');
    watch.requestProgress();
    expect(await watch.next(1)).toEqual(['-1@2']);
  });

  it('waits for watches that are catching up', async () => {
    const { replica, release } = slowHistory();
    etcd = await EtcdPort.start({}, replica);
    const watch = etcd.watch();
    await etcd.put('a', '1');
    await watch.created('b');
    watch.create('a', { start_revision: 2 });
    watch.requestProgress();
    watch.requestProgress();
    await etcd.put('b', '1');
    expect(await watch.next(2)).toEqual(['1@2 created', '0@3 b=1']);
    await etcd.put('c', '1');
    release();
    expect(await watch.next(2)).toEqual(['1@4 a=1', '-1@4']);
    watch.requestProgress();
    expect(await watch.next(1)).toEqual(['-1@4']);
  });

  it('stops waiting for a canceled watch', async () => {
    const { replica } = slowHistory();
    etcd = await EtcdPort.start({}, replica);
    const watch = etcd.watch();
    await etcd.put('a', '1');
    await watch.created('a', { start_revision: 2 });
    watch.requestProgress();
    watch.cancelWatch('0');
    expect(await watch.next(2)).toEqual(['0@2 canceled', '-1@2']);
  });

  it('does not wait for a watch that a compaction has ended', async () => {
    etcd = await EtcdPort.start();
    const watch = etcd.watch();
    await etcd.put('a', '1');
    compact(etcd.replica, 2);
    await watch.created('a');
    watch.create('a', { start_revision: 1 });
    await watch.take(2);
    watch.requestProgress();
    expect(await watch.next(1)).toEqual(['-1@2']);
  });

  it('is not answered while a watch starts at a future revision', async () => {
    etcd = await EtcdPort.start();
    const watch = etcd.watch();
    await watch.created('a', { start_revision: 3 });
    watch.requestProgress();
    await etcd.put('a', '2');
    await etcd.put('a', '3');
    expect(await watch.next(1)).toEqual(['0@3 a=3']);
    watch.requestProgress();
    expect(await watch.next(1)).toEqual(['-1@3']);
  });
});

describe('progress_notify', () => {
  it('notifies only idle watches that request it, under their own ID', async () => {
    etcd = await EtcdPort.start({ progressMs: 50 });
    const watch = etcd.watch();
    await watch.created('a');
    await watch.created('a', { progress_notify: true });
    await etcd.put('b', '1');
    await until('the watch reports revision 2', async () => (await watch.next(1))[0] === '1@2');
    expect(await watch.next(2)).toEqual(['1@2', '1@2']);
  });

  it('is skipped in an interval with an event', async () => {
    freezeClock();
    etcd = await EtcdPort.start();
    const { replica } = etcd;
    const stream = new TestStream();
    const fail = vi.fn();
    const watches = new EtcdWatchStream(streamingCall(replica, stream, fail), 1_000, { cancel() {} });
    const request = { create_request: { key: Buffer.from('a'), progress_notify: true } };
    watches.onMessage(WatchRequest.decode(WatchRequest.encode(request)));
    const put = (key: string): void => {
      const no = { prevKv: false, ignoreValue: false, ignoreLease: false };
      replica.apply({ kind: 'put', key: keyOfText(key), value: Buffer.from('1'), lease: NO_LEASE, ...no });
    };
    const heard = (ms: number): string[] => {
      vi.advanceTimersByTime(ms);
      return stream.messages.splice(0).map((message) => short(WatchResponse.decode(message)));
    };
    expect(heard(999)).toEqual(['0@1 created']);
    expect(heard(1)).toEqual(['0@1']);
    put('a');
    put('b');
    expect(heard(1_000)).toEqual(['0@2 a=1']);
    expect(heard(1_000)).toEqual(['0@3']);
    watches.cancel();
    expect(heard(5_000)).toEqual([]);
    expect(fail).not.toHaveBeenCalled();
  });

  it('is silent while the watch catches up or before its start revision', async () => {
    const { replica, release } = slowHistory();
    etcd = await EtcdPort.start({ progressMs: 20 }, replica);
    const watch = etcd.watch();
    await etcd.put('a', '1');
    await watch.created('a', { start_revision: 2, progress_notify: true });
    await watch.created('a', { start_revision: 4, progress_notify: true });
    // This watch shows when intervals have passed.
    const other = etcd.watch();
    await other.created('a', { progress_notify: true });
    await other.take(3);
    expect(watch.messages).toEqual([]);
    release();
    expect((await watch.next(2))[0]).toBe('0@2 a=1');
    await etcd.put('b', '1');
    expect((await watch.take(5)).every(({ watch_id }) => watch_id === '0')).toBe(true);
    await etcd.put('b', '2');
    await until('the watch from revision 4 reports progress', async () => (await watch.next(1))[0] === '1@4');
  });
});
