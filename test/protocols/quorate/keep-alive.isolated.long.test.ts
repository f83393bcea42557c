import { once } from 'node:events';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { Code, QuorateError } from '../../../src/base/errors.js';
import type { LeaseId } from '../../../src/base/ids.js';
import { ANONYMOUS, NO_LEASE } from '../../../src/base/ids.js';
import { limits } from '../../../src/base/limits.js';
import type { LeaseKeepAliveCommand } from '../../../src/core/machine/commands/lease-keep-alive.js';
import { Permissions } from '../../../src/core/model/permissions.js';
import { nativeKeepAlive } from '../../../src/protocols/quorate/keep-alive-messages.js';
import { KeepAliveBatcher, KeepAliveStream } from '../../../src/server/grpc/keep-alive.js';
import {
  type KeepAliveRequest,
  type KeepAliveRequestIn,
  KeepAliveResponse,
  registryService,
} from '../../../src/wire/proto/gen/quorate.js';
import { type Api, collect, startApi } from '../../server/api-client.js';
import { FakeReplica } from '../../support/fake-replica.js';
import { until } from '../../support/until.js';
import { freezeClock, turns } from './watch-fixture.js';

const nextTurn = () => new Promise((resolve) => setImmediate(resolve));

describe('over gRPC', () => {
  let api: Api;
  beforeEach(async () => {
    api = await startApi();
    for (const id of ['a1', 'a2']) api.replica.apply({ kind: 'leaseGrant', id: id as LeaseId, ttlMs: 5_000 });
  });
  afterEach(() => api.stop());

  test('responds in order, with TTL 0 for an unknown lease, and ends on half-close', async () => {
    const stream = api.client.bidi(registryService.keepAlive);
    const collected = collect(stream);
    for (const lease of ['a1', 'bad', 'a2', 'a1']) stream.write({ lease });
    stream.end();
    const { messages, error } = await collected;
    expect(error).toBeUndefined();
    expect(messages.map(({ lease, ttlMs }) => [lease, ttlMs])).toEqual([
      ['a1', 5_000],
      ['bad', 0],
      ['a2', 5_000],
      ['a1', 5_000],
    ]);
    expect(messages[0]?.header).toMatchObject({ clusterId: 77, memberId: 1, revision: api.replica.machine.revision });
  });

  test('a lease that is kept alive does not expire', async () => {
    const stream = api.client.bidi(registryService.keepAlive);
    for (let i = 0; i < 3; i++) {
      api.replica.advance(4_000);
      stream.write({ lease: 'a1' });
      const [{ ttlMs }] = (await once(stream, 'data')) as [{ ttlMs: number }];
      expect(ttlMs).toBe(5_000);
    }
    expect(api.replica.machine.leaseIds()).toEqual(['a1']);
    stream.end();
    await once(stream, 'end');
  });

  test('a malformed lease ends the stream with INVALID_FIELD', async () => {
    const stream = api.client.bidi(registryService.keepAlive);
    const collected = collect(stream);
    stream.write({ lease: 'NOT HEX' });
    expect((await collected).error).toMatchObject({ code: Code.INVALID_ARGUMENT, reason: 'INVALID_FIELD' });
  });

  test('notifies an owner whose instance was taken over or removed', async () => {
    const instance = { namespace: 'prod', service: 'compute', id: 'c-1' };
    const join = () =>
      api.client.call(registryService.register, { instance: { ...instance, address: '10.0.0.1' }, ttlMs: 5_000 });
    const ask = async (requests: readonly KeepAliveRequestIn[]) => {
      const stream = api.client.bidi(registryService.keepAlive);
      const collected = collect(stream);
      for (const request of requests) stream.write(request);
      stream.end();
      return (await collected).messages.map(({ ttlMs, replaced }) => [ttlMs, replaced]);
    };
    const { lease: old } = await join();
    expect(await ask([{ lease: old, instance }])).toEqual([[5_000, false]]);
    const { lease: newest } = await join();
    // The second request omits the instance, as clients of the first release do.
    expect(await ask([{ lease: old, instance }, { lease: old }, { lease: newest, instance }])).toEqual([
      [5_000, true],
      [5_000, false],
      [5_000, false],
    ]);
    expect(await ask([{ lease: 'abc', instance }, { lease: 'abc' }])).toEqual([
      [0, true],
      [0, false],
    ]);
    await api.client.call(registryService.deregister, instance);
    expect(await ask([{ lease: old, instance }, { lease: old }])).toEqual([
      [0, false],
      [5_000, false],
    ]);
  });

  test('releases pending keep-alives when the client cancels', async () => {
    api.replica.quorum = false;
    const stream = api.client.bidi(registryService.keepAlive);
    const collected = collect(stream);
    stream.write({ lease: 'a1' });
    await until('it waits', () => api.replica.waiting === 1);
    stream.cancel();
    expect((await collected).error?.code).toBe(Code.CANCELLED);
    api.replica.quorum = true;
    await until('it is done', () => api.replica.waiting === 0);
  });
});

