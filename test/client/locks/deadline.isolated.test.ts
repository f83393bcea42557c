/** When a holder must stop, and when a waiter may start, in virtual time. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { Lock } from '../../../src/client/index.js';
import { LockState } from '../../../src/wire/proto/gen/quorate/v1/LockState.js';
import { lockService, type WatchLockResponseIn } from '../../../src/wire/proto/gen/quorate.js';
import { until } from '../../support/until.js';
import { freezeTime, untilWithin } from '../../support/virtual-time.js';
import { FakeCluster, type FakeKeepAlive, type FakeStream } from '../fake-server.js';

const { LOCK_STATE_WAITING: WAITING, LOCK_STATE_HELD: HELD } = LockState;
const ttlMs = 9_000;
const header = { timelineId: 7 };
const granted = { header, lease: 'a', ttlMs, token: 5 };

let cluster: FakeCluster;
let renewals: FakeKeepAlive[];
let watches: FakeStream<WatchLockResponseIn>[];
let releases: number;

beforeEach(async () => {
  cluster = await FakeCluster.start(1);
  [renewals, watches, releases] = [[], [], 0];
  const member = cluster.member(0);
  member.onKeepAlive((_, stream) => void renewals.push(stream));
  member.onStream(lockService.watch, (_, stream) => void watches.push(stream));
  member.onUnary(lockService.release, (_, call) => {
    releases++;
    call.respond({});
  });
  freezeTime();
});
afterEach(() => cluster.stop());

/** @param responseMs how long the member takes to respond to Acquire */
async function start(state: LockState, responseMs = 0) {
  cluster.member(0).onUnary(lockService.acquire, (_, call) => {
    vi.advanceTimersByTime(responseMs);
    call.respond({ ...granted, state });
  });
  const outcome: { lock?: Lock; error?: unknown; abortedAt?: number } = {};
  const startedAt = performance.now();
  cluster
    .client({}, { pingMs: 600_000 })
    .lock('cron', { ttlMs })
    .then(
      (lock) => {
        outcome.lock = lock;
        lock.signal.addEventListener('abort', () => (outcome.abortedAt = performance.now() - startedAt));
      },
      (error: unknown) => (outcome.error = error),
    );
  await until('the watch opens', () => watches.length === 1);
  return outcome;
}

const renewal = (nth: number) => until(`keep-alive ${nth} arrives`, () => renewals[nth]);

it('aborts at nine tenths of the TTL after Acquire was sent, and keeps the key until release()', async () => {
  const outcome = await start(HELD, 2_000);
  vi.advanceTimersByTime(ttlMs);
  expect(outcome.abortedAt).toBe(8_100);
  expect(outcome.lock?.signal.reason).toMatchObject({ reason: 'LOCK_LOST' });
  await until('the watch is canceled', () => watches[0]?.cancelled);
  expect(releases).toBe(0);
  await outcome.lock?.release();
  expect(releases).toBe(1);
});

it('counts from when the last acknowledged keep-alive was sent, and then stops renewing', async () => {
  const outcome = await start(HELD);
  const { lock } = outcome;
  const before = lock?.expiresAt;
  vi.advanceTimersByTime(3_000);
  const stream = await renewal(0);
  vi.advanceTimersByTime(1_000);
  stream.write(granted);
  await until('the acknowledgment arrives', () => lock?.expiresAt !== before);
  vi.advanceTimersByTime(ttlMs);
  expect(outcome.abortedAt).toBe(3_000 + 8_100);
  await until('the keep-alive stream is closed', () => renewals.every((each) => each.cancelled));
});

it('is aborted after a pause, even before its timer has run', async () => {
  const { lock } = await start(HELD);
  const now = vi.spyOn(performance, 'now').mockReturnValue(performance.now() + 8_100);
  expect(lock?.signal.aborted).toBe(true);
  now.mockRestore();
});

it.each([
  ['its key is gone', { ...granted, ttlMs: 0 }, /key was deleted/],
  ['the cluster was restored', { ...granted, header: { timelineId: 8 } }, /restored/],
])('aborts when a keep-alive shows that %s', async (_, response, message) => {
  const outcome = await start(HELD);
  vi.advanceTimersByTime(3_000);
  (await renewal(0)).write(response);
  await until('the signal aborts', () => outcome.abortedAt);
  expect(outcome.lock?.signal.reason.message).toMatch(message);
});

it('does not win in a restored cluster', async () => {
  const outcome = await start(WAITING);
  watches[0]?.send({ header: { timelineId: 8 }, state: HELD });
  await until('the wait ends', () => outcome.error ?? outcome.lock);
  expect(outcome.error).toMatchObject({ reason: 'LOCK_LOST' });
});

it.each([
  ['wins if its lease has survived', ttlMs, { lock: { token: 5 } }],
  ['loses if its lease has expired', 0, { error: { reason: 'LOCK_LOST' } }],
])('a waiter that gets its turn after an outage first renews, and %s', async (_, leftMs, expected) => {
  const outcome = await start(HELD, 2 * ttlMs);
  expect(outcome).toEqual({});
  await untilWithin(20, 'it renews', () => renewals.length > 0);
  renewals[0]?.write({ ...granted, ttlMs: leftMs });
  await until('the wait ends', () => outcome.error ?? outcome.lock);
  expect(outcome).toMatchObject(expected);
});

it('keeps its place when the watch breaks', async () => {
  const outcome = await start(WAITING);
  watches[0]?.cut();
  await untilWithin(100, 'it watches again', () => watches.length === 2);
  watches[1]?.send({ header, state: HELD });
  await until('it holds the lock', () => outcome.lock);
  expect(releases).toBe(0);
});

it('ends the wait for release() at an abort, without an error', async () => {
  const { lock } = await start(HELD);
  cluster.member(0).onUnary(lockService.release, (_, call) => void setTimeout(() => call.fail(13, 'broken'), 100));
  await lock?.release({ signal: AbortSignal.abort() });
  let isReleased = false;
  void lock?.release().then(() => (isReleased = true));
  await untilWithin(ttlMs, 'the failed release resolves', () => isReleased);
});
