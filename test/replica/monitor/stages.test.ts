import { expect, test } from 'vitest';
import { WriteStages } from '../../../src/replica/monitor/stages.js';

test.for([
  ['no writes', [], 0],
  ['a fast disk, whose first writes were timed during startup', [29, 16, 3, 1], 1],
  ['a slow disk', [45, 30, 31], 30],
  ['many writes, some of them slow', [...Array(90).fill(1), ...Array(10).fill(191)], 20],
] as const)('the typical sync time of %s', ([, durations, expected]) => {
  const stages = new WriteStages(() => 1_000);
  for (const ms of durations) stages.onSynced(1_000 - ms);
  expect(stages.typicalSyncMs).toBe(expected);
});
