import { expect, it } from 'vitest';
import { delayAfter } from '../../../../src/protocols/quorate/http/event-feed.js';

it.each([
  [249, 250, 0],
  [250, 250, 3_000],
  [2_000, 250, 3_000],
  [2_999, 3_000, 0],
  [9_999, 3_000, 3_000],
  [10_000, 3_000, 6_000],
  [9_999, 6_000, 3_000],
  [5_999, 6_000, 0],
])('after %i changes in %i ms the next event waits for %i ms', (changes, gatheredMs, restMs) => {
  expect(delayAfter(changes, gatheredMs)).toBe(restMs);
});
