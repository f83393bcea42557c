import { expect, test } from 'vitest';
import { Coverage, play } from './twin/play.js';

/** `npm run verify -- twin` plays many more seeds. */
test('a member that restarts before any entry behaves like one that never does', () => {
  const coverage = new Coverage();
  // Any change to the product can alter which seeds reach a rare command, so a few more may be needed.
  for (let seed = 1; seed <= 48 || (seed <= 100 && coverage.missing.length > 0); seed++) play(seed, coverage);
  expect(coverage.missing).toEqual([]);
}, 900_000);
