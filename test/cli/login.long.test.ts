/** `quorate login` and `logout`, with oidc-provider. */

import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { beforeEach, expect, it, vi } from 'vitest';
import { SsoSite } from '../server/issuers/sso-site.js';
import { pod, trustPods } from '../server/issuers/workloads.js';
import { until } from '../support/until.js';
import { FakeTerminal } from './fake-terminal.js';
import { runCli } from './run-cli.js';

const site = new SsoSite();
const at = (...names: string[]) => path.join(site.folder, ...names);
const sessions = () => readdirSync(at('sessions')).map((name) => at('sessions', name));
const savedSession = () => readFileSync(sessions()[0] ?? '', 'utf8');
const whoHas = (token: string) =>
  site
    .connect({ token })
    .auth.whoAmI()
    .then(
      ({ user }) => user,
      ({ reason }) => reason,
    );

function start(line: string, more = {}) {
  const terminal = new FakeTerminal();
  const environment = { QUORATE_CONTEXTS_FILE: at('contexts.json'), ...more };
  const ended = runCli(line, { environment, terminal }).then((result) => ({
    ...result,
    questions: terminal.questions,
  }));
  const url = () => until('it prints a URL', () => /http:\S+/.exec(terminal.errors.join('\n'))?.[0]);
  return { terminal, ended, url };
}

const quorate = (line: string, environment = {}) => start(line, environment).ended;

async function logIn(line = 'login --no-open') {
  const { url, ended } = start(line);
  const callback = await site.provider.visit(await url());
  const page = callback && (await (await fetch(callback)).text());
  return { ...(await ended), page };
}

beforeEach(async () => {
  await quorate(`context set prod --endpoints ${site.address} --user bob`);
  await quorate('context use prod');
});

it('saves a login in the context, readable only by its owner, and ends it at logout', async () => {
  expect(await logIn()).toMatchObject({
    code: 0,
    questions: [],
    output: expect.stringMatching(/^logged in as corp\/ann until .*roles: web; saved in context prod/),
    page: expect.stringContaining('Logged in to Quorate as corp/ann'),
  });
  expect([at('contexts.json'), ...sessions()].map((file) => statSync(file).mode & 0o777)).toEqual([0o600, 0o600]);
  expect((await quorate('whoami')).output).toContain('corp/ann, authenticated by single sign-on');
  const first = savedSession();
  const listed = (await quorate('context list')).output + (await quorate('context list --json')).output;
  expect(listed).toContain('login corp/ann');
  expect(listed + readFileSync(at('contexts.json'))).not.toContain(first.trim());

  expect((await quorate('whoami', { QUORATE_TOKEN: site.users.session('root') })).output).toMatch(/^root/);
  expect((await quorate('whoami --user bob')).questions).toHaveLength(1);
  expect((await quorate(`whoami --endpoints ${site.address}`)).output).toContain('not logged in');

  await logIn();
  const second = savedSession();
  expect([await whoHas(first), await whoHas(second)]).toEqual(['INVALID_TOKEN', 'corp/ann']);
  expect(await quorate('logout')).toMatchObject({ code: 0, output: 'logged corp/ann out of context prod\n' });
  expect([await whoHas(second), sessions()]).toEqual(['INVALID_TOKEN', []]);
  expect((await quorate('whoami')).questions).toEqual(['Password for bob in context prod: ']);
  expect(await quorate('logout')).toMatchObject({ code: 0, output: 'context prod has no login\n' });
});

it.each(['login', 'logout'])('%s names the variable that overrides the current context', async (command) => {
  expect(await quorate(command, { QUORATE_ENDPOINTS: site.address })).toMatchObject({
    code: 2,
    errors: expect.stringContaining('QUORATE_ENDPOINTS overrides'),
  });
});

it('warns about an issuer through which nobody can log in', async () => {
  const asRoot = { QUORATE_TOKEN: site.users.session('root') };
  expect(await quorate('issuer set corp --max-lifetime 1h', asRoot)).toMatchObject({ code: 0, errors: '' });
  expect((await quorate('issuer set corp --unset map', asRoot)).errors).toContain('nobody can log in');
});

