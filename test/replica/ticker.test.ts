import { expect, test } from 'vitest';
import { Ticker } from '../../src/replica/ticker.js';

test('a punctual timer counts as one tick in any role', () => {
  const ticker = new Ticker(25, 4, 0);
  expect([ticker.due(25, false), ticker.due(51, true), ticker.due(74, true)]).toEqual([1, 1, 1]);
});

test('a late timer counts as one tick on a follower, whose messages are delayed too', () => {
  expect(new Ticker(25, 4, 0).due(1_000, false)).toBe(1);
});

test('a late timer counts the missed ticks on a leader, up to one heartbeat interval', () => {
  const ticker = new Ticker(25, 4, 0);
  expect([ticker.due(60, true), ticker.due(135, true), ticker.due(2_000, true)]).toEqual([2, 3, 4]);
});
