/** A follower whose outgoing connections a firewall refuses, while the leader's connection to it works. */
import { Resolver } from 'node:dns/promises';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { present } from '../../src/base/assert.js';
import { limits } from '../../src/base/limits.js';
import { Link } from '../chaos/link.js';
import { TestCluster } from '../support/cluster.js';
import { quorate } from '../support/command.js';
import { until } from '../support/until.js';

const detours = (directory: string, name: string) => path.join(directory, `${name}.detours.json`);

/** Returns the links through which each member connects to its peers. */
async function outgoingLinks(cluster: TestCluster): Promise<Map<string, Link[]>> {
  const links = new Map<string, Link[]>();
  for (const { name } of cluster.members) {
    const ports: Record<string, number> = {};
    for (const { peer } of cluster.others(name).map((other) => cluster.member(other))) {
      const link = new Link(Number(peer.split(':')[1]));
      onTestFinished(() => link.close());
      ports[peer] = await link.open();
      links.set(name, [...(links.get(name) ?? []), link]);
    }
    await writeFile(detours(cluster.directory, name), JSON.stringify(ports));
  }
  return links;
}

it('a follower that cannot dial reports its age, sends its readers away, and is named', async () => {
  const cluster = await TestCluster.prepare({ detours, dns: true, timers: 'default' });
  onTestFinished(() => cluster.stop());
  const links = await outgoingLinks(cluster);
  for (const { name } of cluster.members) cluster.boot(name);
  const victim = present(cluster.others(await cluster.leader())[0], 'there is a follower');
  const healthy = present(cluster.others(victim)[0], 'there is another member');
  const admin = cluster.client(...cluster.others(victim));
  const web = { namespace: 'default', service: 'web' };
  for (const port of [1, 2])
    await admin.registry.grant({ ...web, id: `i${port}`, address: '127.0.0.1', port }, { ttlMs: 600_000 });
  const [pinned, mobile] = [cluster.pinned(victim), cluster.client(victim)].map(({ registry }) =>
    registry.view('default', 'web'),
  );
  await Promise.all([pinned?.ready(), mobile?.ready()]);
  const resolver = new Resolver();
  resolver.setServers([victim, healthy].map((name) => cluster.member(name).dns ?? ''));
  const resolve = () => resolver.resolveSrv('web.service.quorate').catch(() => []);
  await until('DNS lists both', async () => (await resolve()).length === 2);
  const get = (url: string) => fetch(`http://${cluster.member(victim).client}${url}`);
  const index = (await get('/v1/health/service/web')).headers.get('x-consul-index');
  const blocked = get(`/v1/health/service/web?index=${index}&wait=10m`);
  const bounded = get(`/v1/health/service/web?index=${index}&wait=10m&max_stale=1s`);

  for (const link of links.get(victim) ?? []) link.close();
  // The leader sends no more once this many appends are unacknowledged.
  for (let n = 0; n < limits.inflightAppends; n++) await admin.config.put('default/busy', String(n));
  await admin.registry.deregister({ ...web, id: 'i1' });
  await until('the view that can move has the change', () => mobile?.current.size === 1);
  await until('DNS has the change', async () => (await resolve()).length === 1);
  await until('the view that cannot move knows its age', () => (pinned?.staleMs ?? 0) > 0);
  const stale = await blocked;
  expect(Number(stale.headers.get('x-consul-lastcontact'))).toBeGreaterThan(2_000);
  expect([stale.headers.get('x-consul-knownleader'), (await get('/readyz')).status]).toEqual(['false', 503]);
  await until('status names it', async () =>
    (await quorate(cluster, 'status')).output.includes(`${victim} cannot connect to`),
  );
  expect((await bounded).status).toBe(500);
  expect(await quorate(cluster, 'doctor')).toMatchObject({ code: 4, output: expect.stringContaining('alarm link') });

  await writeFile(detours(cluster.directory, victim), '{}');
  await until('it has caught up', () => pinned?.current.size === 1 && pinned.staleMs === 0);
  resolver.setServers([cluster.member(victim).dns ?? '']);
  await until('it serves DNS again', async () => (await resolve()).length === 1);
  await until('the alarm is gone', async () => !(await quorate(cluster, 'status')).output.includes('cannot connect'));
});
