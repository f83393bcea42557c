/** Who loses access through a change, on every path, and changes that would lock out their caller. */
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { connect } from '../../../src/client/index.js';
import { EtcdServer } from '../../../src/programs/import/etcd-server.js';
import { authService } from '../../../src/wire/proto/gen/etcd.js';
import { audience, SigningKey } from '../../support/issuer.js';
import { failure, inEmptyFolder, manifest, startSite, write } from './fixture.js';

const key = new SigningKey();
const url = 'https://issuer.test';
const keys = { 'keys.json': JSON.stringify({ keys: [key.jwk] }) };
const k8s = (aud = audience) => `issuers: { k8s: { url: "${url}", audience: ${aud}, jwksFile: keys.json } }`;
const rule = (name: string, sub: string, more = '') => `  ${name}: { issuer: k8s, claims: { sub: "${sub}" }${more} }`;
const lockedOut = { reason: 'ADMIN_NEEDED', message: expect.stringContaining('lock you out') };

let site: Awaited<ReturnType<typeof startSite>>;
beforeEach(async () => {
  inEmptyFolder();
  site = await startSite();
});

function clientOf(token: string) {
  const client = connect({ endpoints: [site.endpoint], token });
  onTestFinished(() => client.close());
  return client;
}

async function losses(options = ''): Promise<string[]> {
  return JSON.parse((await site.unchanged(`plan shop --json ${options}`.trim())).output).losses;
}

it('shows the workloads that lose access, and none if a broader rule is added', async () => {
  const declare = (...rules: string[]) =>
    write({
      ...keys,
      ...manifest(
        'roles: { web: { grants: ["config write prod/*"] }, look: { grants: ["config read prod/*"] } }',
        'users: { api: { roles: [web] }, all: { roles: [look] } }',
        ...[k8s(), 'rules:', ...rules],
      ),
    });
  const [api, all] = [rule('api/pods', 'prod:api'), rule('all/pods', 'prod:*')];
  declare(api);
  await site.converge();
  declare(api, all);
  expect(await losses()).toEqual([]);
  expect((await site.converge()).errors).toContain('rule all/pods may admit strangers');
  await clientOf(key.sign({ iss: url, sub: 'prod:api' })).config.put('prod/a', '1');

  declare(all);
  expect(await losses('--prune')).toEqual(['JWTs of k8s with sub=prod:api: config write prod/*']);
  declare(api, rule('all/pods', 'prod:web'));
  expect(await losses()).toEqual(['JWTs of k8s with sub=prod:* that match no narrower rule: all access']);
  declare(api, all, rule('all/web', 'prod:web', ', grants: ["config read prod/web/*"]'));
  expect(await losses()).toEqual(['JWTs of k8s with sub=prod:web: config read prod/*']);
  declare(rule('api/renamed', 'prod:api'), all);
  expect(await losses('--prune')).toEqual([]);
});

it("shows a role's groups, users and tokens, and does not prune a role that a group map names", async () => {
  write(manifest('roles: { web: { grants: ["config read prod/*", metrics] }, other: {} }'));
  await site.converge();
  site.users.person('web');
  write(manifest('roles: { site: { grants: ["config read prod/*", metrics] }, other: {} }'));
  expect(await site.unchanged('apply shop --prune')).toMatchObject(failure(1, 'maps a group to the role web'));

  await site.client.auth.addUser('ann', { roles: ['web'] });
  site.users.token('ann', 'ci');
  site.users.token('ann', 'docs', ['config read prod/*']);
  write(manifest('roles: { web: { grants: ["config read prod/*"] }, other: {} }'));
  const expected = ['group web of issuer people', 'user ann', 'user people/web', 'token ci of user ann'];
  expect(await losses()).toEqual(expected.map((each) => `${each}: metrics`));
  for (const format of ['', ' --markdown'])
    expect((await site.quorate(`plan shop${format}`)).output).toContain('! access lost by user ann: metrics');
  expect((await site.quorate('role delete web')).errors).toContain('lost by group web of issuer people: all access');
});

