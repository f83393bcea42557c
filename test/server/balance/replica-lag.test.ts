import { beforeEach, expect, test } from 'vitest';
import type { QuorateError } from '../../../src/base/errors.js';
import { ReplicaLag } from '../../../src/server/balance/replica-lag.js';

let now: number;
let barriers: { at: number; done: (error: QuorateError | undefined) => void }[];
let lag: ReplicaLag;

beforeEach(() => {
  now = 0;
  barriers = [];
  const readBarrier = (_deadline: number, done: (error: QuorateError | undefined) => void) => {
    barriers.push({ at: now, done });
    return { cancel() {} };
  };
  lag = new ReplicaLag({ readBarrier }, () => now);
});

/** Runs rounds in which barriers take `delayMs`. */
function rounds(count: number, delayMs: number, isLeaderless = false): void {
  for (let i = 0; i < count; i++, now += 1_000) {
    lag.check(isLeaderless);
    while (barriers[0] && now - barriers[0].at >= delayMs) barriers.shift()?.done(undefined);
  }
}

test('a replica takes work after three prompt barriers, and keeps it through a short delay', () => {
  rounds(2, 0);
  expect(lag).toMatchObject({ isInSync: false, isLagging: false });
  rounds(1, 0);
  rounds(20, 3_000);
  expect(lag).toMatchObject({ isInSync: true, isLagging: false });
});

test('a replica that lags stops serving until it keeps up again', () => {
  rounds(3, 0);
  rounds(6, Number.POSITIVE_INFINITY);
  expect(lag).toMatchObject({ isInSync: false, isLagging: true });
  rounds(20, 3_000);
  expect(lag.isLagging).toBe(true);
  rounds(3, 0);
  expect(lag).toMatchObject({ isInSync: true, isLagging: false });
});

test('a replica keeps its clients while the voters have no leader either', () => {
  rounds(20, Number.POSITIVE_INFINITY, true);
  expect(lag.isLagging).toBe(false);
});

test('a lagging replica serves again when it becomes a plain learner', () => {
  rounds(7, Number.POSITIVE_INFINITY);
  lag.reset();
  expect(lag.isLagging).toBe(false);
});
