import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Health, QuorateClient } from '../../src/client/index.js';
import { TestCluster } from '../support/cluster.js';
import { until } from '../support/until.js';

const ttlMs = 5_000;
const instance = (id: string) => ({ namespace: 'prod', service: 'compute', id, address: '127.0.0.1', port: 5_000 });

describe('leases', () => {
  let cluster: TestCluster;
  let reader: QuorateClient;
  beforeAll(async () => {
    cluster = await TestCluster.start();
    reader = cluster.client();
  });
  afterAll(() => cluster.stop());

  const ids = async () => (await reader.registry.listInstances('prod', 'compute')).map(({ id }) => id);

  it('expire between TTL and TTL + 3 s after their owner stops, and not while it runs', async () => {
    const client = cluster.client();
    const owner = await client.registry.register(instance('alive'), { ttlMs });
    const states: string[] = [];
    const watched = client.registry.view('prod', 'compute');
    await watched.ready();
    const start = performance.now();
    await client.registry.grant(instance('dead'), { ttlMs });
    await until('both are registered', () => watched.current.size === 2);
    await until('the dead one is gone', () => watched.current.size === 1, 10_000);
    const lived = performance.now() - start;
    expect(lived).toBeGreaterThanOrEqual(ttlMs);
    expect(lived).toBeLessThan(ttlMs + 3_000);
    expect([...watched.current.values()].map(({ id }) => id)).toEqual(['alive']);
    watched.close();
    await owner.close();
    expect(states).toEqual([]);
  });

  it('give an instance to the newer of two registrations, and closing the older one changes nothing', async () => {
    const [old, newer] = [cluster.client(), cluster.client()];
    const replaced: string[] = [];
    const first = await old.registry.register(instance('one'), { ttlMs, onReplaced: () => replaced.push('old') });
    const second = await newer.registry.register(instance('one'), { ttlMs, onReplaced: () => replaced.push('newer') });
    const [before] = await newer.registry.listInstances('prod', 'compute');
    await until('the older registration is notified', () => replaced.length > 0, 10_000);
    await first.close();
    expect(replaced).toEqual(['old']);
    expect(await newer.registry.listInstances('prod', 'compute')).toEqual([before]);
    expect(before?.lease).toBe(second.lease);
    await second.close();
  });

  it('keep an instance that three workers registered until the last one closes', async () => {
    const join = () => cluster.client().registry.register(instance('pm2'), { ttlMs });
    const [oldest, middle, newest] = [await join(), await join(), await join()];
    await newest.close();
    expect(await ids()).toEqual(['pm2']);
    await cluster.client().registry.deregister(instance('pm2'));
    await until('both register again', () => [oldest, middle].every(({ state }) => state === 'reregistered'));
    await middle.close();
    expect(await ids()).toEqual(['pm2']);
    await oldest.close();
    expect(await ids()).toEqual([]);
  });

  it('survive a leader failure while they are renewed, and still expire on time otherwise', async () => {
    const client = cluster.client();
    const states: string[] = [];
    const owner = await client.registry.register(instance('alive'), {
      ttlMs,
      onStateChange: (state) => states.push(state),
    });
    const lease = owner.lease;
    await client.registry.grant(instance('dead'), { ttlMs });
    const leader = await cluster.leader();
    await cluster.kill(leader);
    await until('the dead owner is gone', async () => !(await ids()).includes('dead'), 10_000);
    expect(await ids()).toEqual(['alive']);
    expect(owner.lease).toBe(lease);
    expect(states).toEqual(['registered']);
    await owner.close();
    expect(await ids()).toEqual([]);
    cluster.boot(leader);
    await cluster.leader();
  });

  // test/core/machine/registry/mass-expiry.long.test.ts has the exact numbers and times.
  it.each([true, false])('expire by the thousand while writes succeed (self-preservation off: %s)', async (off) => {
    const client = cluster.client();
    const many = 5_000;
    await client.registry.putService('prod', 'crowd', { guard: { off } });
    let next = 0;
    await Promise.all(
      Array.from({ length: 64 }, async () => {
        while (next < many) {
          const id = `m${next++}`;
          await client.registry.grant({ ...instance(id), service: 'crowd' }, { ttlMs: 10_000 });
        }
      }),
    );
    const healths = async () => (await client.registry.getService('prod', 'crowd')).healths;
    /** Each poll reads all instances. */
    const untilNo = (health: Health) =>
      until(`none is ${health}`, async () => !(await healths())[health], 110_000, 500);
    async function expire(): Promise<void> {
      await untilNo('PASSING');
      expect(Boolean((await healths()).SUSPECT)).toBe(!off);
      await client.registry.putService('prod', 'crowd', { guard: { off: true } });
      await untilNo('SUSPECT');
    }
    let isOver = false;
    async function write(): Promise<void> {
      while (!isOver) {
        await client.config.put('prod/during', 'x');
        await delay(20);
      }
    }
    expect((await healths()).PASSING).toBeGreaterThan(0);
    await Promise.all([write(), expire().finally(() => (isOver = true))]);
    expect(await client.registry.listInstances('prod', 'crowd')).toEqual([]);
  });
});
