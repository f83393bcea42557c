import { expect, test } from 'vitest';
import { fuzz, recordedRun } from './fuzz/run.js';
import { startQuorate } from './quorate-cluster.js';
import { withStore } from './store.js';

test('random requests get the same responses and events as in etcd', async () => {
  const result = await withStore(startQuorate(3), (ours) => fuzz('recorded', ours, recordedRun));
  expect(result).toEqual({ problems: [], requests: recordedRun.requests });
});
