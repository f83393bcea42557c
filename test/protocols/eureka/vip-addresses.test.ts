import { describe, expect, it } from 'vitest';
import { Users } from '../../support/users.js';
import { startMember } from './member.js';
import { instance } from './rest.js';

async function start() {
  const member = await startMember();
  const users = new Users(member.replica);
  const as = (secret: string) => member.rest.with({ authorization: `Bearer ${secret}` });
  const enable = () => as(users.enable().session('root'));
  const team = (...services: string[]) =>
    as(users.with(...services.map((name) => `service register default/${name}`)).secret);
  return { ...member, users, as, enable, team };
}

const shop = (fields: object) => ({ instance: instance('SHOP', 's', fields) });

describe("a registration under another team's service", () => {
  it.each(['vipAddress', 'secureVipAddress'])('is rejected, however %s spells it', async (field) => {
    const { enable, team, replica } = await start();
    await enable().register('BILLS', 'b');
    const caller = team('shop');
    const { revision } = replica.machine;
    for (const vip of ['bills', 'BILLS', 'shop,bills', 'a.example, bills ,b', 'bills:8080', 'bıllſ']) {
      const { status, text } = await caller.request('POST apps/SHOP', shop({ [field]: vip }));
      expect(`${status} ${text}`, vip).toMatch(/^403 .*service register default\/bills/);
    }
    expect(replica.machine.revision).toBe(revision);
  });

  it('is rejected for a service with uppercase letters, an escaped name, or only settings or a grant', async () => {
    const { enable, team, native, rest, registry } = await start();
    await native('Orders', 'o');
    await rest.register('MY APP', 'm');
    await registry.putService('default', 'planned', {});
    enable();
    team('bills', 'search-*');
    const caller = team('shop');
    for (const vipAddress of ['orders', 'my app', 'planned', 'bills', 'search-eu'])
      expect(await caller.status('POST apps/SHOP', shop({ vipAddress })), vipAddress).toBe(403);
  });

  it('cannot be made as a peer or through metadata', async () => {
    const { enable, team } = await start();
    const root = enable();
    await root.register('BILLS', 'b');
    const caller = team('shop');
    const body = shop({ vipAddress: 'bills' });
    const task = { action: 'Register', appName: 'SHOP', id: 's', instanceInfo: body.instance };
    expect(await caller.status('POST peerreplication/batch', { replicationList: [task] })).toBe(403);
    expect(await caller.with({ 'x-netflix-discovery-replication': 'true' }).status('POST apps/SHOP', body)).toBe(403);
    await caller.register('SHOP', 's');
    await caller.must('PUT apps/SHOP/s/metadata?vipAddress=bills');
    expect(await root.listed('vips/bills')).toEqual(['BILLS/b UP']);
  });
});

it('accepts its own name, host names and aliases with only its own grant', async () => {
  const { enable, team } = await start();
  const root = enable();
  team('*');
  team('www*');
  const vips = ['SHOP', 'shop:80', 'www.example.com', 'storefront'];
  await team('shop').register('SHOP', 's', { vipAddress: vips.join() });
  for (const vip of vips) expect(await root.listed(`vips/${vip}`), vip).toEqual(['SHOP/s UP']);
});

it('lists an instance under another service for as long as its caller may register that', async () => {
  const { enable, users, as } = await start();
  const root = enable();
  await root.register('BILLS', 'b');
  const { name, secret } = users.with('service register default/shop', 'service register default/bills');
  await as(secret).register('SHOP', 's', { vipAddress: 'bills' });
  await as(secret).must('PUT apps/SHOP/s/metadata?a=b');
  expect(await root.listed('vips/bills')).toEqual(['BILLS/b UP', 'SHOP/s UP']);
  users.revoke(name, 'service register default/bills');
  await as(secret).must('PUT apps/SHOP/s');
  expect(await root.listed('vips/bills')).toEqual(['BILLS/b UP']);
});

it('hides a VIP address from every response while a service of that name exists', async () => {
  const { enable, team } = await start();
  const root = enable();
  const caller = team('shop');
  await caller.register('SHOP', 's', {
    vipAddress: 'shop,bills',
    secureVipAddress: 'Bills:443',
    authorizedVips: ['bills'],
  });
  expect(await root.listed('vips/bills')).toEqual(['SHOP/s UP']);
  await root.register('BILLS', 'b');
  await caller.must('PUT apps/SHOP/s');
  for (const path of ['apps/SHOP/s', 'instances/s', 'apps/SHOP'])
    for (const accept of ['application/json', 'application/xml'])
      expect(await root.with({ accept }).must(`GET ${path}`), path).not.toMatch(/bills/i);
  for (const path of ['apps', 'apps/delta'])
    expect((await root.instances(path))[1], path).toMatchObject({ vipAddress: 'shop', actionType: 'MODIFIED' });
  expect(await root.listed('vips/bills')).toEqual(['BILLS/b UP']);
  expect(await root.listed('svips/Bills:443')).toEqual([]);
  await root.must('DELETE apps/BILLS/b');
  expect(await root.listed('vips/bills')).toEqual(['SHOP/s UP']);
  team('bills');
  expect(await root.listed('vips/bills')).toEqual([]);
});

it('checks records from before authentication was enabled at their next heartbeat', async () => {
  const { rest, enable, team } = await start();
  for (const app of ['BILLS', 'SHOP', 'TAX']) await rest.register(app, 'a', { vipAddress: 'bills' });
  expect(await rest.listed('vips/bills')).toHaveLength(3);
  const root = enable();
  expect(await root.listed('vips/bills')).toEqual(['BILLS/a UP']);
  await team('shop').must('PUT apps/SHOP/a');
  await team('tax', 'bills').must('PUT apps/TAX/a');
  expect(await root.listed('vips/bills')).toEqual(['BILLS/a UP', 'TAX/a UP']);
});
