/** Follows docs/guides/single-sign-on.md with a real Keycloak, in Chromium and from the CLI. */
import { execFileSync } from 'node:child_process';
import path from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { connect, type QuorateClient } from '../../src/client/index.js';
import { launchBrowser } from '../console/browser.js';
import { logIn, press, sees } from '../console/user-actions.js';
import { Page as Guide } from '../docs/page.js';
import { TestCluster } from '../support/cluster.js';
import { quorate, start } from '../support/command.js';
import { until } from '../support/until.js';
import { clientSecret, Keycloak } from './keycloak.js';

const keycloak = new Keycloak();
const root = { user: 'root', password: 'password of root' };
let cluster: TestCluster;
let admin: QuorateClient;
let browser: Browser;

/** Under this name, the console and Keycloak are different sites. */
const consoleOf = (endpoint: string) => `http://${endpoint.replace('127.0.0.1', 'localhost')}`;
const cli = (line: string) => quorate(cluster, ...line.split(' '), '--context', 'prod');
const keyIds = async () => (await admin.issuers.get('corp')).keys.map(({ id }) => id);

async function newPage(url: string): Promise<Page> {
  const page = await browser.newPage();
  page.setDefaultTimeout(120_000);
  onTestFinished(() => page.close());
  await page.goto(url);
  return page;
}

async function signIn(page: Page, user: string): Promise<void> {
  await page.locator('#username').fill(user);
  await page.locator('#password').fill(`password of ${user}`);
  await page.locator('#kc-login').click();
}

/** @param meanwhile runs between the login's start and its finish */
async function logInFromCli(user: string, flag: '--device' | '--no-open', meanwhile = async () => {}) {
  const command = start(cluster, 'login', flag, '--context', 'prod');
  onTestFinished(() => command.signal('SIGTERM'));
  const page = await newPage(await until('it prints a URL', () => /(http:\S+)\n/.exec(command.errors)?.[1]));
  await meanwhile();
  await signIn(page, user);
  if (flag === '--device') await press(page, 'Yes');
  else await sees(page, /Logged in to Quorate|The login failed/);
  return command.ended();
}

beforeAll(async () => {
  execFileSync('ip', ['link', 'set', 'lo', 'up']);
  cluster = await TestCluster.start({ timers: 'default' });
  await keycloak.start(['http://127.0.0.1/callback', ...cluster.endpoints.map((each) => `${consoleOf(each)}/login`)]);
  browser = await launchBrowser();
  vi.stubEnv('QUORATE_CONTEXTS_FILE', path.join(cluster.directory, 'contexts.json'));
  await quorate(cluster, 'context', 'set', 'prod', '--endpoints', cluster.endpoints.join());
  await cli('role add web');
  await cluster.client().auth.grant('web', ['config write prod/*', 'config approve prod/*']);
  const [commands = ''] = new Guide('docs/guides/single-sign-on.md').blocks('sh', 'Add the issuer');
  const line = commands.replace('https://sso.example.com/realms/shop', keycloak.issuer).replace(/^quorate |\\\n/g, '');
  expect(await cli(line.trim().replace(/\s+/g, ' '))).toMatchObject({ code: 0, errors: '' });
  await cluster.client().auth.enable(root.user, root.password);
  admin = connect({ endpoints: cluster.endpoints, ...root, timeoutMs: 30_000 });
});
afterAll(async () => {
  await Promise.all([admin?.close(), browser?.close(), cluster?.stop(), keycloak.stop()]);
});

test('a person logs in to the console, and one without a group does not', async () => {
  const url = `${consoleOf(cluster.member('n1').client)}/config`;
  const page = await newPage(url);
  await press(page, 'Log in with corp');
  await signIn(page, 'ann');
  await page.getByLabel('User menu for corp/ann').click();
  expect(page.url()).toBe(url);
  await press(page, 'Log out');
  await sees(page, 'Log in with corp');

  const other = await newPage(url);
  await press(other, 'Log in with corp');
  await signIn(other, 'eve');
  await sees(other, 'You have no role');
});

test('one person proposes after a login in the browser, and another approves after one with a device code', async () => {
  await admin.config.putNamespace('prod', { approvals: 1 });
  expect(await logInFromCli('ann', '--no-open')).toMatchObject({
    code: 0,
    output: expect.stringContaining('corp/ann'),
  });
  const { id } = JSON.parse((await cli('config propose prod/a 1 --json')).output);
  expect((await cli(`config approve ${id} --yes`)).errors).toContain('somebody else must approve');
  expect(await logInFromCli('bob', '--device')).toMatchObject({
    code: 0,
    output: expect.stringContaining('root, web'),
  });
  expect(await cli(`config approve ${id} --yes`)).toMatchObject({ code: 0 });
  expect((await admin.config.get('prod/a'))?.text()).toBe('1');
});

test.each(['--no-open', '--device'] as const)(
  '"login %s" survives a key rotation and a killed leader',
  async (flag) => {
    const before = await keyIds();
    const leader = await until('there is a leader', async () => {
      const { members, leaderId } = await admin.cluster.members();
      return members.find(({ id }) => id === leaderId)?.name;
    });
    await admin.auth.deleteUser('corp/ann');
    const login = await logInFromCli('ann', flag, async () => {
      await keycloak.rotateKeys();
      await cluster.kill(leader);
    });
    expect(login).toMatchObject({ code: 0 });
    expect((await cli('whoami')).output).toContain('corp/ann, authenticated by single sign-on');
    expect((await keyIds()).map((id) => before.includes(id))).toEqual([false]);
    cluster.boot(leader);
    await until('it has rejoined', () => admin.audit.list(cluster.member(leader).client).catch(() => false));
  },
);

test('a confidential client works in both flows, although the CLI has no secret', async () => {
  await quorate(cluster, 'secrets', 'keygen', 'k1', '--file', 'secrets.keys');
  await admin.secrets.use('k1');
  await admin.issuers.update('corp', { clientId: 'confidential', clientSecret });
  for (const flag of ['--no-open', '--device'] as const)
    expect(await logInFromCli('bob', flag)).toMatchObject({ code: 0 });
});

test('sessions and local users keep working while Keycloak is down', async () => {
  await keycloak.stop();
  expect(await cli('config get prod/a')).toMatchObject({ code: 0 });
  expect(await cli('login --no-open')).toMatchObject({
    code: 4,
    errors: expect.stringContaining('connection was refused'),
  });
  const page = await newPage(consoleOf(cluster.member('n2').client));
  await logIn(page, 'root');
  await page.getByLabel('User menu for root').waitFor();
  expect(await cli('logout')).toMatchObject({ code: 0 });
  expect(await cli('config get prod/a')).toMatchObject({ code: 6 });
});
