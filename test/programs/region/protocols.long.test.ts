/** Instances register in one region through each protocol, and that protocol's callers find them in the other. */
import { Resolver } from 'node:dns/promises';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { sanitizeName } from '../../../src/core/model/sanitize-name.js';
import { Client } from '../../protocols/zookeeper/client.js';
import { curatorNode, dubboClass } from '../../protocols/zookeeper/curator-nodes.js';
import { until } from '../../support/until.js';
import { Region, Sync } from './fixture.js';

let us: Region;
let eu: Region;
let sync: Sync;

beforeAll(async () => {
  const options = { hasUsers: false, dns: true, nacos: true, settings: 'zookeeper: { discovery: [/services] }' };
  [us, eu] = await Promise.all([Region.start(options), Region.start(options)]);
  sync = new Sync(us, eu, 'default');
  await sync.start({}, '');
});

afterAll(async () => {
  await sync?.close();
  await Promise.all([us?.stop(), eu?.stop()]);
});

async function call({ cluster }: Region, method: string, path: string, body?: object) {
  const { client, nacos } = cluster.member('n1');
  const headers = { accept: 'application/json', 'content-type': 'application/json' };
  const url = `http://${path.startsWith('/nacos') ? nacos : client}${path}`;
  const response = await fetch(url, { method, headers, body: body && JSON.stringify(body) });
  const text = await response.text();
  if (method !== 'GET') expect(response.ok, text).toBe(true);
  return /^[[{]/.test(text) ? JSON.parse(text) : text;
}

it("keeps Consul's name, tags, tagged addresses and weight", async () => {
  const service = {
    Address: '127.0.0.2',
    Port: 80,
    Tags: ['blue', 'v2'],
    Meta: { tier: 'gold' },
    Weights: { Passing: 3, Warning: 1 },
    TaggedAddresses: { wan: { Address: '127.0.0.3', Port: 443 } },
  };
  await call(eu, 'PUT', '/v1/agent/service/register', { ...service, Name: 'pay' });
  await call(eu, 'PUT', '/v1/agent/service/register', { ...service, Name: 'pay:v2' });
  for (const Service of ['pay', 'pay:v2'])
    await expect
      .poll(() => call(us, 'GET', `/v1/health/service/${Service}?passing&tag=blue`))
      .toMatchObject([{ Service: { ...service, Service } }]);
  expect(await call(us, 'GET', '/v1/health/service/pay?tag=green')).toEqual([]);
  const resolver = new Resolver();
  resolver.setServers([us.cluster.member('n1').dns ?? '']);
  await expect.poll(() => resolver.resolve4('blue.pay.service.consul')).toEqual(['127.0.0.2']);

  await call(eu, 'PUT', '/v1/agent/service/register', { ...service, Name: 'pay', Tags: ['green'] });
  await expect.poll(() => call(us, 'GET', '/v1/health/service/pay?tag=green')).toHaveLength(1);
});

it("keeps Eureka's VIP addresses, host name and ports", async () => {
  const kept = {
    app: 'ORDERS',
    hostName: 'orders-1.example',
    ipAddr: '127.0.0.4',
    status: 'UP',
    vipAddress: 'shop,orders-v2',
    secureVipAddress: 'secure-shop',
    port: { $: 80, '@enabled': 'false' },
    securePort: { $: 443, '@enabled': 'true' },
  };
  await call(eu, 'POST', '/eureka/apps/ORDERS', { instance: { ...kept, dataCenterInfo: { name: 'MyOwn' } } });
  const instance = [{ ...kept, port: { '@enabled': 'false' } }];
  for (const path of ['vips/shop', 'svips/secure-shop'])
    await expect
      .poll(() => call(us, 'GET', `/eureka/${path}`))
      .toMatchObject({ applications: { application: [{ instance }] } });
});

it("keeps Nacos' group, cluster and weight, and the URL of a Dubbo provider", async () => {
  const metadata = {
    protocol: 'tri',
    path: 'com.x.Pay',
    interface: 'com.x.Pay',
    methods: 'charge,refund',
    side: 'provider',
  };
  const service = { serviceName: 'providers:com.x.Pay:1.0:', groupName: 'dubbo' };
  const instance = {
    ip: '127.0.0.5',
    port: '50051',
    clusterName: 'gold',
    weight: '2.5',
    metadata: JSON.stringify(metadata),
  };
  await call(eu, 'POST', `/nacos/v1/ns/instance?${new URLSearchParams({ ...service, ...instance })}`);
  const hosts = async (region: Region, clusters: string) =>
    (await call(region, 'GET', `/nacos/v1/ns/instance/list?${new URLSearchParams({ ...service, clusters })}`)).hosts;
  const original = await hosts(eu, 'gold');
  expect(original).toMatchObject([{ clusterName: 'gold', weight: 2.5, metadata }]);
  await expect.poll(() => hosts(us, 'gold')).toEqual(original);
  expect(await hosts(us, 'DEFAULT')).toEqual([]);
  const names = await call(us, 'GET', '/nacos/v1/ns/service/list?pageNo=1&pageSize=10&groupName=dubbo');
  expect(names.doms).toEqual([service.serviceName]);
});

it('evacuates the instances of every protocol, whatever their owners report meanwhile', async () => {
  const provider = await Client.open(us.cluster.member('n1').client);
  const register = async (n: number) => {
    const ip = `127.0.1.${n}`;
    const consul = { ID: `c${n}`, Name: 'moved', Address: ip, Port: 81, Check: { TTL: '1h' } };
    await call(us, 'PUT', '/v1/agent/service/register', consul);
    await call(us, 'PUT', `/v1/agent/check/pass/service:c${n}`);
    const eureka = { app: 'MOVED', hostName: `e${n}`, ipAddr: ip, status: 'UP', dataCenterInfo: { name: 'MyOwn' } };
    await call(us, 'POST', '/eureka/apps/MOVED', { instance: eureka });
    await call(us, 'PUT', `/eureka/apps/MOVED/e${n}?status=UP`);
    await call(us, 'PUT', `/eureka/apps/MOVED/e${n}/metadata?at=${Date.now()}`);
    const nacos = `/nacos/v1/ns/instance?serviceName=moved&ip=${ip}&port=83`;
    await call(us, 'POST', nacos);
    await call(us, 'PUT', `${nacos}&weight=2`);
    await provider.code('create', `/services/moved/z${n}`, { data: curatorNode({ address: ip }) });
  };
  const statuses = async () =>
    (await us.admin.registry.listInstances('default', 'moved')).flatMap(({ origin, status }) => (origin ? [] : status));
  for (const path of ['/services', '/services/moved']) await provider.code('create', path);
  // Otherwise the drain would wait for the next poll of the earlier tests' Eureka client.
  await us.admin.registry.putService('default', 'moved', { minDrainMs: 1_000 });
  await register(1);
  await sync.eu.add('a', { service: 'moved' });
  expect(await us.quorate('region evacuate --services default/moved')).toMatchObject({ code: 0, errors: '' });
  for (const n of [1, 2]) await register(n);
  expect(await statuses()).toEqual(Array(8).fill('DRAINING'));
  expect(await us.quorate('region return')).toMatchObject({ code: 0 });
  expect(await statuses()).toEqual(Array(8).fill('UP'));
});

it("keeps the path and the payload of Dubbo's znodes", async () => {
  const [provider, caller] = await Promise.all([eu, us].map(({ cluster }) => Client.open(cluster.member('n1').client)));
  const metadata = { 'dubbo.metadata.revision': '7', 'dubbo.endpoints': '[{"port":20880,"protocol":"dubbo"}]' };
  const path = '/services/支付';
  await provider?.code('create', '/services');
  await provider?.must('create', path);
  await provider?.must('create', `${path}/127.0.0.6:20880`, { data: curatorNode({ address: '127.0.0.6' }, metadata) });
  const id = await until('the copy has a znode', async () => (await caller?.request('getChildren', path))?.names?.[0]);
  const { data } = (await caller?.must('getData', `${path}/${id}`)) ?? {};
  expect(JSON.parse(String(data))).toMatchObject({
    name: '支付',
    address: '127.0.0.6',
    payload: { '@class': dubboClass, metadata },
  });
});

const none = {
  protocol: 'eureka',
  serviceName: '',
  tags: [],
  taggedAddresses: [],
  cluster: '',
  hostName: '',
  vipAddress: '',
  secureVipAddress: '',
  authorizedVips: [],
};
const copy = { namespace: 'default', service: 'own', id: 'a', address: '127.0.0.7', port: 80 };
const origin = { kind: 'region', name: 'asia' };

it.each([
  [{ protocol: 'smtp' }, 'protocol must be one of'],
  [{ serviceName: 'other' }, 'service_name must be the name that own was generated from'],
  [{ serviceName: sanitizeName('a b') }, 'service_name'],
  [{ cluster: 'a,b' }, 'must not contain a comma'],
  [{ vipAddress: 'x'.repeat(1_025) }, 'the limit is 1024'],
  [{ tags: Array(200).fill('x'.repeat(1_000)) }, 'the limit is 131072'],
  [{ taggedAddresses: [{ tag: 'wan', address: 'x', port: 70_000 }] }, 'port'],
])('rejects invalid protocol fields (%#)', async (fields, error) => {
  const protocolFields = { ...none, ...fields };
  await expect(us.admin.registry.grant({ ...copy, origin, protocolFields })).rejects.toThrow(error);
});

it("lists a copy under another service's VIP address only if both its original and its owner may use it", async () => {
  const region = await Region.start();
  onTestFinished(() => region.stop());
  const { auth, registry } = region.admin;
  const others = ['both', 'original', 'owner'];
  for (const service of others) await registry.grant({ ...copy, service }, { ttlMs: 600_000 });
  await auth.grant('anonymous', [
    'service read *',
    ...['own', 'both', 'owner'].map((each) => `service register default/${each}`),
  ]);
  const protocolFields = { ...none, vipAddress: `${others.join()},free`, authorizedVips: ['both', 'original'] };
  await region.cluster.client().registry.grant({ ...copy, origin, protocolFields }, { ttlMs: 600_000 });
  await expect
    .poll(() => call(region, 'GET', '/eureka/apps/OWN'))
    .toMatchObject({ application: { instance: [{ vipAddress: 'both,free' }] } });
});
