import { expect, test } from 'vitest';
import { type Stored, storedScenarios } from './cases.js';
import { check } from './rates.js';

/** Declares a test for each of the chosen stored scenarios. */
export function testStored(isChosen: (scenario: Stored) => boolean): void {
  const rows = storedScenarios()
    .filter(isChosen)
    .map((each) => [each.title, each] as const);
  test.each(rows)('%s', async (_, scenario) => {
    const { failure, misses, seeds } = await check(scenario);
    expect(failure, `seeds ${misses.join(', ')} of ${seeds} missed`).toBeUndefined();
  });
}
