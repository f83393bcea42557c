import { expect, test } from 'vitest';
import { gatewayAnswers } from './gateway-answers.js';
import { startQuorate } from './quorate-cluster.js';
import { recorded } from './recorded.js';
import { withStore } from './store.js';

test("the JSON gateway responds like etcd's", async () => {
  expect(await withStore(startQuorate(1), gatewayAnswers)).toEqual(recorded('gateway'));
});
