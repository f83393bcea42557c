import { expect, it } from 'vitest';
import { nodeConsumers } from './consumers.js';
import { runDiscoveryDrill } from './run.js';

it('planned changes fail no request, and failures end soon after a crash', { timeout: 600_000 }, async () => {
  // One member saves CPU time. The verify task uses three.
  const problems = await runDiscoveryDrill(nodeConsumers, 1);
  expect(problems, problems.join('; ')).toEqual([]);
});
