import { expect, test } from 'vitest';
import { invalidRequestResponses } from './invalid-requests.js';
import { startQuorate } from './quorate-cluster.js';
import { recorded } from './recorded.js';
import { withStore } from './store.js';

test('empty and invalid requests get the same responses as from etcd', async () => {
  expect(await withStore(startQuorate(1), invalidRequestResponses)).toEqual(recorded('refusals'));
});
