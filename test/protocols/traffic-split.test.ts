/** The protocols that only list instances omit those that a traffic split gives no traffic. */
import { expect, it, onTestFinished } from 'vitest';
import { silentLog } from '../../src/base/log.js';
import type { InstanceData } from '../../src/client/index.js';
import { DnsResolver } from '../../src/protocols/dns/resolver.js';
import { consulRequest } from '../support/agent.js';
import { overrideLimit } from '../support/override-limit.js';
import { register } from '../support/registered.js';
import { until } from '../support/until.js';
import { dataOf, queryFor, read } from './dns/zones.js';
import { Rest } from './eureka/rest.js';
import { portsIn, startNaming } from './nacos/naming/fixture.js';

const web = { namespace: 'default', service: 'web' };
/** Version N listens on 127.0.0.N:N. */
const instance = (n: number) => ({ ...web, id: `v${n}`, version: `v${n}`, address: `127.0.0.${n}`, port: n });

async function start() {
  overrideLimit('eurekaBatchIdleMs', 1);
  const member = await startNaming();
  const {
    registry,
    replica,
    endpoints: [address = ''],
  } = member;
  const resolver = new DnsResolver({
    address: { host: '127.0.0.1', port: 0 },
    nameServers: [],
    replica,
    namespace: 'default',
    consul: { datacenter: 'dc1', namespace: 'default' },
    ttlSeconds: 0,
    random: Math.random,
    log: silentLog,
  });
  resolver.start();
  onTestFinished(() => resolver.stop());
  await until('DNS is ready', () => resolver.isReady);
  const add = (n: number, more: Partial<InstanceData> = {}) =>
    registry.grant({ ...instance(n), ...more }, { ttlMs: 3_600_000 });
  await add(1);
  await add(2, { ports: { admin: 2 } });
  const eureka = new Rest(`http://${address}/eureka/`);
  /** Each of these returns the numbers of the listed versions. */
  const lists = {
    async dns(name: string, type = 'A') {
      const { answers } = read(await resolver.respond(queryFor(name, type), 'udp', '127.0.0.1'));
      return dataOf(answers).map((text) => Number(type === 'SRV' ? text.split(' ')[2] : text.at(-1)));
    },
    async consul(path: string) {
      const items: { ServicePort?: number; Service?: { Port: number } }[] = (
        await consulRequest(address, `GET ${path}`)
      ).json;
      return items.map((item) => item.ServicePort ?? item.Service?.Port).sort();
    },
    eureka: async (path: string, rest = eureka) => (await rest.instances(path)).map(({ port }) => port.$),
  };
  const everywhere = async () => ({
    a: await lists.dns('web.service.quorate'),
    srv: await lists.dns('web.service.quorate', 'SRV'),
    consulA: await lists.dns('web.service.consul'),
    consulSrv: await lists.dns('web.service.consul', 'SRV'),
    passing: await lists.consul('health/service/web?passing'),
    health: await lists.consul('health/service/web'),
    catalog: await lists.consul('catalog/service/web'),
    apps: await lists.eureka('apps'),
    vip: await lists.eureka('vips/web'),
    nacos: await member.ports(),
  });
  return {
    ...member,
    address,
    add,
    eureka,
    lists,
    split: (percent: number) =>
      registry.putService('default', 'web', { routing: { split: [{ version: 'v2', percent }] } }),
    async expectEverywhere(versions: readonly number[], except: object = {}) {
      const all = Object.fromEntries(Object.keys(await everywhere()).map((name) => [name, versions]));
      await expect.poll(everywhere).toEqual({ ...all, ...except });
    },
  };
}

it('every list follows the split', async () => {
  const { split, expectEverywhere, eureka } = await start();
  await expectEverywhere([1, 2]);
  await split(0);
  await expectEverywhere([1]);
  expect(JSON.parse(await eureka.must('GET apps/WEB')).application.instance).toMatchObject([{ instanceId: 'v1' }]);
  await split(5);
  await expectEverywhere([1, 2]);
  await split(100);
  await expectEverywhere([2]);
});

it('a version at 0% is listed while no other is usable', async () => {
  const { split, expectEverywhere, registry, add } = await start();
  await split(0);
  await add(1, { status: 'DOWN' });
  await expectEverywhere([2], { health: [1, 2], catalog: [1, 2], apps: [1, 2], vip: [1, 2], nacos: [-1, 2] });
  await add(1);
  await expectEverywhere([1]);
  await registry.deregister(instance(1));
  await expectEverywhere([2]);
});

