import { expect, it } from 'vitest';
import { parseGrant } from '../../../src/core/model/grant-text.js';
import { secret } from '../../server/secrets/fixture.js';
import { ApolloClient, signed } from './client.js';
import { application, startMember } from './member.js';

const [key, newKey] = ['0123456789abcdef0123456789abcdef', 'fedcba9876543210fedcba9876543210'];
const keys = 'apollo-keys/prod/shop';
const user = 'apollo/prod/shop';
const denial = (text: string) => ({ status: 401, text: expect.stringContaining(text) });

async function withKey() {
  const member = await startMember();
  const { config, users, address } = member;
  await config.put(application, 'a=1');
  await config.put(keys, `${key}\r\n${newKey}\n`, secret);
  users.change({ action: 'addRole', role: 'shop', grants: [parseGrant('config read prod/shop/*')] });
  users.change({ action: 'addUser', user, roles: ['shop'] });
  return { ...member, shop: new ApolloClient(address, { secret: key }) };
}

it("accepts any of an app's keys, for that app and this protocol only", async () => {
  const { address, config, shop, users } = await withKey();
  users.grant('shop', 'config read prod/other/*', 'config secrets apollo-keys/*');
  await config.put('prod/other/application.properties', 'a=1');
  expect(await shop.sync()).toEqual({ a: '1' });
  expect(await new ApolloClient(address, { secret: newKey }).values()).toEqual({ a: '1' });
  expect(await new ApolloClient(address, { secret: key, app: 'other' }).values()).toBe(401);
  const statusOf = async (path: string, headers = signed(path, key)) =>
    (await fetch(`http://${address}${path}`, { headers })).status;
  const path = '/configs/shop/default/application';
  expect(await statusOf(`/apollo/prod${path}`, signed(path, key))).toBe(200);
  for (const base of ['', '/', '/apollo/prod/'])
    for (const target of [path, base + path]) expect(await statusOf(base + path, signed(target, key))).toBe(200);
  expect(await statusOf(path, {})).toBe(401);
  expect(await statusOf(`/apollo/prod${path}?label=x`, signed(path, key))).toBe(401);
  expect(await statusOf(`/api/v1/config/${application}`)).toBe(401);
  expect(await statusOf(`/api/v1/config/${application}`, { authorization: `Bearer ${key}` })).toBe(401);
  expect(await statusOf('/apollo/apollo-keys/configs/prod/default/shop')).toBe(403);
});

it('matches app IDs without regard to case, and still demands the key of the app', async () => {
  const { address, config, users } = await withKey();
  const signedAs = (app: string) => new ApolloClient(address, { secret: key, app });
  expect(await signedAs('SHOP').sync()).toEqual({ a: '1' });
  expect(JSON.parse((await signedAs('Shop').read()).text)).toMatchObject({ appId: 'Shop', cluster: 'default' });
  users.change({ action: 'disable' });
  expect(await new ApolloClient(address, { app: 'SHOP' }).read()).toMatchObject(denial('requires an access key'));

  const valuesOf = (app: string) => new ApolloClient(address, { app }).values();
  await config.put('prod/My-App/application.properties', 'a=2');
  await config.put('prod/my-application/application.properties', 'a=0');
  expect([await valuesOf('my-app'), await valuesOf('my-ap')]).toEqual([{ a: '2' }, 404]);
  await config.put('prod/my-app/application.properties', 'a=3');
  expect([await valuesOf('My-App'), await valuesOf('my-app')]).toEqual([{ a: '2' }, { a: '3' }]);
  await config.delete('prod/my-app/application.properties');
  expect(await valuesOf('my-app')).toEqual({ a: '2' });
});

it('says why it rejects a request, and audits both outcomes', async () => {
  const { address, config, shop, users, audited } = await withKey();
  expect(await new ApolloClient(address).read()).toMatchObject(denial('requires an access key'));
  expect(await new ApolloClient(address, { secret: 'wrong' }).read()).toMatchObject(denial('matches no access key'));
  for (const offsetMs of [-90_000, 90_000]) {
    const headers = signed('/apollo/prod/configs/shop/default/application', key, Date.now() + offsetMs);
    expect(await new ApolloClient(address, { headers }).read()).toMatchObject(denial('clock'));
  }
  await config.put('prod/shop/db.properties', 'password=hunter2', secret);
  expect(await shop.values('db')).toBe(403);
  users.grant('shop', 'config secrets prod/shop/*');
  expect(await shop.values('db')).toEqual({ password: 'hunter2' });
  const entries = await audited.entries();
  expect(entries).toContainEqual(
    expect.objectContaining({ user, via: 'access-key', protocol: 'apollo', outcome: 'ok' }),
  );
  expect(entries).toContainEqual(expect.objectContaining({ via: 'invalid', outcome: 'LOGIN_FAILED' }));

  users.change({ action: 'deleteUser', user });
  expect(await shop.read()).toMatchObject(denial(`create the user ${user}`));
  await config.put(keys, 'short', secret);
  expect(await shop.read()).toMatchObject(denial('at least 16 characters'));
  await config.put('apollo-keys/prod/plain', key);
  expect(await new ApolloClient(address, { secret: key, app: 'plain' }).read()).toMatchObject(denial('not encrypted'));
});

it('enforces keys while authentication is disabled, and ignores the signature of an app without keys', async () => {
  const { address, config, shop, users } = await withKey();
  await config.put('prod/open/application.properties', 'a=2');
  users.change({ action: 'disable' });
  expect([await shop.values(), await new ApolloClient(address).values()]).toEqual([{ a: '1' }, 401]);
  expect(await new ApolloClient(address, { app: 'open', secret: key }).values()).toEqual({ a: '2' });
});

it.each(['key', 'document', 'grant'] as const)('ends an open poll when its %s is revoked', async (what) => {
  const { config, shop, users, held } = await withKey();
  await shop.sync();
  const { response } = await held(() => shop.poll());
  if (what === 'key') await config.put(keys, newKey, secret);
  else if (what === 'document') await config.delete(keys);
  else users.revoke('shop', 'config read prod/shop/*');
  expect(await response).toBe(what === 'grant' ? 403 : 401);
});

it('needs a grant for a public namespace, and notifies the client when it gets one', async () => {
  const { config, shop, users, held } = await withKey();
  const name = 'prod/infra/T.db.properties';
  await config.put(name, 'a=1');
  expect([await shop.values('T.db'), await shop.poll('application', 'T.db')]).toEqual([403, ['application']]);
  const { response } = await held(() => shop.poll('application', 'T.db'));
  expect((await config.consumers(name)).total).toBe(0);
  users.grant('shop', `config read ${name}`);
  expect([await response, await shop.values('T.db')]).toEqual([['T.db'], { a: '1' }]);
});
