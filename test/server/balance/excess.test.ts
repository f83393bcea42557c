import { expect, test } from 'vitest';
import type { MemberId } from '../../../src/base/ids.js';
import { limits } from '../../../src/base/limits.js';
import { Excess } from '../../../src/server/balance/excess.js';

const loadsOf = (counts: readonly number[], except = -1) =>
  new Map(counts.flatMap((count, i) => (i === except ? [] : [[i as MemberId, count] as const])));

/** Runs rounds in which every client asks, and in which a move is visible only one round later. */
function settle(counts: number[]): { moves: number; maxPerRound: number } {
  const members = counts.map(() => new Excess());
  let inFlight: [number, number][] = [];
  let [moves, maxPerRound] = [0, 0];
  for (let round = 0; round < 500; round++) {
    for (const [i, member] of members.entries())
      member.update(counts[i] ?? 0, inFlight.filter(([from]) => from === i).length, loadsOf(counts, i), true);
    for (const [from, to] of inFlight) {
      counts[from] = (counts[from] ?? 0) - 1;
      counts[to] = (counts[to] ?? 0) + 1;
    }
    inFlight = members.flatMap((member, from) => {
      const targets = Array.from({ length: 100 }, () => member.takeTarget([])).filter((to) => to !== undefined);
      maxPerRound = Math.max(maxPerRound, targets.length);
      return targets.map((to): [number, number] => [from, to]);
    });
    moves += inFlight.length;
  }
  expect(members.some(({ isShedding }) => isShedding)).toBe(false);
  return { moves, maxPerRound };
}

test.each([[[15, 15, 0]], [[2_000, 1_000, 0]], [[1_000, 1_000, 1_000, 0, 0]], [[300, 0, 0]]])(
  'moves only the excess of %j, at a bounded rate, and then stops',
  (counts) => {
    const mean = counts.reduce((sum, count) => sum + count) / counts.length;
    const excess = counts.reduce((sum, count) => sum + Math.max(0, count - mean), 0);
    const { moves, maxPerRound } = settle(counts);
    expect(moves).toBeLessThanOrEqual(1.05 * excess);
    expect(maxPerRound).toBeLessThanOrEqual(limits.rebalanceMovesPerRound);
    expect(Math.max(...counts) - Math.min(...counts)).toBeLessThan(Math.max(10, 0.2 * mean));
  },
);

test.each([[[9, 0, 0]], [[1_050, 1_000, 950]], [[500]]])('leaves %j alone', (counts) => {
  expect(settle(counts).moves).toBe(0);
});

test('resumes a half-finished move after a round without a healthy target', () => {
  const excess = new Excess();
  excess.update(24, 0, loadsOf([0]), true);
  excess.update(15, 0, loadsOf([]), true);
  expect(excess.isShedding).toBe(false);
  excess.update(15, 0, loadsOf([9]), true);
  expect(excess.takeTarget([])).toBe(0);
});

test('offers no member that the client avoids', () => {
  const excess = new Excess();
  excess.update(100, 0, loadsOf([0, 0]), true);
  expect(excess.takeTarget([0])).toBe(1);
  expect(excess.takeTarget([0, 1])).toBeUndefined();
});

test('a member that takes no share gives up its last client', () => {
  const excess = new Excess();
  excess.update(1, 0, loadsOf([50, 50, 50]), false);
  expect(excess.takeTarget([])).toBeDefined();
  expect(excess.takeTarget([])).toBeUndefined();
});

test('a drain can name every subscriber that is moving', () => {
  const rounds = limits.subscriberReturnMs / limits.balanceRoundMs + 1;
  expect(rounds * limits.rebalanceMovesPerRound).toBeLessThanOrEqual(limits.drainSubscribersListed);
});
