import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import type { Key, LeaseId } from '../../../../src/base/ids.js';
import { CheckCatalog } from '../../../../src/server/registry/checks/check-catalog.js';
import { InstanceMirror } from '../../../../src/server/registry/mirror.js';
import { FakeReplica } from '../../../support/fake-replica.js';

const names = { namespace: 'prod', service: 'compute' };
const checks = [{ tcp: {}, intervalMs: '1000' }];

/** Starts a check catalog and tracks the instances that it reports. */
async function follow(replica: FakeReplica) {
  const checked = new Set<Key>();
  const listener = { onChecked: (key: Key) => checked.add(key), onUnchecked: (key: Key) => checked.delete(key) };
  const mirror = new InstanceMirror(replica);
  const catalog = new CheckCatalog(mirror, listener);
  catalog.start();
  await turns();
  return { ids: () => [...checked].map((key) => key.split('/').at(-1)).sort() };
}

async function turns(): Promise<void> {
  for (let i = 0; i < 50; i++) await nextTurn();
}

function register(replica: FakeReplica, instance: string, more: object = { checks }): void {
  const json = Buffer.from(JSON.stringify({ ...names, id: instance, address: '127.0.0.1', port: 1, ...more }));
  replica.apply({ kind: 'register', ...names, instance, json, lease: '' as LeaseId, ttlMs: 60_000 });
}

it('scans many instances in pages and tracks only those with checks', async () => {
  const replica = new FakeReplica();
  for (let i = 0; i < 1_000; i++) register(replica, `i${i}`, i % 2 === 0 ? { checks } : {});
  const { ids } = await follow(replica);
  expect(ids()).toHaveLength(500);
});

it('is not misled by metadata that looks like a check', async () => {
  const replica = new FakeReplica();
  register(replica, 'a', { metadata: { checks: '"checks":[{"tcp":{}}]' } });
  const { ids } = await follow(replica);
  expect(ids()).toEqual([]);
});
