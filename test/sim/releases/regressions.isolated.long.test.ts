import { expect, test } from 'vitest';
import { storedScenarios } from './cases.js';
import { check } from './rates.js';

test.each(storedScenarios().map((each) => [each.title, each] as const))('%s', async (_, scenario) => {
  const { failure, misses, seeds } = await check(scenario);
  expect(failure, `seeds ${misses.join(', ')} of ${seeds} missed`).toBeUndefined();
});