it('says to log in again when the login has expired or was ended', async () => {
  await logIn();
  const saved = readFileSync(at('contexts.json'), 'utf8');
  writeFileSync(at('contexts.json'), saved.replace(/"expiresAtMs": \d+/, '"expiresAtMs": 1'));
  expect(await quorate('config list prod --context prod')).toMatchObject({
    code: 6,
    errors: 'error: your login to context prod has expired; run "quorate login --context prod"',
  });
  writeFileSync(at('contexts.json'), saved);

  await site.admin.config.put('prod/a', '1');
  const watch = start('config watch prod');
  await until('the watch prints', () => watch.terminal.output || watch.terminal.errors[0]);
  expect(watch.terminal.output, watch.terminal.errors.join()).toContain('prod/a');
  await site.admin.auth.deleteUser('corp/ann');
  for (const ended of [await watch.ended, await quorate('config list prod')])
    expect(ended).toMatchObject({ code: 6, errors: expect.stringContaining('was ended; run "quorate login"') });
  expect(await logIn()).toMatchObject({ code: 0 });
});

it('logs in with a device code, through a failed poll, and writes the session to --out', async () => {
  const { url, ended, terminal } = start(`login corp --device --endpoints ${site.address} --out ${at('session')}`);
  site.provider.overrides.set('/token', (response) => response.writeHead(502).end());
  await until('a poll has failed', () => terminal.errors.join().includes('retrying'));
  site.provider.overrides.clear();
  await site.provider.visit(await url());
  expect(await ended).toMatchObject({ code: 0, errors: expect.stringMatching(/the code [A-Z-]+:/) });
  expect((await quorate(`whoami --token-file ${at('session')}`)).output).toContain('corp/ann');
});

it('ignores other requests to its port, shows a rejection in the browser, and stops at Ctrl-C', async () => {
  site.provider.person = { sub: 'id-9', groups: ['/sales'] };
  const { url, ended } = start('login --no-open');
  const callback = String(await site.provider.visit(await url()));
  for (const other of ['/', '/callback', '/callback?state=guess&error=access_denied'])
    expect((await fetch(new URL(other, callback))).status).toBe(404);
  expect(await (await fetch(callback)).text()).toContain('none of your groups');
  expect(await ended).toMatchObject({ code: 6, errors: expect.stringContaining('SSO_REJECTED') });

  for (const line of ['login --no-open', 'login --device']) {
    const waiting = start(line);
    await waiting.url();
    waiting.terminal.press();
    expect(await waiting.ended).toMatchObject({ code: 6, errors: expect.stringContaining('canceled') });
  }
  expect((await quorate('context list')).output).toContain('user bob');
});

it.each([{ url: 'file:///a.desktop' }, { url: '--help' }, { userCode: '\u001b[2J' }])(
  'neither opens nor prints %j from a member',
  async (forged) => {
    const started = { issuer: 'corp', flow: 'f', url: site.provider.url, expiresAtMs: 1, ...forged };
    vi.spyOn(site.api.server.singleSignOn, 'start').mockResolvedValue(started);
    expect(await quorate('login', { BROWSER: 'true' })).toMatchObject({
      errors: 'error: the member returned an invalid login URL or code',
    });
  },
);

it.each(['context remove prod', 'context set prod --no-credentials', 'context set prod --endpoints 127.0.0.1:1'])(
  'deletes the session at "%s"',
  async (line) => {
    await logIn();
    await quorate(line);
    expect([sessions(), readFileSync(at('contexts.json'), 'utf8').includes('login')]).toEqual([[], false]);
  },
);

it('does not report a logout that the cluster has not confirmed', async () => {
  await logIn();
  site.api.replica.quorum = false;
  expect(await quorate('logout --timeout 300ms')).toMatchObject({
    code: 5,
    errors: expect.stringContaining('a copy may work'),
  });
  expect(sessions()).toEqual([]);
});

it('rejects a login that it could not save, before it contacts the issuer', async () => {
  const requests = site.provider.paths.length;
  for (const line of [`login --endpoints ${site.address}`, 'login --user bob', 'login --device --port 1'])
    expect((await quorate(line)).code, line).toBe(2);
  expect(site.provider.paths).toHaveLength(requests);
});

it("exchanges a JWT without asking for the password of the context's user", async () => {
  await trustPods(site, 'config read *');
  writeFileSync(at('jwt'), site.issuer.sign(pod));
  expect(await quorate(`login --jwt-file ${at('jwt')} --out ${at('token')}`)).toMatchObject({ code: 0, questions: [] });
});