/** A fake stream that records writes and has a configurable capacity. */
class Recorder {
  readonly caller = { principal: ANONYMOUS };
  readonly leases: string[] = [];
  ended: QuorateError | 'in order' | undefined;
  paused = false;
  room = Number.POSITIVE_INFINITY;
  drained: () => void = () => {};

  write(message: Buffer): boolean {
    this.leases.push(KeepAliveResponse.decode(message).lease);
    return --this.room > 0;
  }
  onDrain(callback: () => void): void {
    this.drained = callback;
  }
  end(error?: QuorateError): void {
    this.ended ??= error ?? 'in order';
  }
  pause(): void {
    this.paused = true;
  }
  resume(): void {
    this.paused = false;
  }
}

describe('batches', () => {
  let replica: FakeReplica;
  let batcher: KeepAliveBatcher;
  beforeEach(() => {
    replica = new FakeReplica();
    batcher = new KeepAliveBatcher(replica);
  });
  afterEach(() => replica.hub.close());

  function open(): { recorder: Recorder; conversation: KeepAliveStream<KeepAliveRequest> } {
    const recorder = new Recorder();
    return {
      recorder,
      conversation: new KeepAliveStream(
        nativeKeepAlive({ machine: replica.machine, replica, permissions: Permissions.all }),
        batcher,
        recorder,
      ),
    };
  }

  const batches = () => replica.submitted.map((command) => (command as LeaseKeepAliveCommand).ids.length);
  const request = (i: number): KeepAliveRequest => ({ lease: (i + 1).toString(16), instance: null, lock: '' });

  test('combine the requests of all streams from one event loop turn', async () => {
    const streams = [open(), open(), open()];
    for (const [i, { conversation }] of streams.entries()) conversation.onMessage(request(i));
    await until('all responses have arrived', () => streams.every(({ recorder }) => recorder.leases.length === 1));
    expect(batches()).toEqual([3]);
    streams[0]?.conversation.onMessage(request(0));
    await until('the response arrives', () => streams[0]?.recorder.leases.length === 2);
    expect(batches()).toEqual([3, 1]);
  });

  test('combine requests that arrive shortly after the previous batch', async () => {
    const { recorder, conversation } = open();
    conversation.onMessage(request(0));
    await until('the response arrives', () => recorder.leases.length === 1);
    conversation.onMessage(request(1));
    await nextTurn();
    await nextTurn();
    conversation.onMessage(request(2));
    await until('the responses arrive', () => recorder.leases.length === 3);
    expect(batches()).toEqual([1, 2]);
  });

  describe('after a recent batch', () => {
    beforeEach(freezeClock);
    afterEach(() => vi.useRealTimers());

    /** Returns how long a keep-alive waits, if its stream has paused and another stream's batch has just been sent. */
    async function waitOf(ttlMs: number, pauseMs: number): Promise<number> {
      const { result } = replica.apply({ kind: 'register', ...name, json, lease: NO_LEASE, ttlMs });
      const renewal = { lease: result.kind === 'register' ? result.lease : '', instance: null, lock: '' };
      const { conversation } = open();
      conversation.onMessage(renewal);
      await turns();
      await vi.advanceTimersByTimeAsync(pauseMs);
      open().conversation.onMessage(request(0));
      await turns();
      const sentAt = performance.now();
      conversation.onMessage(renewal);
      while (batches().length < 3) await vi.advanceTimersByTimeAsync(10);
      return performance.now() - sentAt;
    }
    const name = { namespace: 'ns', service: 'web', instance: 'a' };
    const json = Buffer.from(JSON.stringify({ namespace: 'ns', service: 'web', id: 'a' }));

    test.each([
      ['at most half a second', 600_000, 200_000, 500],
      ['a twentieth of the remaining TTL', 4_000, 10_000, 200],
      ["a twentieth of the caller's own pause", 30_000, 2_000, 100],
      ['only briefly if the caller renews in a loop', 30_000, 100, 50],
    ])('wait %s', async (_what, ttlMs, pauseMs, waitMs) => {
      expect(await waitOf(ttlMs, pauseMs)).toBe(waitMs);
    });
  });

  test('are limited in size', async () => {
    const { recorder, conversation } = open();
    const count = limits.keepAlivesPerCommand + 1;
    for (let i = 0; i < count; i++) conversation.onMessage(request(i));
    await until('all responses have arrived', () => recorder.leases.length === count);
    expect(batches()).toEqual([limits.keepAlivesPerCommand, 1]);
    expect(recorder.leases).toEqual(Array.from({ length: count }, (_, i) => request(i).lease));
  });

  test('that fail end only their own streams', async () => {
    const failing = open();
    const other = open();
    failing.conversation.onMessage(request(0));
    const error = new QuorateError('NO_QUORUM', 'no quorum');
    replica.submit = (_command, _id, _deadline, done) => {
      done(error, undefined);
      return { cancel() {} };
    };
    await nextTurn();
    await nextTurn();
    expect(failing.recorder.ended).toBe(error);
    expect(other.recorder.ended).toBeUndefined();
  });

  test('have a five-second deadline', async () => {
    const { conversation } = open();
    let deadline = 0;
    replica.submit = (_command, _id, deadlineMs) => {
      deadline = deadlineMs;
      return { cancel() {} };
    };
    const before = performance.now();
    conversation.onMessage(request(0));
    await until('it is submitted', () => deadline > 0);
    expect(deadline - before).toBeGreaterThanOrEqual(limits.keepAliveDeadlineMs);
    expect(deadline).toBeLessThanOrEqual(performance.now() + limits.keepAliveDeadlineMs);
  });

  test('a stream is paused while too many of its requests are pending', async () => {
    replica.quorum = false;
    const { recorder, conversation } = open();
    for (let i = 0; i < limits.keepAlivesPerStream; i++) conversation.onMessage(request(i));
    expect(recorder.paused).toBe(true);
    replica.quorum = true;
    await until('all responses have arrived', () => recorder.leases.length === limits.keepAlivesPerStream);
    expect(recorder.paused).toBe(false);
  });

  test('a stream is paused while its client does not read the responses', async () => {
    const { recorder, conversation } = open();
    recorder.room = 1;
    conversation.onMessage(request(0));
    conversation.onMessage(request(1));
    await until('one response arrives', () => recorder.leases.length === 1);
    expect(recorder.paused).toBe(true);
    await nextTurn();
    expect(recorder.leases).toHaveLength(1);
    recorder.room = Number.POSITIVE_INFINITY;
    recorder.drained();
    expect(recorder.leases).toHaveLength(2);
    expect(recorder.paused).toBe(false);
  });
});
