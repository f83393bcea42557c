import type { Page, Route } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { connect, type QuorateClient } from '../../src/client/index.js';
import { TestCluster } from '../support/cluster.js';
import { HttpApi } from '../support/http-api.js';
import {
  describeInBrowser,
  editorText,
  expectAccessible,
  expectFocusInView,
  follow,
  logIn,
  press,
  sees,
  setEditorText,
} from './in-browser.js';
import { holdWrites, loseWrite } from './requests.js';

describeInBrowser('raw keys, roles and tokens in the console', (visit) => {
  let cluster: TestCluster;
  let root: QuorateClient;
  let session: string;
  let http: HttpApi;
  beforeAll(async () => {
    cluster = await TestCluster.start({ members: 1 });
    const { auth } = cluster.client();
    await auth.addRole('web', ['key readwrite app/*', 'key read shared/*']);
    await auth.addUser('ann', { password: 'password of ann', roles: ['web'] });
    await auth.enable('boss', 'password of boss');
    root = connect({ endpoints: cluster.endpoints, user: 'boss', password: 'password of boss' });
    ({ session } = await root.auth.login('boss', 'password of boss'));
    http = new HttpApi(cluster.member('n1').client).as(session);
  });
  afterAll(async () => {
    await root?.close();
    await cluster?.stop();
  });

  const put = (key: string, text: string) => http.call('PUT /key', { key, value: { text } });
  const stored = async (key: string) => (await http.call('GET /key', { key })).current.value;
  const type = (page: Page, text: string, label = 'Value') =>
    setEditorText(page.getByRole('textbox', { name: label, exact: true }), text);

  it('creates, edits and deletes keys, and resolves conflicts', async () => {
    await put('shared/motd', 'hello');
    const page = await (await visit(cluster.endpoints)).open('/keys?key=shared/motd');
    await logIn(page, 'ann');
    await sees(page, 'You do not have the permission "key write shared/motd"');

    await press(page, 'New key');
    await type(page, 'app/pool', 'Key');
    await type(page, 'min=1\nidle=2\nmax=3');
    await expectAccessible(page);
    await press(page, 'Create key');
    await press(page, 'Edit');
    await type(page, 'min=5\nidle=2\nmax=3');
    await put('app/pool', 'min=1\nidle=2\nmax=9');
    await press(page, 'Save');
    await sees(page, 'Merged changes');
    await expectAccessible(page);
    await press(page, 'Save merged value');
    await press(page, 'Edit');
    expect(await stored('app/pool')).toEqual({ text: 'min=5\nidle=2\nmax=9' });

    await page.getByLabel('Edit as hex').check();
    await type(page, '00 ff', 'Value in hex');
    await put('app/pool', 'theirs');
    await press(page, 'Save');
    await press(page, 'Overwrite with my value');
    await press(page, 'Delete');
    expect(await stored('app/pool')).toEqual({ hex: '00ff' });
    await expectAccessible(page);
    await put('app/pool', 'changed again');
    await press(page, 'Delete key');
    await sees(page, 'The key has changed in the meantime');
    await press(page, 'Close');
    await sees(page.getByLabel('Value', { exact: true }), 'changed again');
    await press(page, 'Delete');
    await press(page, 'Delete key');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await expectFocusInView(page);

    await Promise.all([put('app/a', ''), put('app/b', '')]);
    await page.getByLabel('Key prefix').fill('app/');
    await press(page, 'Delete prefix');
    await page.getByLabel('Enter the prefix to confirm').fill('app/');
    await press(page, 'Delete 2 keys');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    expect((await http.call('GET /keys', { prefix: 'app/' })).keys).toEqual([]);
  });

  it('does not overwrite a change that arrives while the hex editor is open', async () => {
    await put('app/hex', 'a');
    const page = await (await visit(cluster.endpoints)).open('/keys?key=app/hex');
    await logIn(page, 'ann');
    await press(page, 'Edit');
    await page.getByLabel('Edit as hex').check();
    const digits = () => editorText(page.getByRole('textbox', { name: 'Value in hex' }));
    expect(await digits()).toBe('61');
    await put('app/hex', 'b');
    await expect.poll(digits, { timeout: 10_000 }).toBe('62');
    await type(page, '62 0', 'Value in hex');
    await put('app/hex', 'c');
    await sees(page, 'Your edits are preserved.');
    expect(await digits()).toBe('62 0');
    await press(page, 'Compare changes');
    await press(page, 'Continue editing');
    await expectFocusInView(page);
  });

  it('restores a value that was discarded in a conflict, and saves no conflict markers', async () => {
    await put('app/regret', 'old');
    const page = await (await visit(cluster.endpoints)).open('/keys?key=app/regret&view=edit');
    await logIn(page, 'ann');
    await type(page, 'mine');
    await put('app/regret', 'theirs');
    await press(page, 'Compare changes');
    await press(page, 'Discard my changes');
    await press(page, 'Redo changes');
    await press(page, 'Compare changes');
    await press(page, 'Continue editing');
    await sees(page, 'resolve this conflict');
    expect(await editorText(page.getByRole('textbox', { name: 'Value' }))).toMatch(/\nmine\n.*\ntheirs\n/);
    expect(await page.getByRole('button', { name: 'Save' }).isDisabled()).toBe(true);
  });

  it('locks a key and a password after a lost request, so that Retry saves what is shown', async () => {
    await root.auth.addUser('dan', { password: 'password of dan' });
    const page = await (await visit(cluster.endpoints)).open('/keys?view=new');
    await logIn(page, 'boss');
    await type(page, 'lost', 'Key');
    await type(page, 'first');
    await loseWrite(page, '**/api/v1/key');
    await press(page, 'Create key');
    await sees(page, 'It is unknown whether');
    await type(page, 'second');
    expect(await editorText(page.getByRole('textbox', { name: 'Value' }))).toBe('first');
    expect(await page.getByRole('textbox', { name: 'Key', exact: true }).isDisabled()).toBe(true);
    await press(page, 'Retry');
    await page.waitForURL(/key=lost/);
    expect(await stored('lost')).toEqual({ text: 'first' });

    await page.goto('/access?user=dan');
    await page.getByLabel('New password').fill('the first password');
    await loseWrite(page, '**/users/dan/password');
    await page.keyboard.press('Enter');
    await sees(page, 'It is unknown whether');
    expect(await page.getByLabel('New password').isDisabled()).toBe(true);
    await expectAccessible(page);
    await press(page, 'Retry');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await root.auth.login('dan', 'the first password');
  });

  it.each([
    ['/keys?view=new&prefix=unsent', 'Create key'],
    ['/keys?view=edit&key=unsaved', 'Save'],
  ])('keeps the value when %s is closed after a lost request', async (url, button) => {
    await put('unsaved', 'old');
    const page = await (await visit(cluster.endpoints)).open(url);
    await logIn(page, 'boss');
    await type(page, 'edited');
    await loseWrite(page, '**/api/v1/key');
    await press(page, button);
    await sees(page, 'It is unknown whether');
    await press(page, 'Close');
    await page.waitForURL(({ searchParams }) => !searchParams.has('view'));
    await page.goBack();
    expect(await editorText(page.getByRole('textbox', { name: 'Value' }))).toBe('edited');
  });

  it('keeps a dialog open during its write, and locked until the outcome is known', async () => {
    const page = await (await visit(cluster.endpoints)).open('/access?view=tokens');
    const [dialog, name] = [page.getByRole('dialog'), page.getByRole('textbox', { name: 'Name' })];
    await logIn(page, 'boss');
    await press(page, 'New token');
    await name.fill('first');
    await page.route('**/api/v1/tokens', (route) => route.fulfill({ status: 400, json: { message: 'no' } }), {
      times: 1,
    });
    await page.keyboard.press('Enter');
    await sees(dialog, 'Nothing was changed');
    await name.and(page.locator(':focus')).waitFor();

    await loseWrite(page, '**/api/v1/tokens');
    await page.keyboard.press('Enter');
    await sees(dialog, 'It is unknown whether');
    expect(await name.isDisabled()).toBe(true);
    const release = await holdWrites(page, '**/api/v1/tokens');
    await press(dialog, 'Retry');
    await dialog.getByRole('button', { name: /Cancel|Close/, disabled: true }).click({ force: true });
    for (let presses = 0; presses < 3; presses++) await page.keyboard.press('Escape');
    await dialog.waitFor();
    release();
    await sees(dialog, 'Token first was created');
    await page.keyboard.press('Escape');
    await page.locator('dialog').waitFor({ state: 'detached' });
  });

  it("shows a new token's secret once, revokes it, and ends a copy of the session at logout", async () => {
    const visitor = await visit(cluster.endpoints);
    const page = await visitor.open('/access?view=tokens');
    await logIn(page, 'ann');
    await press(page, 'New token');
    await type(page, 'ci', 'Name');
    await press(page, 'Add grant');
    await page.getByLabel('Permission').selectOption('key read');
    await page.getByLabel('Applies to').fill('app/*');
    await expectAccessible(page);
    await press(page, 'Create token');
    const secret = await page.getByText(/^qt_/).innerText();
    await expectAccessible(page);
    expect(await http.as(secret).call('GET /session', {})).toMatchObject({ user: 'ann', may: { writeKeys: false } });
    await press(page, 'Done');
    await sees(page, 'key read app/*');
    expect(await page.content()).not.toContain(secret);
    await expectAccessible(page);
    await press(page, 'Revoke ci of ann');
    await press(page, 'Revoke token');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await expect(http.as(secret).call('GET /cluster', {})).rejects.toMatchObject({ status: 401 });

    const copy = http.as((await visitor.context.cookies())[0]?.value ?? '');
    await copy.call('GET /cluster', {});
    await page.getByLabel('User menu for ann').click();
    await press(page, 'Log out');
    await sees(page, 'Log in to test');
    await expect(copy.call('GET /cluster', {})).rejects.toMatchObject({ status: 401 });
  });

  it('warns if a logout is not confirmed, although the login page is already shown', async () => {
    const page = await (await visit(cluster.endpoints)).open('/keys');
    const logOut = async (respond: (route: Route) => Promise<void>) => {
      await logIn(page, 'ann');
      await page.getByLabel('User menu for ann').click();
      await page.route('**/session', async (route) => {
        if (route.request().method() !== 'DELETE') return route.continue();
        await route.fetch();
        await sees(page, 'Log in to test');
        await respond(route);
      });
      await press(page, 'Log out');
    };
    await logOut((route) => route.abort());
    await sees(page, 'You may still be logged in');
    await expectAccessible(page);
    await logOut((route) => route.fulfill({ json: { pending: true } }));
    await sees(page, 'This member keeps trying to end it, unless it restarts.');
  });

  it('shows that a Consul session without a TTL does not expire', async () => {
    const consul = (route: string, body: string) =>
      fetch(`http://${cluster.endpoints[0]}/v1/${route}`, {
        method: 'PUT',
        headers: { 'x-consul-token': session },
        body,
      });
    const { ID } = (await (await consul('session/create', '{"Behavior":"delete"}')).json()) as { ID: string };
    await consul(`kv/shared/lock?acquire=${ID}`, '');
    const page = await (await visit(cluster.endpoints)).open('/keys?prefix=shared/&key=shared/lock');
    await logIn(page, 'ann');
    await sees(page, 'a Consul session without a TTL');
    await sees(page, 'no expiry');
  });

  it('sends no request for a name that the browser would resolve to another route', async () => {
    for (const role of ['.', 'grants']) await root.auth.addRole(role, ['metrics']);
    const page = await (await visit(cluster.endpoints)).open(
      `/login?next=${encodeURIComponent('/access?view=roles&role=.')}`,
    );
    await logIn(page, 'boss');
    await press(page, 'Revoke metrics');
    await sees(page, 'A URL cannot contain the name "."');
    for (const role of ['.', 'grants']) await root.auth.deleteRole(role);
  });

  it('manages roles and grants, and keeps the last administrator', async () => {
    const page = await (await visit(cluster.endpoints)).open('/access?user=boss');
    await logIn(page, 'boss');
    await sees(page, 'boss is the last administrator who can log in');
    for (const name of ['Revoke root', 'Delete'])
      expect(await page.getByRole('button', { name, exact: true }).isDisabled()).toBe(true);
    await press(page, 'Close');
    await follow(page, 'Roles');
    await press(page, 'New role');
    await type(page, 'ops', 'Name');
    await page.getByLabel('Applies to').fill('prod/*/a');
    await press(page, 'Add role');
    await sees(page, 'may have a * only at its end');
    await page.getByLabel('Applies to').fill('prod');
    await page.keyboard.press('Enter');
    await page.mouse.move(0, 0);
    await follow(page, 'ops');
    await page.getByLabel('Permission').selectOption('audit');
    await press(page, 'Add grant');
    await sees(page, '2 grants');
    await press(page, 'Revoke config read prod/*');
    await sees(page, '1 grant');
    await expectAccessible(page);
    expect(await root.auth.roles()).toContainEqual({ name: 'ops', grants: ['audit'] });
    await press(page, 'Delete');
    await press(page, 'Delete role');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await expectAccessible(page);
    expect((await root.auth.roles()).map(({ name }) => name)).toEqual(['web']);
  });

  it('grants a range of keys only on request', async () => {
    await root.auth.addRole('ranges', ['key read a, b']);
    const page = await (await visit(cluster.endpoints)).open('/access?view=roles');
    const dialog = page.getByRole('dialog');
    await logIn(page, 'boss');
    await follow(page, 'ranges');
    await dialog.getByLabel('Permission').selectOption('key read');
    await dialog.getByLabel('Applies to').fill('apps/, web/');
    await page.keyboard.press('Enter');
    await sees(dialog, 'Enter one name without spaces');
    await dialog.getByLabel('A range of keys').check();
    await dialog.getByLabel('From', { exact: true }).fill('apps/');
    await dialog.getByLabel('Up to').fill('web/');
    await expectAccessible(page);
    await press(dialog, 'Add grant');
    await sees(dialog, '2 grants');
    await press(dialog, 'Revoke key read a, b');
    await sees(dialog, '1 grant');
    expect(await root.auth.roles()).toContainEqual({ name: 'ranges', grants: ['key read apps/ web/'] });

    await press(dialog, 'Close');
    for (const [tab, open, submit] of [
      ['Roles', 'New role', 'Add role'],
      ['Tokens', 'New token', 'Create token'],
    ] as const) {
      await follow(page, tab);
      await press(page, open);
      await press(dialog, 'Add grant');
      await dialog.getByLabel('Permission').last().selectOption('key write');
      await dialog.getByLabel('Applies to').last().fill('apps/ web/');
      expect(await dialog.getByRole('button', { name: submit }).isDisabled()).toBe(true);
      await press(dialog, 'Cancel');
    }
  });

  it('tells apart keys that differ by whitespace, or as text and hex', async () => {
    for (const key of ['twin/a', 'twin/a ', 'twin/a b', 'twin/a  b', 'twin/\x01', 'twin/0x01']) await put(key, 'v');
    const page = await (await visit(cluster.endpoints)).open('/keys?prefix=twin/');
    await logIn(page, 'boss');
    await sees(page, '6 keys');
    const names = await page.locator('tbody th').allInnerTexts();
    expect(new Set(names.map((name) => name.trim())).size).toBe(6);
  });

  it('names the token in the audit log, finds it by either name, and fits a long user name', async () => {
    await root.auth.addUser('alexandra.konstantinopoulos@platform.engineering.example.com', { roles: ['web'] });
    const { secret } = await root.auth.createToken('deploy', { user: 'ann' });
    await http.as(secret).call('PUT /key', { key: 'app/by-token', value: { text: 'v' } });
    const page = await (await visit(cluster.endpoints)).open('/access');
    await logIn(page, 'boss');
    await sees(page, 'created token ann/deploy');
    await sees(page, 'alexandra');
    const users = page.locator('.scroll:has([aria-label=Users])');
    expect.soft(await users.evaluate((node) => node.scrollWidth - node.clientWidth)).toBe(0);
    for (const name of ['ann/deploy', 'deploy']) {
      await page.goto(`/access?token=${name}`);
      await sees(page.getByRole('row', { name: 'wrote key app/by-token' }), 'token deploy');
    }
  });

  it('lets a user who is no administrator change their password, and stay logged in', async () => {
    await root.auth.addUser('dora', { password: 'password of dora', roles: ['web'] });
    const page = await (await visit(cluster.endpoints)).open('/keys');
    const dialog = page.getByRole('dialog');
    await logIn(page, 'dora');
    await page.getByLabel('User menu for dora').click();
    await press(page, 'Change password');
    await dialog.getByLabel('New password', { exact: true }).fill('a better one');
    await dialog.getByLabel('Repeat').fill('a bitter one');
    expect(await dialog.getByRole('button', { name: 'Change password' }).isDisabled()).toBe(true);
    await dialog.getByLabel('Repeat').fill('a better one');
    await expectAccessible(page);
    await press(dialog, 'Change password');
    await sees(dialog, 'Your password was changed');
    await press(dialog, 'Close');
    await put('app/afterward', 'v');
    await page.goto('/keys?prefix=app/afterward');
    await sees(page.locator('tbody'), 'afterward');
    await expect(root.auth.login('dora', 'password of dora')).rejects.toMatchObject({ reason: 'LOGIN_FAILED' });
    await root.auth.login('dora', 'a better one');
  });
});
