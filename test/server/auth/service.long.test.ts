/** Users, roles and tokens through the native API. */
import { Metadata } from '@grpc/grpc-js';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { newTokenSecret, tokenHash } from '../../../src/base/auth/token-secret.js';
import { authService, type ChangeAuthRequestIn, configService } from '../../../src/wire/proto/gen/quorate.js';
import type { Method } from '../../../src/wire/proto/schema.js';
import { type Api, startApi } from '../api-client.js';

let api: Api;
beforeEach(async () => {
  api = await startApi();
  api.replica.advance(0);
});
afterEach(() => api.stop());

const basic = (name: string, password: string) => `Basic ${Buffer.from(`${name}:${password}`).toString('base64')}`;
const root = basic('root', 'of root');
const ann = basic('ann', 'pä:ss');
const nobody = '';

function call<Req extends object, Res extends object>(
  who: string,
  method: Method<Req, object, object, Res>,
  request: Req,
) {
  const metadata = new Metadata();
  if (who !== nobody) metadata.set('authorization', who);
  return api.client.call(method, request, {}, metadata);
}
const outcome = (response: Promise<unknown>) =>
  response.then(
    () => 'ok',
    ({ reason }) => reason,
  );
const change = (who: string, request: ChangeAuthRequestIn) => outcome(call(who, authService.change, request));
const document = (key: string) => ({ namespace: 'prod', key, value: Buffer.from('1') });
const put = (who: string, key: string) => outcome(call(who, configService.put, document(key)));
const login = async (user: string, password: string) =>
  `Bearer ${(await call(nobody, authService.login, { user, password })).session}`;
const enable = { requestId: 'on', enable: { user: 'root', password: 'of root' } };

async function token(who: string, name: string, ...grants: string[]) {
  const secret = newTokenSecret();
  await call(who, authService.change, { addToken: { name, sha256: tokenHash(secret), grants } });
  return `Bearer ${secret}`;
}

describe('with authentication disabled', () => {
  it('credentials are ignored', async () => {
    await change(nobody, { addUser: { user: 'ann', password: 'another' } });
    for (const who of [nobody, ann, root, 'Bearer x']) expect(await put(who, 'a')).toBe('ok');
    expect(await outcome(login('root', 'x'))).toBe('USERS_OFF');
  });

  it('counts the callers that enabling authentication would break, but not authenticated ones', async () => {
    await change(nobody, { addUser: { user: 'ann', password: 'pä:ss' } });
    for (const who of [nobody, 'Bearer x', await login('ann', 'pä:ss')]) await put(who, 'a');
    await fetch(`http://127.0.0.1:${api.server.port}/v1/kv/some/key`);
    const { callers } = await call(ann, authService.listAnonymousCallers, {});
    expect(callers.map(({ address, protocol, call, count }) => `${address} ${protocol} ${call} ${count}`)).toEqual([
      '127.0.0.1 quorate /quorate.v1.AuthService/Change 1',
      '127.0.0.1 quorate /quorate.v1.ConfigService/Put 2',
      '127.0.0.1 consul /v1/kv/ 1',
    ]);
  });
});

