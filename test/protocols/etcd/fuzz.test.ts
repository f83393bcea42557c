import { expect, test } from 'vitest';
import { fuzz, recordedRun } from './fuzz/run.js';
import { startQuorate } from './quorate-cluster.js';
import { withStore } from './store.js';

test('random requests are answered as by etcd, and their events are told', async () => {
  const result = await withStore(startQuorate(3), (ours) => fuzz('recorded', ours, recordedRun));
  expect(result).toEqual({ problems: [], requests: recordedRun.requests });
});
