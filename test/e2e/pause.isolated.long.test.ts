import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { configService } from '../../src/wire/proto/gen/quorate.js';
import { ApiClient } from '../server/api-client.js';
import { TestCluster } from '../support/cluster.js';
import { until } from '../support/until.js';

describe('a paused leader', () => {
  let cluster: TestCluster;
  beforeEach(async () => {
    cluster = await TestCluster.start({ timers: 'default' });
  });
  afterEach(() => cluster.stop());

  it('never serves a stale linearizable read when it resumes', async () => {
    const old = await cluster.leader();
    const others = cluster.client(...cluster.others(old));
    await others.config.put('test/x', 'old');
    await cluster.signal(old, 'SIGSTOP');
    await others.config.put('test/x', 'new');
    // These reads wait in the paused member's socket, so it processes them first.
    const stale = cluster.client(old);
    const reads = Array.from({ length: 20 }, () =>
      stale.config.get('test/x', { timeoutMs: 15_000 }).then((document) => document?.text()),
    );
    await others.config.put('test/y', 'the new leader leads');
    await cluster.signal(old, 'SIGCONT');
    expect(new Set(await Promise.all(reads))).toEqual(new Set(['new']));
  });

  it('does not expire leases that were kept alive meanwhile', async () => {
    const old = await cluster.leader();
    const client = cluster.client(...cluster.others(old));
    const states: string[] = [];
    const owner = await client.registry.register(
      { namespace: 'prod', service: 's', id: 'i', address: '127.0.0.1', port: 1 },
      { ttlMs: 3_000, onStateChange: (state) => states.push(state) },
    );
    await cluster.signal(old, 'SIGSTOP');
    const paused = performance.now();
    await until('twice the TTL has passed', () => performance.now() - paused > 6_000);
    await cluster.signal(old, 'SIGCONT');
    await until('the old leader follows', async () => (await cluster.client(old).cluster.status()).role === 'FOLLOWER');
    expect((await client.registry.listInstances('prod', 's')).map(({ id }) => id)).toEqual(['i']);
    expect(states).toEqual(['registered']);
    await owner.close();
  });
});

describe('without a quorum', () => {
  it('requests time out with NO_QUORUM and are never applied, while serializable reads continue', async () => {
    const cluster = await TestCluster.start({ timers: 'default' });
    try {
      const [alone, ...others] = cluster.members.map(({ name }) => name) as [string, ...string[]];
      const { revision } = await cluster.client().config.put('test/x', '1');
      // Only two members may have the write yet. Make sure that the surviving member is one of them.
      await cluster.client(alone).config.get('test/x', { consistency: 'serializable', minRevision: revision });
      await Promise.all(others.map((name) => cluster.kill(name)));
      const client = cluster.client(alone);
      await until('it has noticed', async () => (await client.cluster.status()).leaderId === 0);
      // The error comes only 100 ms before the deadline, so on a busy host a client's own timer could fire first.
      const untimed = new ApiClient(Number(cluster.member(alone).client.split(':')[1]));
      onTestFinished(() => untimed.close());
      const name = { namespace: 'test', key: 'x' };
      const write = await untimed.failureWithin(2_500, configService.put, { ...name, value: Buffer.from('2') });
      const read = await untimed.failureWithin(1_000, configService.get, name);
      expect([write.reason, read.reason]).toEqual(['NO_QUORUM', 'NO_QUORUM']);
      expect((await client.config.get('test/x', { consistency: 'serializable' }))?.text()).toBe('1');
      for (const name of others) cluster.boot(name);
      await cluster.leader();
      // The write timed out without ever reaching a leader, so it must not be applied later.
      const document = await client.config.get('test/x');
      expect([document?.text(), document?.version]).toEqual(['1', 1]);
    } finally {
      await cluster.stop();
    }
  });
});
