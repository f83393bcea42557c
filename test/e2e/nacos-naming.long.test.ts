import { Resolver } from 'node:dns/promises';
import { expect, it, onTestFinished } from 'vitest';
import { NacosClient } from '../protocols/nacos/client.js';
import { ip, namingClient, portsIn, ref } from '../protocols/nacos/naming/fixture.js';
import { TestCluster } from '../support/cluster.js';
import { freePort } from '../support/ports.js';
import { until } from '../support/until.js';

it("keeps a Nacos client's instance when its member is stopped or killed, and checks persistent instances", async () => {
  const cluster = await TestCluster.start({ nacos: true, dns: true });
  onTestFinished(() => cluster.stop());
  const leader = await cluster.leader();
  const [follower = '', stable = ''] = cluster.others(leader);
  const connect = async (name: string) =>
    namingClient(
      await until(`${name} serves`, () =>
        NacosClient.connect(cluster.member(name).nacos ?? '').catch(() => false as const),
      ),
    );
  const { registry } = cluster.pinned(stable);

  const consumer = await connect(stable);
  let provider = await connect(follower);
  await provider.register(80);
  expect(portsIn(await consumer.subscribe())).toEqual([80]);
  const [first] = await registry.listInstances('default', 'web');
  await cluster.signal(follower, 'SIGTERM');
  await provider.closed();
  cluster.boot(follower);
  provider = await connect(leader);
  await provider.register(80);
  await connect(follower);
  await cluster.kill(leader);
  await provider.closed();
  // A key that was deleted in between would have a new creation revision.
  expect(await registry.listInstances('default', 'web')).toMatchObject([{ createRevision: first?.createRevision }]);
  provider = await connect(follower);
  await provider.register(80);

  const resolver = new Resolver({ timeout: 1_000 });
  resolver.setServers([cluster.member(stable).dns ?? '']);
  expect(await resolver.resolveSrv('web.default.service.quorate')).toMatchObject([{ port: 80 }]);

  const [open, closed] = [Number(cluster.member(stable).client.split(':')[1]), await freePort()];
  for (const port of [open, closed])
    await provider.must('PersistentInstanceRequest', {
      serviceName: 'db',
      type: 'registerInstance',
      instance: { ip, port },
    });
  await until('the open port passes', async () => portsIn(await provider.query({ serviceName: 'db' })).includes(open));
  expect(portsIn(await provider.query({ serviceName: 'db' }))).toContain(-closed);

  const watcher = await connect(stable);
  await watcher.subscribe();
  const drained = await registry.drain(ref(80));
  expect([drained.acknowledged > 0, drained.missing]).toEqual([true, []]);
  await watcher.pushOf([]);
});
