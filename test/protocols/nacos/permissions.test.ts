import { expect, it, vi } from 'vitest';
import { PasswordHasher } from '../../../src/server/auth/password-hasher.js';
import { startMember as startWithSecrets } from '../../server/secrets/fixture.js';
import { freeNacosPort } from '../../support/ports.js';
import { NacosClient, nacosHttp } from './client.js';
import { listen, md5, named, pollOf, publish, query } from './listening.js';

const app = named('app');
const cipher = named('cipher-db');

async function start() {
  const member = await startWithSecrets();
  const address = `127.0.0.1:${await freeNacosPort()}`;
  const hasher = new PasswordHasher(4);
  await member.serve(member.keyFile, { nacosAddress: address, hasher });
  return {
    ...member,
    hasher,
    http: nacosHttp.bind(undefined, address),
    async connect(...grants: string[]) {
      const { name, secret } = member.users.with(...grants);
      return { name, secret, client: await NacosClient.connect(address, { accessToken: secret }) };
    },
  };
}

it('logs in with a password or a token, and hashes a repeated password once', async () => {
  const { http, users, hasher } = await start();
  const { name: role } = users.with('config read default/*');
  users.change({ action: 'addUser', user: 'ann', roles: [role], passwordHash: await hasher.hash('right') });
  const verify = vi.spyOn(hasher, 'verify');
  const statusWith = async (credentials: object) =>
    (await http('GET', 'v1/cs/configs', { ...app, ...credentials })).status;
  for (const password of ['right', users.token('ann', 'ci', ['config read default/*'])]) {
    const { accessToken, tokenTtl } = (await http('POST', 'v1/auth/users/login', { username: 'ann', password })).json();
    expect(tokenTtl).toBe(18_000);
    expect([await statusWith({ accessToken }), await statusWith({ username: 'ann', password })]).toEqual([404, 404]);
  }
  expect(verify).toHaveBeenCalledTimes(1);
  for (const password of ['wrong', `qt_${'a'.repeat(43)}`]) {
    expect((await http('POST', 'v3/auth/user/login', { username: 'ann', password })).status).toBe(403);
    expect(await statusWith({ username: 'ann', password })).toBe(403);
  }
});

it('authenticates each request of a connection by its own token', async () => {
  const { client } = await (await start()).connect('config read default/*');
  for (const _ of [1, 2, 3]) expect((await query(client, app)).errorCode).toBe(300);
  for (const token of [undefined, 'forged']) {
    client.accessToken = token;
    expect(await client.request('ConfigQueryRequest', app)).toMatchObject({
      type: 'ConfigQueryResponse',
      body: { errorCode: 403 },
    });
  }
});

it('keeps the readable listeners of a request, and notifies the others once they are readable', async () => {
  const { connect, config, users } = await start();
  const { client, name } = await connect('config read default/app');
  await config.put('default/other', 'a');
  expect(await listen(client, [named('other'), ''])).toMatchObject({ errorCode: 403 });
  expect(await listen(client, [app, 'old'], [named('other'), ''])).toEqual([app]);
  expect((await config.consumers('default/other')).total).toBe(0);
  users.grant(name, 'config read default/other');
  expect((await client.nextPush('ConfigChangeNotifyRequest')).body.dataId).toBe('other');
  users.revoke(name, 'config read default/app');
  await client.closed();
});

it('encrypts cipher- documents, and reveals neither them nor their MD5 without permission', async () => {
  const { connect, config, http, replica } = await start();
  const trusted = await connect('config write default/*', 'config secrets default/*');
  const { client, secret: accessToken } = await connect('config write default/*');
  expect((await publish(trusted.client, cipher, 'hunter2')).success).toBe(true);
  expect((await config.get('default/cipher-db'))?.secret).toBe(true);
  expect(Buffer.from(replica.machine.config('default', 'cipher-db')?.value ?? []).includes('hunter2')).toBe(false);
  expect(await query(trusted.client, cipher)).toMatchObject({ content: 'hunter2', md5: md5('hunter2') });
  expect(await listen(trusted.client, [cipher, 'hunter2'])).toEqual([]);

  expect((await query(client, cipher)).errorCode).toBe(403);
  for (const guess of ['hunter2', 'wrong']) {
    expect(await listen(client, [cipher, guess])).toEqual([]);
    expect((await http('POST', 'v1/cs/configs/listener', { ...pollOf([cipher, guess]), accessToken })).text).toBe('');
    expect((await publish(client, cipher, 'x', { casMd5: md5(guess) })).errorCode).toBe(403);
  }
  const { pageItems } = (await http('GET', 'v1/cs/configs', { search: 'blur', accessToken })).json();
  expect(pageItems).toMatchObject([{ dataId: 'cipher-db', content: '', md5: '' }]);
});

it('rejects changes in a namespace with review, but accepts content that is already there', async () => {
  const { connect, config } = await start();
  const { client } = await connect('config write default/*');
  await publish(client, app, 'a');
  await config.putNamespace('default', { approvals: 1 });
  expect((await publish(client, app, 'a')).success).toBe(true);
  const rejected = { errorCode: 500, message: expect.stringMatching(/approv/) };
  expect(await publish(client, app, 'b')).toMatchObject(rejected);
  const beta = { ...app, content: 'b', additionMap: { betaIps: '127.0.0.1' } };
  expect((await client.request('ConfigPublishRequest', beta)).body).toMatchObject(rejected);
  expect((await client.request('ConfigRemoveRequest', app)).body).toMatchObject(rejected);
});

it('audits writes and denials under the protocol nacos', async () => {
  const { connect, audited } = await start();
  const { client, name } = await connect('config write default/app');
  await publish(client, app, 'a');
  await publish(client, named('other'), 'a');
  const entries = (await audited.entries()).filter(({ protocol }) => protocol === 'nacos');
  expect(entries).toMatchObject([
    { user: name, call: '/nacos/ConfigPublishRequest', outcome: 'ok' },
    { user: name, outcome: 'PERMISSION_DENIED' },
  ]);
});
