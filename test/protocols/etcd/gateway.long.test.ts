import { expect, test } from 'vitest';
import { gatewayResponses } from './gateway-responses.js';
import { startQuorate } from './quorate-cluster.js';
import { recorded } from './recorded.js';
import { withStore } from './store.js';

test("the JSON gateway responds like etcd's", async () => {
  expect(await withStore(startQuorate(1), gatewayResponses)).toEqual(recorded('gateway'));
});