describe('with authentication enabled', () => {
  beforeEach(async () => {
    await change(nobody, enable);
    await change(root, { addRole: { name: 'web', grants: ['config write prod/web/*'] } });
    await change(root, { addUser: { user: 'ann', password: 'pä:ss', roles: ['web'] } });
  });

  it('each kind of denial has its own reason, and none reaches the Raft log', async () => {
    const before = api.replica.submitted.length;
    expect(await put(nobody, 'web/a')).toBe('LOGIN_REQUIRED');
    expect(await put(basic('ann', 'wrong'), 'web/a')).toBe('LOGIN_FAILED');
    expect(await put(basic('eve', 'wrong'), 'web/a')).toBe('LOGIN_FAILED');
    expect(await put('Bearer qt_x', 'web/a')).toBe('INVALID_TOKEN');
    await expect(call(ann, configService.put, document('db/a'))).rejects.toMatchObject({
      code: 7,
      text: 'user "ann" lacks the grant "config write prod/db/a"',
    });
    expect(api.replica.submitted).toHaveLength(before);
    expect(await put(ann, 'web/a')).toBe('ok');
  });

  it('the request that enabled authentication is idempotent', async () => {
    expect(await change(nobody, { ...enable, enable: { user: 'eve', password: 'x' } })).toBe('ok');
    expect(api.replica.machine.auth.users.get('eve')).toBeUndefined();
    expect(await change(nobody, { ...enable, requestId: 'other' })).toBe('LOGIN_REQUIRED');
  });

  it('a password change ends existing sessions and keeps tokens', async () => {
    const [session, ci] = [await login('ann', 'pä:ss'), await token(ann, 'ci')];
    expect(await change(session, { setPassword: { password: 'new' } })).toBe('ok');
    expect(await put(session, 'web/a')).toBe('INVALID_TOKEN');
    expect(await put(ann, 'web/a')).toBe('LOGIN_FAILED');
    expect(await put(ci, 'web/a')).toBe('ok');
    expect(await put(basic('ann', 'new'), 'web/a')).toBe('ok');
  });

  it('a session cannot be altered to impersonate another user', async () => {
    const ofRoot = api.replica.machine.auth.users.get('root')?.password?.id;
    expect(await put((await login('ann', 'pä:ss')).replace(/_\d+/, `_${ofRoot}`), 'a')).toBe('INVALID_TOKEN');
  });

  it('a token is limited by its grants and its user, and cannot create credentials', async () => {
    expect(await outcome(token(ann, 'wide', 'config write prod'))).toBe('PERMISSION_DENIED');
    const ci = await token(ann, 'ci', 'config write prod/web/a');
    expect([await put(ci, 'web/a'), await put(ci, 'web/b')]).toEqual(['ok', 'PERMISSION_DENIED']);
    expect(await outcome(token(ci, 'child'))).toBe('PERMISSION_DENIED');
    expect(await change(ci, { setPassword: { password: 'mine' } })).toBe('PERMISSION_DENIED');
    expect(await change(await token(root, 'plain'), { disable: true })).toBe('PERMISSION_DENIED');
    await change(root, { revokeRole: { user: 'ann', role: 'web' } });
    expect(await put(ci, 'web/a')).toBe('PERMISSION_DENIED');
    await change(ann, { revokeToken: { name: 'ci' } });
    expect(await put(ci, 'web/a')).toBe('INVALID_TOKEN');
  });

  it('a recreated user does not inherit old sessions or tokens', async () => {
    const shown = [await login('ann', 'pä:ss'), await token(ann, 'ci')];
    await change(root, { deleteUser: 'ann' });
    await change(root, { addUser: { user: 'ann', password: 'pä:ss', roles: ['web'] } });
    for (const who of shown) expect(await put(who, 'web/a')).toBe('INVALID_TOKEN');
  });

  it('ordinary users can manage only their own account', async () => {
    await token(root, 'theirs');
    await token(ann, 'hers');
    for (const request of [
      { setPassword: { user: 'root', password: 'x' } },
      { addToken: { user: 'root', name: 'x', sha256: tokenHash('x') } },
      { revokeToken: { user: 'root', name: 'theirs' } },
      { grantRole: { user: 'ann', role: 'root' } },
      { grantRole: { user: 'ann', role: 'root' }, revokeToken: { name: 'hers' } },
    ])
      expect(await change(ann, request)).toBe('PERMISSION_DENIED');
    expect((await call(ann, authService.list, { kind: 'tokens' })).tokens).toMatchObject([{ name: 'hers' }]);
    expect((await call(root, authService.list, { kind: 'tokens' })).tokens).toHaveLength(2);
  });

  it('keeps at least one administrator, and never grants admin to anonymous callers', async () => {
    expect(await change(root, { deleteUser: 'root' })).toBe('ADMIN_NEEDED');
    expect(await change(root, { revokeRole: { user: 'root', role: 'root' } })).toBe('ADMIN_NEEDED');
    expect(await change(root, { addGrants: { name: 'anonymous', grants: ['admin'] } })).toBe('INVALID_FIELD');
  });

  it('scopes request IDs by user', async () => {
    const versionFor = async (who: string) =>
      (await call(who, configService.put, { ...document('web/a'), requestId: 'same' })).version;
    expect([await versionFor(ann), await versionFor(root), await versionFor(await login('ann', 'pä:ss'))]).toEqual([
      1, 2, 1,
    ]);
  });

  it('deduplicates a retry after authentication is disabled, and ends sessions when it is re-enabled', async () => {
    const session = await login('ann', 'pä:ss');
    const request = { ...document('web/a'), requestId: 'once' };
    await call(session, configService.put, request);
    await change(root, { disable: true });
    expect(await call(session, configService.put, request)).toMatchObject({ version: 1 });
    await change(nobody, { ...enable, requestId: 'again' });
    expect(await put(session, 'web/a')).toBe('INVALID_TOKEN');
  });

  it("reports who has a permission, and the caller's identity", async () => {
    const ci = await token(ann, 'ci');
    await token(ann, 'other', 'config read prod/web/other');
    await change(root, { addUser: { user: 'bob' } });
    expect(await call(root, authService.whoCan, { grant: 'config read prod/web/limits.json' })).toMatchObject({
      anonymous: false,
      users: [
        { name: 'ann', roles: ['web'], tokens: ['ci'] },
        { name: 'root', roles: ['root'] },
      ],
    });
    expect(await call(ci, authService.whoAmI, {})).toMatchObject({
      user: 'ann',
      by: 'token',
      roles: [{ name: 'web', grants: ['config write prod/web/*'] }],
    });
  });

  it('paginates lists', async () => {
    const grants = Array.from({ length: 15 }, (_, n) => `key read ${n}${'x'.repeat(4_000)}`);
    for (let n = 0; n < 20; n++) await change(root, { addRole: { name: `r${n}`, grants } });
    const first = await call(root, authService.list, { kind: 'roles' });
    const second = await call(root, authService.list, { kind: 'roles', pageToken: first.nextPageToken });
    expect([first.roles.length, second.roles.length, second.nextPageToken]).toEqual([18, 3, '']);
  });
});
