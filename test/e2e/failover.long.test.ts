import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { TestCluster } from '../support/cluster.js';
import { expectEqualStates } from '../support/equal-states.js';
import { until } from '../support/until.js';
import { Workload } from '../support/workload.js';

describe('with fifty concurrent writers, when the leader', () => {
  let cluster: TestCluster;
  beforeEach(async () => {
    cluster = await TestCluster.start({ timers: 'default' });
  });
  afterEach(() => cluster.stop());

  it('is stopped gracefully, no request fails and every acknowledged write is applied once', async () => {
    const leader = await cluster.leader();
    const clients = cluster.others(leader).map((name) => cluster.client(name));
    const load = new Workload(clients, 50);
    try {
      await until('writes flow', () => load.acknowledged > 500);
      expect(await cluster.signal(leader, 'SIGTERM')).toBe(0);
      const before = load.acknowledged;
      await until('writes flow again', () => load.acknowledged > before + 500);
    } finally {
      await load.stop();
    }
    expect(await load.violations(cluster.client(...cluster.others(leader)))).toEqual([]);
    expect(load.failures).toEqual([]);
  });

  it('and all other members are killed, every acknowledged write survives and the members agree', async () => {
    const load = new Workload(
      cluster.members.map(({ name }) => cluster.client(name)),
      50,
    );
    await until('writes flow', () => load.acknowledged > 1_000);
    const names = cluster.members.map(({ name }) => name);
    await Promise.all(names.map((name) => cluster.kill(name)));
    for (const name of names) cluster.boot(name);
    const before = load.acknowledged;
    await until('writes flow again', () => load.acknowledged > before + 500);
    await load.stop();
    expect(await load.violations(cluster.client())).toEqual([]);
    await expectEqualStates(cluster);
  });
});
