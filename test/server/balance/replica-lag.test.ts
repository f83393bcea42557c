import { beforeEach, expect, test } from 'vitest';
import { ReplicaLag } from '../../../src/server/balance/replica-lag.js';

let now: number;
let confirmedAt: number;
let lag: ReplicaLag;

beforeEach(() => {
  now = 0;
  confirmedAt = -60_000;
  lag = new ReplicaLag();
});

/** Runs rounds in which read index requests take `delayMs`. */
function rounds(count: number, delayMs: number, isLeaderless = false): void {
  for (let i = 0; i < count; i++, now += 1_000) {
    confirmedAt = Math.max(confirmedAt, now - 1_000 - delayMs);
    lag.check(now - confirmedAt, isLeaderless, now);
  }
}

test('a replica takes work after three prompt rounds, and keeps it through a short delay', () => {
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
