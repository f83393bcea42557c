/** The users that single sign-on creates: their names, roles and limits, and the end of their access. */
import { expect, it } from 'vitest';
import { clientId } from '../../support/sso-provider.js';
import { groupMap, SsoSite } from './sso-site.js';

const site = new SsoSite();
const reason = (expected: string) => ({ reason: expected });

it('creates a user at the first login, and writes again only if its groups change', async () => {
  const { client, expiresAtMs } = await site.logIn({ groups: ['/web', '/unmapped'] });
  expect(await client.auth.whoAmI()).toMatchObject({ user: 'corp/ann', by: 'sso', roles: [{ name: 'web' }] });
  expect(Math.round((expiresAtMs - Date.now()) / 3_600_000)).toBe(8);
  await client.config.put('prod/a', '1');
  await expect(client.auth.users()).rejects.toMatchObject(reason('PERMISSION_DENIED'));

  const writes = site.api.replica.submitted.length;
  await site.logIn({ groups: ['/other', '/web'] });
  expect(site.api.replica.submitted).toHaveLength(writes);

  expect(await site.logIn({ groups: '/ops' })).toMatchObject({ user: 'corp/ann', roles: ['root'] });
  expect(await client.auth.users({ name: 'corp/ann' })).toMatchObject([{ issuer: 'corp', sub: 'id-1' }]);
});

it('rejects a person without a mapped group, and takes the earlier roles away', async () => {
  await expect(site.logIn({ groups: ['/sales'] })).rejects.toThrow('none of your groups ("/sales") has a role');
  await expect(site.logIn({ groups: undefined })).rejects.toThrow('sent no claim "groups"');
  expect(await site.people()).toEqual([]);

  const { client } = await site.logIn();
  await expect(site.logIn({ groups: [7, {}] })).rejects.toMatchObject(reason('SSO_REJECTED'));
  await expect(client.config.put('prod/a', '1')).rejects.toMatchObject(reason('PERMISSION_DENIED'));
});

it('applies a changed group map or a deleted role without a new login', async () => {
  const { client } = await site.logIn({ groups: ['/web', '/ops'] });
  const roles = async () => (await client.auth.whoAmI()).roles.map(({ name }) => name);
  await site.admin.issuers.update('corp', { groupMap: groupMap.slice(0, 1) });
  expect(await roles()).toEqual(['web']);
  await site.admin.auth.deleteRole('web');
  await site.admin.auth.addRole('web');
  expect(await roles()).toEqual([]);
});

it('matches only the issuer and the subject, never a name or an email address', async () => {
  await site.admin.auth.addUser('corp/bob', { roles: ['root'] });
  const nameOf = async (claims: object) => (await site.logIn(claims)).user;
  expect(await nameOf({ email: 'ann@shop.test' })).toBe('corp/ann');
  expect(await nameOf({ preferred_username: 'renamed' })).toBe('corp/ann');
  expect(await nameOf({ sub: 'id-2', email: 'ann@shop.test' })).toBe('corp/ann-2');
  expect(await nameOf({ sub: 'id-3', preferred_username: undefined, email: 'Ann@shop.test' })).toBe('corp/ann-3');
  expect(await nameOf({ sub: 'id-4', preferred_username: 'bob' })).toBe('corp/bob-2');
  expect(await nameOf({ sub: 'id-5', preferred_username: `a:b/\u001b\ud800${'c'.repeat(999)}` })).toMatch(
    /^corp\/a-b---c{58}$/,
  );
  expect(await nameOf({ sub: 'x|6', preferred_username: 6 })).toBe('corp/x-6');

  await site.admin.issuers.update('corp', { clientId: '', audience: 'a' });
  await site.admin.issuers.create('other', site.provider.url, { clientId, groupMap });
  expect(await nameOf({})).toBe('other/ann');
});

it('gives the user no credential or role that would outlast its account at the issuer', async () => {
  const [{ client, user }, { auth }] = [await site.logIn(), site.admin];
  const attempts = [
    () => client.auth.setPassword('a long password'),
    () => client.auth.createToken('mine'),
    () => auth.setPassword('a long password', { user }),
    () => auth.createToken('hers', { user }),
    () => auth.createRule('hers', { issuer: 'corp', claims: { sub: 'id-1' } }, { user }),
    () => auth.enable(user, 'a long password'),
    () => auth.grantRole(user, 'root'),
    () => auth.revokeRole(user, 'web'),
  ];
  for (const attempt of attempts) await expect(attempt(), String(attempt)).rejects.toMatchObject(reason('SSO_USER'));
  expect(() => site.users.change({ action: 'setSaslPassword', user, encrypted: 'x' })).toThrow();
  const origin = { address: '', certificateName: user, verified: undefined };
  const { authenticator } = site.api.server.calls;
  expect(authenticator.identify(origin, {}, undefined)).toBe(
    authenticator.identify({ ...origin, certificateName: 'nobody' }, {}, undefined),
  );
});

it('keeps a local administrator, whom no outage of the issuer can lock out', async () => {
  site.users.change({ action: 'disable' });
  site.users.change({ action: 'deleteUser', user: 'root' });
  site.users.change({ action: 'enable', signingKey: 'of the tests', admin: { user: 'boss', passwordHash: 'none' } });
  const { client } = await site.logIn({ groups: ['/ops'] });
  await expect(client.auth.deleteUser('boss')).rejects.toMatchObject(reason('ADMIN_NEEDED'));
});

