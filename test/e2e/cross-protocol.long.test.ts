/** Data written through one protocol is visible through all of them, and survives the member that accepted it. */
import { Resolver } from 'node:dns/promises';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { TestCluster } from '../support/cluster.js';
import { until } from '../support/until.js';

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.start({ dns: true, settings: 'dns: { ttl: 0s }' });
});
afterAll(() => cluster.stop());

const addressOf = (member: string) => cluster.member(member).client;
const consul = async (member: string, path: string, body?: string | object) => {
  const sent = typeof body === 'object' ? JSON.stringify(body) : body;
  const response = await fetch(
    `http://${addressOf(member)}/v1/${path}`,
    sent === undefined ? {} : { method: 'PUT', body: sent },
  );
  const text = await response.text();
  return text === '' ? undefined : JSON.parse(text);
};
/** Calls etcd's JSON gateway. */
const etcd = async (member: string, call: string, body: object) => {
  const url = `http://${addressOf(member)}/v3/kv/${call}`;
  const response = await fetch(url, { method: 'POST', body: JSON.stringify(body) });
  return (await response.json()) as {
    readonly kvs: readonly { readonly value: string; readonly mod_revision: string }[];
  };
};
const base64 = (text: string) => Buffer.from(text).toString('base64');
const resolver = (member: string) => {
  const found = new Resolver();
  found.setServers([cluster.member(member).dns ?? '']);
  return found;
};

it('a service is visible through every protocol', async () => {
  await consul('n1', 'agent/service/register', { Name: 'shop', ID: 's1', Port: 80, Address: '10.0.0.5', Tags: ['v1'] });
  const quorate = cluster.client();
  await quorate.registry.register({ namespace: 'default', service: 'shop', id: 's2', address: '10.0.0.6', port: 81 });

  const listed = await quorate.registry.listInstances('default', 'shop');
  expect(listed.map(({ address, port }) => `${address}:${port}`).sort()).toEqual(['10.0.0.5:80', '10.0.0.6:81']);
  const found = await consul('n2', 'health/service/shop?passing');
  expect(found.map(({ Service }: { Service: { Address: string } }) => Service.Address).sort()).toEqual([
    '10.0.0.5',
    '10.0.0.6',
  ]);
  for (const name of ['shop.service.consul', 'shop.default.service.quorate'])
    await until(`${name} has both`, async () => {
      const addresses = await resolver('n3')
        .resolve4(name)
        .catch(() => []);
      return addresses.sort().join() === '10.0.0.5,10.0.0.6';
    });
  const targets = (await (await fetch(`http://${addressOf('n3')}/sd/prometheus?service=shop`)).json()) as {
    readonly targets: readonly string[];
  }[];
  expect(targets.flatMap((group) => group.targets).sort()).toEqual(['10.0.0.5:80', '10.0.0.6:81']);
});

it('a key is shared between Consul and etcd clients', async () => {
  expect(await consul('n1', 'kv/app/limit?flags=7', 'one')).toBe(true);
  const { kvs } = await etcd('n2', 'range', { key: base64('app/limit') });
  expect(kvs).toMatchObject([{ value: base64('one') }]);
  const [{ ModifyIndex }] = await consul('n3', 'kv/app/limit');
  expect(String(ModifyIndex)).toBe(kvs[0]?.mod_revision);
  await etcd('n2', 'put', { key: base64('app/limit'), value: base64('two') });
  expect(await consul('n1', 'kv/app/limit')).toMatchObject([{ Value: base64('two'), Flags: 7 }]);
});

it('a lock is held across a leader failure', async () => {
  const leader = await cluster.leader();
  const [member = '', other = ''] = cluster.others(leader);
  const session = async () => (await consul(member, 'session/create', { TTL: '10s', LockDelay: '1s' })).ID;
  const [holder, rival] = [await session(), await session()];
  expect(await consul(member, `kv/lead?acquire=${holder}`, 'me')).toBe(true);
  await consul(member, 'agent/service/register', { Name: 'kept', Port: 1, Check: { TTL: '30s', Status: 'passing' } });
  await cluster.kill(leader);
  expect(await consul(other, `kv/lead?acquire=${rival}`, 'you')).toBe(false);
  expect(await consul(other, `session/renew/${holder}`, '')).toBeDefined();
  expect(await consul(other, 'kv/lead')).toMatchObject([{ Session: holder }]);
  expect(await consul(other, 'health/service/kept?passing')).toHaveLength(1);
  expect(await consul(other, `kv/lead?release=${holder}`, 'free')).toBe(true);
  expect(await consul(member, `kv/lead?acquire=${rival}`, 'you')).toBe(true);
});
