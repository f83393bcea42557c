/** A cluster in which one member has every optional protocol disabled. */
import { Resolver } from 'node:dns/promises';
import { appendFile } from 'node:fs/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { TestCluster } from '../support/cluster.js';
import { quorate } from '../support/command.js';
import { until } from '../support/until.js';

let cluster: TestCluster;

beforeAll(async () => {
  cluster = await TestCluster.start({ dns: true });
  await cluster.signal('n3', 'SIGTERM');
  const sections = ['etcd', 'consul', 'zookeeper', 'eureka', 'prometheus', 'console'];
  await appendFile(cluster.settingsPath, sections.map((name) => `${name}: { enabled: false }\n`).join(''));
  cluster.boot('n3');
  await cluster.leader();
});
afterAll(() => cluster.stop());

test('the other members run its share of the Consul checks, and its DNS has no Consul names', async () => {
  const consul = `http://${cluster.member('n1').client}/v1`;
  const Checks = Array.from({ length: 20 }, () => ({ TCP: cluster.member('n1').client, Interval: '1s' }));
  const body = JSON.stringify({ Name: 'web', Address: '127.0.0.1', Port: 80, Checks });
  expect((await fetch(`${consul}/agent/service/register`, { method: 'PUT', body })).status).toBe(200);
  await until('all checks have passed', async () =>
    (await (await fetch(`${consul}/health/service/web?passing`)).text()).includes('"web"'),
  );

  const resolver = new Resolver();
  resolver.setServers([cluster.member('n3').dns ?? '']);
  const addresses = await until('it knows the service', () =>
    resolver.resolve4('web.service.quorate').catch(() => undefined),
  );
  expect(addresses).toEqual(['127.0.0.1']);
  await expect(resolver.resolve4('web.service.consul')).rejects.toThrow('EREFUSED');
});

test('the CLI works through it, including export', async () => {
  const run = (...line: string[]) => quorate(cluster, ...line, '--endpoints', cluster.member('n3').client);
  await cluster.client().config.put('app/a', '{}', { contentType: 'application/json' });
  expect(await run('status')).toMatchObject({ code: 0 });
  expect(await run('export')).toMatchObject({ code: 0, output: expect.stringMatching(/app\/a.*application\/json/) });
});
