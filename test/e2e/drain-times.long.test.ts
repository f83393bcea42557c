/** Drains with consumers that cannot acknowledge them. Durations are only compared with lower bounds. */
import { Resolver } from 'node:dns/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { TestCluster } from '../support/cluster.js';
import { quorate, start } from '../support/command.js';
import { freePort } from '../support/ports.js';
import { until } from '../support/until.js';

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.start({ dns: true, settings: 'dns: { ttl: 3s }' });
});
afterAll(() => cluster.stop());

async function register(service: string) {
  const instance = { namespace: 'default', service, id: 'a', address: '127.0.0.1', port: 1 };
  await cluster.client('n2').registry.grant(instance, { ttlMs: 600_000 });
  return instance;
}

const read = async (path: string) => (await fetch(`http://${cluster.member('n2').client}${path}`)).text();

describe.concurrent('a drain', () => {
  it('by quorate run keeps the program running until a DNS answer has expired', async () => {
    const program = [
      '--',
      process.execPath,
      '-e',
      "require('http').createServer().listen(process.env.PORT, '127.0.0.1')",
    ];
    const flags = ['--service', 'default/named', '--address', '127.0.0.1', '--port', String(await freePort())];
    const run = start(cluster, 'run', ...flags, '--drain-wait', '1m', ...program);
    const resolver = new Resolver();
    resolver.setServers([cluster.member('n3').dns ?? '']);
    try {
      await until('the name resolves', () => resolver.resolve4('named.service.quorate').catch(() => false));
    } finally {
      run.signal('SIGTERM');
    }
    const answeredAt = performance.now();
    const { output, errors } = await run.ended();
    expect(performance.now() - answeredAt).toBeGreaterThan(3_000);
    expect(output + errors).toContain('DNS client 127.0.0.1');
  });

  it.each([
    ['Consul', '/v1/health/service/by-consul'],
    ['HTTP', '/api/v1/services/default/by-http'],
    ['Eureka', '/eureka/apps/BY-EUREKA'],
  ])('names a %s client of another member', async (protocol, path) => {
    const instance = await register(`by-${protocol.toLowerCase()}`);
    await read(path);
    const { unconfirmed } = await cluster.pinned('n1').registry.drain(instance, { waitMs: 3_000 });
    expect(unconfirmed).toEqual([`${protocol} client 127.0.0.1`]);
  });

  it('fails if its wait ends before a poll interval, which a minimum drain time replaces', async () => {
    const instance = await register('polled');
    await read('/eureka/apps/POLLED');
    const cut = await quorate(cluster, 'service', 'drain', 'default/polled/a', '--wait', '3s');
    expect(cut).toMatchObject({ code: 1, errors: expect.stringMatching(/Eureka client.*cached lists for another/s) });

    const { registry } = cluster.client();
    await registry.setStatus(instance, 'UP', { operator: 'ann' });
    expect((await quorate(cluster, 'service', 'set', 'default/polled', '--min-drain-time', '2s')).code).toBe(0);
    // A client that does not know the setting must not erase it.
    await registry.putService('default', 'polled', { policy: 'round_robin' });
    const startedAt = performance.now();
    const { remainingMs, unconfirmed } = await registry.drain(instance, { waitMs: 20_000 });
    expect(performance.now() - startedAt).toBeGreaterThan(2_000);
    expect([remainingMs, unconfirmed]).toEqual([undefined, undefined]);

    await quorate(cluster, 'service', 'set', 'default/polled', '--min-drain-time', '0s');
    expect((await registry.getService('default', 'polled')).minDrainMs).toBeUndefined();
    await expect(registry.putService('default', 'polled', { minDrainMs: 600_001 })).rejects.toThrow('min_drain_ms');
  });
});

it('a drain just after a full outage does not succeed without its subscribers', async () => {
  await cluster.stop();
  // The wait must outlast the test on any host.
  cluster = await TestCluster.start({ limits: { outageReturnMs: 600_000 } });
  const instance = await register('outage');
  await Promise.all(cluster.members.map(({ name }) => cluster.kill(name)));
  for (const { name } of cluster.members) cluster.boot(name);
  const [follower = ''] = cluster.others(await cluster.leader());
  // This is longer than a drain allows for the restart of one member.
  const { silentMembers } = await cluster.pinned(follower).registry.drain(instance, { waitMs: 5_000 });
  expect(silentMembers).not.toEqual([]);
});
