import { expect, test } from 'vitest';
import { storedScenarios } from './cases.js';
import { FleetSimulation } from './simulation.js';

test.each(storedScenarios().map((each) => [each.title, each] as const))('%s', async (_, scenario) => {
  expect((await new FleetSimulation(scenario).run()).violation).toBeUndefined();
});
