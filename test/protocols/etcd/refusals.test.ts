import { expect, test } from 'vitest';
import { startQuorate } from './quorate-cluster.js';
import { recorded } from './recorded.js';
import { refusalAnswers } from './refusals.js';
import { withStore } from './store.js';

test('calls that name nothing, or are wrong, are answered as by etcd', async () => {
  expect(await withStore(startQuorate(1), refusalAnswers)).toEqual(recorded('refusals'));
});
