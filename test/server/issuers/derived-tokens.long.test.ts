/** Programs that read their credential once get an ordinary token in exchange for JWTs. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { expect, it } from 'vitest';
import { present } from '../../../src/base/assert.js';
import { tokenHash } from '../../../src/base/auth/token-secret.js';
import { limits } from '../../../src/base/limits.js';
import { run } from '../../../src/cli/program.js';
import { FakeTerminal } from '../../cli/fake-terminal.js';
import { until } from '../../support/until.js';
import { Site } from './fixture.js';
import { pod, project, sub, trustPods } from './workloads.js';

const site = new Site();
const workload = () => site.connect({ token: site.issuer.sign(pod) }).auth;
const reasonFor = (token: string) =>
  site
    .connect({ token })
    .auth.whoAmI()
    .then(
      () => 'ok',
      ({ reason }) => reason,
    );

it('extends a token without raising the auth revision, and creates it again after it has expired', async () => {
  const user = await trustPods(site, 'config read *');
  const { auth } = site.api.replica.machine;
  await workload().exchangeJwt({ ttlMs: 1 });
  const short = await workload().exchangeJwt({ ttlMs: 300 });
  expect(short).toMatchObject({ user, derived: true });
  await until('it has expired', async () => (await reasonFor(short.secret)) === 'INVALID_TOKEN');
  const { revision } = auth;
  const extended = await workload().exchangeJwt({ secret: short.secret });
  expect(extended.expiresAt.getTime()).toBeGreaterThan(Date.now() + limits.derivedTokenMs - 60_000);
  expect([auth.revision, await reasonFor(short.secret)]).toEqual([revision, 'ok']);

  // The fake replica's wall clock starts in the past.
  site.api.replica.advance(Date.now() - 1_700_000_000_000);
  await site.admin.auth.revokeToken(short.name, { user });
  await workload().exchangeJwt({ secret: short.secret });
  expect(await reasonFor(short.secret)).toBe('ok');
  // The token that was left to expire is gone.
  expect((await site.admin.auth.tokens()).map(({ name }) => name)).toEqual(['pods', short.name]);
});

it('takes a removed namespace from a rule and its tokens, and revokes the rule with its last one', async () => {
  const user = await trustPods(site, 'config read *');
  const { auth, config } = site.admin;
  Object.assign(site.api.replica, { members: site.api.replica.members.slice(0, 1) });
  const [{ rule } = {}] = await auth.tokens({ user });
  const grants = ['config read lab/*', 'config read prod/*'];
  await auth.createRule('pods', present(rule, 'the rule exists'), { user, grants, replace: true });
  const { secret } = await workload().exchangeJwt();
  await config.removeNamespace('lab');
  expect(await auth.tokens({ user })).toMatchObject([{ grants: [grants[1]] }, { grants: [grants[1]] }]);
  expect(await reasonFor(secret)).toBe('ok');
  await config.removeNamespace('prod');
  expect([await reasonFor(secret), await reasonFor(site.issuer.sign(pod))]).toEqual(['INVALID_TOKEN', 'INVALID_TOKEN']);
});

it('names an expired rule whose workloads are still denied', async () => {
  const user = await trustPods(site);
  const [{ rule } = {}] = await site.admin.auth.tokens({ user });
  await site.admin.auth.createRule('pods', present(rule, 'the rule exists'), { user, ttlMs: 1, replace: true });
  await until('it has expired', async () => (await reasonFor(site.issuer.sign(pod))) === 'INVALID_TOKEN');
  await expect
    .poll(() => site.admin.cluster.conditions())
    .toContainEqual(expect.objectContaining({ title: `Token pods of ${user} has expired, and is still in use` }));
});

it('lets no token extend itself, and no JWT take over another token', async () => {
  const user = await trustPods(site);
  const { secret } = await workload().exchangeJwt();
  await expect(site.connect({ token: secret }).auth.exchangeJwt({ secret })).rejects.toThrow('with a JWT');
  await expect(workload().exchangeJwt({ secret: site.users.token(user, 'ci') })).rejects.toMatchObject({
    reason: 'TOKEN_EXISTS',
  });
  await expect(workload().exchangeJwt({ ttlMs: limits.derivedTokenMs + 1 })).rejects.toThrow('ttl_ms');
});

it.each<[string, (user: string) => Promise<unknown>]>([
  ['its rule', (user) => site.admin.auth.revokeToken('pods', { user })],
  ['its issuer', () => site.admin.issuers.delete('k8s')],
  ['its user', (user) => site.admin.auth.deleteUser(user)],
  [
    "its rule's conditions",
    (user) => site.admin.auth.createRule('pods', { issuer: 'k8s', claims: { sub: 'x' } }, { user, replace: true }),
  ],
])('ends a token with %s', async (_what, change) => {
  const user = await trustPods(site);
  const { secret } = await workload().exchangeJwt();
  await change(user);
  expect(await reasonFor(secret)).toBe('INVALID_TOKEN');
});

it("follows its rule's grants", async () => {
  const user = await trustPods(site, 'config write *');
  const { secret: token } = await workload().exchangeJwt();
  const grants = ['config read *'];
  await site.admin.auth.createRule('pods', { issuer: 'k8s', claims: { sub } }, { user, grants, replace: true });
  expect((await site.connect({ token }).auth.whoAmI()).token?.grants).toEqual(grants);
});

it("does not count toward a user's limit of tokens", async () => {
  const user = await trustPods(site);
  const parent = site.api.replica.machine.auth.trust.rules[0]?.id;
  if (parent === undefined) throw new Error('the rule is missing');
  const derivation = { action: 'deriveToken', parent, subject: {}, expiresAtMs: Date.now() + 60_000 } as const;
  for (let pod = 0; pod <= limits.tokensPerUser; pod++)
    site.users.change({ ...derivation, sha256: tokenHash(`${pod}`) });
  expect(await reasonFor(site.users.token(user, 'ci'))).toBe('ok');
});

it('keeps one secret alive from a sidecar, also across its restart', async () => {
  await trustPods(site);
  const jwtFile = project(path.join(site.folder, 'jwt'), site.issuer.sign(pod));
  const out = path.join(site.folder, 'app.token');
  const logIn = (...flags: string[]) => {
    const terminal = new FakeTerminal();
    Object.assign(terminal.environment, { QUORATE_ENDPOINTS: site.address });
    return { terminal, ended: run(['login', '--jwt-file', jwtFile, '--out', out, ...flags], terminal) };
  };
  expect(await logIn().ended).toBe(0);
  const secret = readFileSync(out, 'utf8').trim();
  const expiry = () => site.api.replica.machine.auth.tokens.get(tokenHash(secret))?.expiresAtMs ?? 0;

  const sidecar = logIn('--renew');
  await until('it has started', () => sidecar.terminal.output);
  const before = expiry();
  project(jwtFile, site.issuer.sign(pod));
  await until('the fresh JWT has extended the token', () => expiry() > before);
  sidecar.terminal.press();
  expect(await sidecar.ended).toBe(0);
  expect(readFileSync(out, 'utf8').trim()).toBe(secret);
  expect(sidecar.terminal.output).not.toContain(secret);
});
