import { afterAll, beforeAll, expect, it } from 'vitest';
import { connect, type QuorateClient } from '../../src/client/index.js';
import { TestCluster } from '../support/cluster.js';
import { foreignSite } from './foreign-site.js';
import { describeInBrowser, editorText, expectAccessible, logIn, press, sees, setEditorText } from './in-browser.js';

describeInBrowser('the console with authentication enabled', (visit) => {
  let cluster: TestCluster;
  let root: QuorateClient;
  beforeAll(async () => {
    cluster = await TestCluster.start({ members: 1 });
    const { auth, config } = cluster.client();
    for (const name of ['prod/banner', 'prod/motto', 'secret/key']) await config.put(name, 'first');
    await auth.addRole('web', ['config read prod', 'config write prod/banner']);
    await auth.addUser('ann', { password: 'password of ann', roles: ['web'] });
    await auth.enable('root', 'password of root');
    root = connect({ endpoints: cluster.endpoints, user: 'root', password: 'password of root' });
  });
  afterAll(async () => {
    await root?.close();
    await cluster?.stop();
  });

  it('requires a login, offers only permitted actions, and keeps an edit when the session expires', async () => {
    const visitor = await visit(cluster.endpoints);
    const page = await visitor.open('/config/prod/motto');
    await logIn(page, 'ann', 'wrong');
    await sees(page, 'Incorrect user name or password.');
    await expectAccessible(page);
    await logIn(page, 'ann');
    await sees(page, 'You have read-only access to this document.');
    await sees(page, 'banner');
    expect(await page.textContent('body')).not.toMatch(/secret|Delete|Services|Hosts|Keys|Webhooks/);
    expect(await visitor.context.cookies()).toMatchObject([{ httpOnly: true, sameSite: 'Lax' }]);
    expect(await page.evaluate('[document.cookie, localStorage.length, sessionStorage.length]')).toEqual(['', 0, 0]);

    await page.getByRole('link', { name: 'banner' }).click();
    await setEditorText(page.getByLabel('Content of banner'), 'second');
    await root.auth.setPassword('another password', { user: 'ann' });
    await sees(page, 'Your session has expired');
    await logIn(page, 'ann', 'another password');
    await press(page, 'Review changes');
    await press(page, 'Publish version 2');
    await sees(page, 'Version 2, published by ann');
    expect((await root.config.get('prod/banner'))?.text()).toBe('second');

    await page.getByLabel('User menu for ann').click();
    await press(page, 'Log out');
    await sees(page, 'Log in to test');
    expect(await visitor.context.cookies()).toEqual([]);
  });

  it('returns to the requested page after a login, but only within the console', async () => {
    const page = await (await visit(cluster.endpoints)).open('/login?next=/hosts?address=127.0.0.1');
    const arrived = async () => {
      await page.getByLabel('User menu for root').waitFor();
      return page.evaluate('location.pathname + location.search');
    };
    await logIn(page, 'root');
    expect(await arrived()).toBe('/hosts?address=127.0.0.1');
    const views = ['/proposals/999', '/changes/2', '/releases'];
    for (const next of [...views, '/api/v1/session', '/\\localhost/', '/.//localhost/', '/config/%']) {
      await page.goto(`/login?${new URLSearchParams({ next })}`);
      expect(await arrived(), next).toBe(views.includes(next) ? next : '/');
    }
  });

  it('stays logged in when linked from another site, which cannot write, read or frame it', async () => {
    const ours = `http://${cluster.endpoints[0]}`;
    const view = `${ours}/config/secret/key`;
    const write = `${ours}/api/v1/rollback/secret/key`;
    const site = await foreignSite(`<a href="${view}">look</a><iframe src="${view}"></iframe>
      <form method="post" enctype="text/plain" action="${write}"><button name='{"toVersion":1,"comment":"' value='"}'>win</button></form>`);
    // Cookies are not isolated by port, so another port of the member's host is same-site.
    const neighbor = site.replace('localhost', '127.0.0.1');
    const page = await (await visit([...cluster.endpoints, site, neighbor])).open(`/login?next=//${site}/`);
    await logIn(page, 'root');
    await page.waitForURL(`${ours}/`);

    for (const host of [neighbor, site]) {
      const [framed] = await Promise.all([page.waitForResponse(view), page.goto(`http://${host}/`)]);
      expect(framed.status()).toBe(403);
      for (const method of ['GET', 'DELETE']) {
        const call = `fetch('${ours}/api/v1/documents/secret/key', { method: '${method}', credentials: 'include' })`;
        await expect(page.evaluate(call)).rejects.toThrow('Failed to fetch');
      }
      const [posted] = await Promise.all([page.waitForResponse(write), page.waitForURL(write), press(page, 'win')]);
      expect(posted.status()).toBe(403);
    }
    expect((await root.config.get('secret/key'))?.version).toBe(1);

    await page.goto(`http://${site}/`);
    const [linked] = await Promise.all([page.waitForResponse(view), page.getByText('look').click()]);
    expect(linked.headers()['content-security-policy']).toContain("frame-ancestors 'none'");
    expect(await editorText(page.getByLabel('Content of key'))).toBe('first');
  });

  it('lets an administrator add, change and delete a user, and shows that in the audit log', async () => {
    const page = await (await visit(cluster.endpoints)).open('/login?next=/access');
    await logIn(page, 'root');
    await press(page, 'New user');
    await page.getByLabel('Name', { exact: true }).fill('cleo');
    await page.getByRole('checkbox', { name: /^web/ }).check();
    await press(page, 'Add user');
    await page.getByRole('link', { name: 'cleo' }).click();
    await press(page, 'Revoke web');
    await sees(page, 'Roles: none');
    await press(page, 'Grant root');
    await sees(page, 'Roles: root');
    await press(page, 'Delete');
    await press(page, 'Delete user');
    await page.mouse.move(0, 0);
    await sees(page, 'deleted user cleo');
    await sees(page, 'revoked role web from cleo');
    expect((await root.auth.users()).map(({ name }) => name)).toEqual(['ann', 'root']);
  });
});
