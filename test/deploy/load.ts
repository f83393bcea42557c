import assert from 'node:assert/strict';
import type { QuorateClient } from '../../src/client/index.js';
import { ViewObserver } from '../support/observers.js';
import { until } from '../support/until.js';
import { Workload } from '../support/workload.js';

let loads = 0;

/**
 * Runs a step under client load. Asserts that no request fails, that every write is applied once, and that a watch
 * never loses the client's instance.
 * @param step receives a function that waits for more writes to be acknowledged
 */
export async function underLoad(
  client: QuorateClient,
  step: (flowing: () => Promise<unknown>) => Promise<unknown>,
): Promise<void> {
  const name = `load${loads++}`;
  await client.registry.register({ namespace: 'prod', service: name, id: 'a', address: '10.0.0.200', port: 80 });
  const onlooker = await ViewObserver.of(client, name);
  const load = new Workload([client], 4, name);
  const flowing = () => {
    const goal = load.acknowledged + 100;
    return until('more writes are acknowledged', () => load.acknowledged >= goal);
  };
  let begun: number;
  try {
    await flowing();
    begun = performance.now();
    await step(flowing);
    await flowing();
  } finally {
    await load.stop();
    await onlooker.close();
  }
  console.log(`${load.acknowledged} writes, longest pause ${Math.round(load.longestPause(begun))} ms`);
  assert.deepEqual([...load.failures, ...(await load.violations(client))], []);
  assert.equal(onlooker.minInstances, 1, 'the instance was missing');
}
