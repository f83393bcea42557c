/** The setups for fake timers that docs/guides/testing.md recommends. */
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import { connect, type QuorateClient } from '../../src/client/index.js';
import { startCluster, type TemporaryCluster } from '../../src/testing/index.js';

let cluster: TemporaryCluster;
beforeAll(async () => {
  cluster = await startCluster();
});
afterEach(() => void vi.useRealTimers());
afterAll(() => cluster.dispose());

const open = () => connect({ endpoints: cluster.endpoints, timeoutMs: 600_000 });

/** Registers an instance, and waits until a new view has it. */
async function discover({ registry }: QuorateClient, service: string): Promise<void> {
  await registry.register({ namespace: 'test', service, id: 'a', address: '127.0.0.1', port: 80 }, { ttlMs: 600_000 });
  const view = registry.view('test', service);
  await view.ready();
  while (!view.current.has('a')) await delay(10);
}

it('a client outlives a fake clock', async () => {
  const client = open();
  vi.useFakeTimers({ toFake: ['Date'], now: 0 });
  await discover(client, 'during');
  vi.useRealTimers();
  await discover(client, 'after');
  await client.close();
});

it('a client works within fake timers that advance', async () => {
  vi.useFakeTimers({ shouldAdvanceTime: true });
  const client = open();
  await discover(client, 'before-jump');
  await vi.advanceTimersByTimeAsync(60_000);
  await discover(client, 'after-jump');
  expect(await client.registry.listInstances('test', 'before-jump')).toHaveLength(1);
  await client.close();
});