it('a query that matches only withheld instances returns them', async () => {
  const { split, lists, replica, eureka, ports, instance: nacos, registry } = await start();
  await split(100);
  register(
    replica,
    { ...instance(3), ports: { old: 3 } },
    { agent: { node: 'n', id: 'v3', name: 'web', tags: ['old'] } },
  );
  await eureka.register('WEB', 'v4', {
    ipAddr: '127.0.0.4',
    port: { $: 4, '@enabled': 'true' },
    vipAddress: 'web,old',
  });
  await nacos('POST', 5, { clusterName: 'old' });
  expect(await registry.listInstances('default', 'web')).toHaveLength(5);
  expect(await lists.consul('health/service/web')).toEqual([2]);
  for (const path of ['health/service/web?tag=old', 'catalog/service/web?filter=ServicePort==3'])
    expect(await lists.consul(path)).toEqual([3]);
  expect(await lists.dns('old.web.service.consul')).toEqual([3]);
  expect(await lists.dns('_old._tcp.web.service.quorate', 'SRV')).toEqual([3]);
  expect([await lists.eureka('vips/web'), await lists.eureka('vips/old')]).toEqual([[2], [4]]);
  for (const path of ['apps/WEB/v4', 'instances/v4'])
    expect(await eureka.instance(path)).toMatchObject({ status: 'UP' });
  expect([await ports(), await ports({ clusters: 'old' })]).toEqual([[2], [5]]);
});

it('a withheld instance is not the answer for its address family', async () => {
  const { split, add, lists, expectEverywhere } = await start();
  await add(2, { address: '::1' });
  await split(0);
  await expectEverywhere([1]);
  for (const zone of ['quorate', 'consul']) expect(await lists.dns(`web.service.${zone}`, 'AAAA')).toEqual([]);
});

it.each(['health', 'catalog'])("a split ends a blocking query of Consul's %s, with a higher index", async (kind) => {
  const { split, address, replica } = await start();
  const path = `GET ${kind}/service/web`;
  const { index } = await consulRequest(address, path);
  const watches = replica.hub.size;
  const blocked = consulRequest(address, `${path}?index=${index}`);
  await until('the query blocks', () => replica.hub.size > watches);
  const { revision } = await split(0);
  expect(await blocked).toMatchObject({ index: String(revision), json: [{}] });
});

it("a split advances Eureka's delta, and is pushed to Nacos' subscribers", async () => {
  const { split, eureka, connect, add } = await start();
  const subscriber = await connect();
  expect(portsIn(await subscriber.subscribe())).toEqual([1, 2]);
  const delta = async () => {
    const { versions__delta: version, apps__hashcode: hash } = await eureka.applications('apps/delta');
    const actions = (await eureka.instances('apps/delta')).map((each) => `${each.actionType} ${each.instanceId}`);
    return { version: Number(version), hash, actions };
  };
  await delta();
  const hidden = await split(0);
  expect(await delta()).toEqual({ version: hidden.revision, hash: 'UP_1_', actions: ['ADDED v1', 'DELETED v2'] });
  await subscriber.pushOf([1]);
  await add(2, { weight: 7 });
  expect((await delta()).actions).toEqual(['ADDED v1', 'DELETED v2']);
  const shown = await split(5);
  expect(await delta()).toEqual({ version: shown.revision, hash: 'UP_2_', actions: ['ADDED v1', 'ADDED v2'] });
  await subscriber.pushOf([1, 2]);
});

it('a withheld instance stays UP for native lists, the minimum, Prometheus and peers', async () => {
  const { registry, address, lists, eureka, expectEverywhere } = await start();
  await registry.putService('default', 'web', { minUsable: 1, routing: { split: [{ version: 'v2', percent: 0 }] } });
  await expectEverywhere([1]);
  const up = { status: 'UP', health: 'PASSING' };
  expect(await registry.listInstances('default', 'web')).toMatchObject([up, up]);
  expect(await (await fetch(`http://${address}/sd/prometheus`)).text()).toContain('127.0.0.2:2');
  expect(await lists.eureka('apps', eureka.with({ 'x-netflix-discovery-replication': 'true' }))).toEqual([1, 2]);
  expect(await lists.consul('health/service/web?ignore-split')).toEqual([1, 2]);
  expect((await consulRequest(address, 'GET health/checks/web')).json).toHaveLength(2);
  await registry.setStatus(instance(1), 'DOWN', { operator: 'ann' });
});