it('does not revive a session when its user or issuer is created again', async () => {
  const first = await site.logIn();
  await site.admin.auth.deleteUser(first.user);
  const second = await site.logIn();
  await site.admin.quotas.set({ scope: 'user', name: second.user }, { watches: 5 });
  await site.admin.issuers.delete('corp');
  expect([await site.people(), await site.admin.quotas.list()]).toEqual([[], []]);
  await site.admin.issuers.create('corp', site.provider.url, { clientId, groupMap });
  expect(await site.logIn()).toMatchObject({ user: first.user });
  for (const { client } of [first, second])
    await expect(client.auth.whoAmI()).rejects.toMatchObject(reason('INVALID_TOKEN'));
});

it("counts ann and corp/ann as one person in a review, until they are separated, and others once they're linked", async () => {
  await site.admin.auth.addUser('ann', { roles: ['web'], password: 'a long password' });
  await site.admin.config.putNamespace('prod', { approvals: 1 });
  const local = site.connect({ token: site.users.session('ann') });
  const [corp, bob] = [
    await site.logIn({ preferred_username: 'Ann@shop.test' }),
    await site.logIn({ sub: 'id-2', preferred_username: 'bob' }),
  ];
  let proposals = 0;
  const review = async (author: typeof local, approver: typeof local) => {
    const { id } = await author.config.proposals.propose([{ name: `prod/${++proposals}`, put: '1' }]);
    return approver.config.proposals.approve(id);
  };
  await expect(review(local, corp.client)).rejects.toThrow('somebody else must approve');
  await expect(review(corp.client, local)).rejects.toThrow('somebody else must approve');
  await review(corp.client, bob.client);
  await site.admin.auth.addUser('Bob@shop.test', { roles: ['web'], password: 'a long password' });
  const namesake = site.connect({ token: site.users.session('Bob@shop.test') });
  await expect(review(namesake, bob.client)).rejects.toThrow('somebody else must approve');
  await expect(review(bob.client, namesake)).rejects.toThrow('somebody else must approve');

  await site.admin.auth.setPerson(corp.user, 'Ann Smith');
  await site.admin.auth.setPerson(bob.user, 'ann');
  await site.logIn({ groups: ['/web', '/ops'] });
  await review(local, corp.client);
  await expect(review(local, bob.client)).rejects.toThrow('somebody else must approve');
});

it("counts one person once whatever the name's punctuation, and after the user is deleted", async () => {
  await site.admin.config.putNamespace('prod', { approvals: 2 });
  for (const [at, name] of ["O'Brien", 'Ann Lee', 'Émile D’Arcy', 'Bob@shop.test'].entries()) {
    site.users.change({ action: 'addUser', user: name, roles: ['web'], passwordHash: 'none' });
    const local = site.connect({ token: site.users.session(name) }).config.proposals;
    const { client, user } = await site.logIn({ sub: `id-${at}`, preferred_username: name });
    const [own, other] = [
      await local.propose([{ name: `prod/local-${at}`, put: '1' }]),
      await client.config.proposals.propose([{ name: `prod/sso-${at}`, put: '1' }]),
    ];
    await expect(client.config.proposals.approve(own.id), name).rejects.toThrow('somebody else must approve');
    await expect(local.approve(other.id), name).rejects.toThrow('somebody else must approve');
    const { id } = await site.admin.config.proposals.propose([{ name: `prod/root-${at}`, put: '1' }]);
    await client.config.proposals.approve(id);
    await site.admin.auth.deleteUser(user);
    await expect(local.approve(other.id), name).rejects.toThrow('somebody else must approve');
    // The deleted user's approval has lapsed.
    expect(await local.approve(id), name).toMatchObject({ state: 'WAITING', approvers: [name] });
  }
});

it("ends a login after the issuer's session lifetime", async () => {
  await site.admin.issuers.update('corp', { sessionLifetimeMs: 900_000 });
  expect(Math.round(((await site.logIn()).expiresAtMs - Date.now()) / 60_000)).toBe(15);
  await expect(site.admin.issuers.update('corp', { sessionLifetimeMs: 1 })).rejects.toThrow('session_lifetime_ms');
});

it("takes no JWT of the issuer for a person, not even the person's own ID token", async () => {
  await site.logIn();
  const bearer = site.connect({ token: site.provider.issued[0]?.id_token });
  await expect(bearer.auth.whoAmI()).rejects.toMatchObject(reason('INVALID_TOKEN'));

  await site.admin.issuers.update('corp', { audience: clientId });
  await site.admin.auth.addUser('robot', { roles: ['web'] });
  const rule = { issuer: 'corp', claims: { sub: 'id-1' } };
  await site.admin.auth.createRule('all', rule, { user: 'robot', grants: ['config approve *'] });
  expect(await bearer.auth.whoAmI()).toMatchObject({ user: 'robot', by: 'jwt' });
  await site.admin.config.putNamespace('prod', { approvals: 1 });
  const { id } = await site.admin.config.proposals.propose([{ name: 'prod/a', put: '1' }]);
  await expect(bearer.config.proposals.approve(id)).rejects.toMatchObject(reason('CANNOT_APPROVE'));
});

it('does not accept a session whose mark of single sign-on was removed', async () => {
  const { session } = await site.logIn();
  const client = site.connect({ token: session.replace('qs_sso_', 'qs_') });
  await expect(client.auth.whoAmI()).rejects.toMatchObject(reason('INVALID_TOKEN'));
});