it('keeps the access of an administrator from single sign-on', async () => {
  write(manifest('roles: { ops: { grants: [admin] }, web: {} }'));
  await site.converge();
  const { secret } = site.users.person('ops');
  const [asPerson, { auth, issuers }] = [{ QUORATE_TOKEN: secret }, clientOf(secret)];
  const people = 'issuers: { people: { url: "https://people.test", clientId: quorate, groups: { new: [ops] } } }';
  for (const lines of [['roles: { ops: {}, web: {} }'], ['roles: { ops: { grants: [admin] }, web: {} }', people]]) {
    write(manifest(...lines));
    expect(await site.unchanged('apply shop', asPerson)).toMatchObject(failure(1, 'needs it to finish'));
  }
  for (const attempt of [
    () => auth.deleteRole('ops'),
    () => auth.revoke('ops', 'admin'),
    () => issuers.update('people', { clientId: '' }),
    () => issuers.delete('people'),
  ])
    await expect(attempt(), String(attempt)).rejects.toMatchObject(lockedOut);

  const set = (options: string) => site.quorate(`issuer set people ${options}`, asPerson);
  expect((await set('--map dev=web')).errors).toContain('lock you out');
  expect(await set('--add-map dev=web --add-map qa=web')).toMatchObject({ code: 0, errors: '' });
  expect(await set('--remove-map qa=web')).toMatchObject({ code: 0 });
  expect(await set('--remove-map qa=web')).toMatchObject(failure(1, 'has no entry'));
  expect((await issuers.get('people')).groupMap.map(({ group }) => group)).toEqual(['ops', 'dev']);
});

it('keeps the access of a job that changes its own rule or issuer', async () => {
  const declare = (issuer: string, ...rules: string[]) =>
    write({ ...keys, ...manifest('users: { ci: { roles: [root] } }', issuer, 'rules:', ...rules) });
  const admin = ', grants: [admin]';
  declare(k8s(), rule('ci/job', 'repo:shop/*', admin));
  await site.converge();
  const jwt = key.sign({ iss: url, sub: 'repo:shop/web' });
  const [asJob, job] = [{ QUORATE_TOKEN: jwt }, clientOf(jwt)];
  for (const [issuer, ...rules] of [
    [k8s(), rule('ci/job', 'repo:shop/typo', admin)],
    [k8s(), rule('ci/job', 'repo:shop/*')],
    [k8s(), rule('ci/job', 'repo:shop/*', admin), rule('ci/web', 'repo:shop/web')],
    [k8s('typo'), rule('ci/job', 'repo:shop/*', admin)],
  ] as const) {
    declare(issuer, ...rules);
    expect(await site.unchanged('apply shop', asJob)).toMatchObject(failure(1, 'needs it to finish'));
  }
  const derived = clientOf((await job.auth.exchangeJwt()).secret);
  for (const { auth, issuers } of [job, derived])
    for (const attempt of [
      () => auth.revokeToken('job', { user: 'ci' }),
      () => auth.createRule('job', { issuer: 'k8s', claims: { sub: 'x' } }, { grants: ['admin'], replace: true }),
      () => auth.revokeRole('ci', 'root'),
      () => auth.deleteUser('ci'),
      () => issuers.delete('k8s'),
    ])
      await expect(attempt(), String(attempt)).rejects.toMatchObject(lockedOut);
  const jwks = JSON.stringify({ keys: [new SigningKey().jwk] });
  await expect(job.issuers.update('k8s', { jwks })).rejects.toMatchObject(lockedOut);

  declare(k8s(), rule('ci/renamed', 'repo:shop/web', admin));
  const renamed = await site.quorate('apply shop --prune', asJob);
  expect(renamed.code, renamed.errors).toBe(0);
});

it('applies and resets the settings of logins', async () => {
  const corp = (more: string) => `issuers: { corp: { url: "${url}", clientId: q, jwksFile: keys.json${more} } }`;
  write({ ...keys, ...manifest(corp(', sessionLifetime: 60m, disableDeviceFlow: true')) });
  await site.converge();
  expect(await site.client.issuers.get('corp')).toMatchObject({
    sessionLifetimeMs: 3_600_000,
    disableDeviceFlow: true,
  });
  write(manifest(corp(', sessionLifetime: 8h')));
  await site.converge();
  expect(await site.client.issuers.list()).toMatchObject([{ sessionLifetimeMs: 28_800_000, disableDeviceFlow: false }]);
});

it("keeps a local administrator's access, also through etcd's API, but lets it revoke its own token", async () => {
  const { name, secret: token } = site.users.with('admin');
  const etcd = new EtcdServer('the cluster', { endpoints: [site.endpoint], tls: undefined, token }, 5_000);
  onTestFinished(() => etcd.close());
  await expect(etcd.call(authService.userRevokeRole, { name, role: name })).rejects.toThrow('invalid auth management');
  await expect(clientOf(token).auth.setPassword('')).rejects.toMatchObject(lockedOut);
  await clientOf(site.users.token(name, 'own', ['admin'])).auth.revokeToken('own', { user: name });
  await site.client.auth.revokeRole(name, name);
});
