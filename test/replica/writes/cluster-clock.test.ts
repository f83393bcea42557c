import { describe, expect, it } from 'vitest';
import { clusterTime } from '../../../src/base/ids.js';
import { ClusterClock } from '../../../src/replica/writes/cluster-clock.js';

const at = (clock: number, nextDeadline?: number, shortestTtlMs = 1_000) => ({
  shortestTtlMs,
  clock: clusterTime(clock),
  nextDeadline: nextDeadline === undefined ? undefined : clusterTime(nextDeadline),
});

describe('ClusterClock', () => {
  it('advances with real time from the latest timestamp in the log', () => {
    const clock = new ClusterClock(1_000);
    clock.begin(clusterTime(5_000), 100);
    expect(clock.stamp(350, at(5_000))).toBe(5_250);
    expect(clock.stamp(600, at(5_250))).toBe(5_500);
  });

  it('does not lose the fractions of milliseconds between frequent stamps', () => {
    const clock = new ClusterClock(1_000);
    clock.begin(clusterTime(0), 0);
    let applied = clusterTime(0);
    for (let i = 1; i <= 1_000; i++) applied = clock.stamp(i * 1.9, at(applied));
    expect(applied).toBe(1_900);
  });

  it('advances at most one step beyond the applied time and discards the excess', () => {
    const clock = new ClusterClock(1_000);
    clock.begin(clusterTime(0), 0);
    expect(clock.stamp(60_000, at(0))).toBe(1_000);
    expect(clock.stamp(61_000, at(0))).toBe(1_000);
    expect(clock.stamp(61_500, at(1_000))).toBe(1_500);
  });

  it.each([
    [60_000, 5_000],
    [3_000, 1_000],
    [600, 250],
    [0, 250],
  ])('with the next deadline %i ms away, takes a step of %i ms', (deadline, step) => {
    const clock = new ClusterClock(5_000);
    clock.begin(clusterTime(0), 0);
    expect(clock.stamp(60_000, at(0, deadline))).toBe(step);
  });

  it.each([
    [1_200, 250],
    [10_000, 1_666],
    [60_000, 5_000],
  ])('near a deadline, a shortest TTL of %i ms allows a step of %i ms', (ttlMs, step) => {
    const clock = new ClusterClock(5_000);
    clock.begin(clusterTime(0), 0);
    expect(clock.stamp(60_000, at(0, 100, ttlMs))).toBe(step);
  });

  it('never goes backward, even if the real clock does', () => {
    const clock = new ClusterClock(1_000);
    clock.begin(clusterTime(7_000), 1_000);
    expect(clock.stamp(900, at(6_000))).toBe(7_000);
  });
});
