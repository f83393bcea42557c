/** A learner at a remote site, behind a link with a 60 ms round trip that fails and recovers. */
import { Resolver } from 'node:dns/promises';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { Link } from '../chaos/link.js';
import { TestCluster } from '../support/cluster.js';
import { quorate } from '../support/command.js';
import { freePorts } from '../support/ports.js';
import { until } from '../support/until.js';

const detours = (directory: string) => path.join(directory, 'detours.json');

async function linksBetween(cluster: TestCluster): Promise<Link[]> {
  const ports: Record<string, number> = {};
  const links: Link[] = [];
  for (const { peer } of cluster.members) {
    const link = new Link(Number(peer.split(':')[1]));
    onTestFinished(() => link.close());
    link.slow(30, 0);
    ports[peer] = await link.open();
    links.push(link);
  }
  await writeFile(detours(cluster.directory), JSON.stringify(ports));
  return links;
}

it('a remote learner replicates, serves stale reads while its link is down, and then catches up', async () => {
  const cluster = await TestCluster.prepare({ members: 1, detours });
  onTestFinished(() => cluster.stop());
  const { client: address } = await cluster.prepareJoiner('far');
  const line = await linksBetween(cluster);
  const dns = `127.0.0.1:${(await freePorts(1))[0]}`;
  const resolver = new Resolver();
  resolver.setServers([dns]);
  const lookUp = () => resolver.resolve4('web.prod.service.quorate');
  cluster.boot('n1');
  await cluster.leader();
  cluster.boot('far', { flags: ['--stay-learner', '--dns', dns] });
  const [home, far] = [cluster.pinned('n1'), cluster.pinned('far')];
  await home.registry.register({ namespace: 'prod', service: 'web', id: 'w1', address: '10.0.0.5', port: 80 });
  await home.config.put('prod/url', 'one');
  const watch = far.config.watch({ namespace: 'prod' })[Symbol.asyncIterator]();
  expect((await watch.next()).value).toMatchObject({ kind: 'snapshot', items: [{ version: 1 }] });
  await until('DNS answers', () => lookUp().catch(() => false));

  for (const link of line) for (const side of ['caller', 'listener'] as const) link.block(side);
  await home.config.put('prod/url', 'two');
  await until('it misses the leader', async () => (await far.cluster.status()).leaderContactAgeMs > 1_000);
  expect((await far.config.get('prod/url', { consistency: 'serializable' }))?.text()).toBe('one');
  expect(await (await fetch(`http://${address}/api/v1/config/prod/url?stale`)).text()).toBe('one');
  expect(await (await fetch(`http://${address}/api/v1/services/prod/web?stale`)).text()).toContain('10.0.0.5');
  expect(await lookUp()).toEqual(['10.0.0.5']);
  // A linearizable read never returns stale data.
  await expect(far.config.get('prod/url', { timeoutMs: 200 })).rejects.toMatchObject({
    reason: expect.stringMatching(/NO_QUORUM|DEADLINE_EXCEEDED/),
  });
  expect(await quorate(cluster, 'status')).toMatchObject({ code: 0 });

  for (const link of line) link.unblock();
  expect((await watch.next()).value).toMatchObject({ kind: 'changes', items: [{ version: 2 }] });
  expect((await home.cluster.members()).members).toContainEqual(
    expect.objectContaining({ name: 'far', learner: true }),
  );
  expect(await home.cluster.status()).toMatchObject({ term: 1 });
});
