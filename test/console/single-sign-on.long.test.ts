import { expect, it, onTestFinished } from 'vitest';
import { TestCluster } from '../support/cluster.js';
import { startSso } from '../support/sso-login.js';
import { ann, clientId, SsoProvider } from '../support/sso-provider.js';
import { describeInBrowser, expectAccessible, follow, logIn, press, sees } from './in-browser.js';

describeInBrowser('single sign-on', (visit) => {
  it('returns from another site to the requested view, and only in the tab that left', async () => {
    const [cluster, provider] = await Promise.all([TestCluster.start({ members: 1 }), SsoProvider.start()]);
    onTestFinished(async () => void (await Promise.all([cluster.stop(), provider.close()])));
    const { auth, config, issuers } = cluster.client();
    const { id } = await config.proposals.propose([{ name: 'prod/banner', put: 'summer sale' }], { at: '+1h' });
    await auth.addRole('guest', ['config read *']);
    const groupMap = [
      { group: '/web', role: 'root' },
      { group: '/guests', role: 'guest' },
    ];
    await issuers.create('corp', provider.url, { clientId, groupMap });
    await auth.enable('root', 'password of root');
    // Under this name, the console and the issuer are different sites.
    const host = cluster.endpoints.join().replace('127.0.0.1', 'localhost');
    const visitor = await visit([host, new URL(provider.url).host]);

    const planted = await startSso(cluster.endpoints.join(), { redirectUri: `http://${host}/login` });
    const page = await visitor.open(String(await provider.visit(planted.url)));
    await sees(page, 'This login was not started in this tab');
    await expectAccessible(page);

    provider.person = { ...ann, groups: ['/guests'] };
    // The link that chat messages carry.
    await page.goto(`/proposals/${id}`);
    await press(page, 'Log in with corp');
    await sees(page, 'summer sale');
    expect(page.url()).toBe(`http://${host}/config/prod?view=proposals&id=${id}`);
    await visitor.context.clearCookies();

    await page.goto('/login?next=/access?view=tokens');
    await press(page, 'Log in with corp');
    await sees(page, 'Users of single sign-on have no tokens');
    await page.getByLabel('User menu for corp/ann').click();
    await press(page, 'Log out');
    await sees(page, 'Log in with corp');

    provider.person = { ...ann, groups: ['<b>sales</b>'] };
    await page.goto('/access?view=users');
    await press(page, 'Log in with corp');
    await sees(page, 'None of your groups ("<b>sales</b>") has a role');
    provider.person = ann;
    await press(page, 'Log in with corp');
    await sees(page, 'single sign-on (corp)');
    expect(page.url()).toBe(`http://${host}/access?view=users`);

    await provider.close();
    await follow(page, 'corp/ann');
    await sees(page.getByRole('dialog'), ann.sub);
    await expectAccessible(page);
    await press(page.getByRole('dialog'), 'Delete');
    await press(page.getByRole('dialog'), 'Delete user');
    await press(page, 'Log in with corp');
    await sees(page, 'Cannot log in through issuer corp');
    await logIn(page, 'root');
    await page.getByLabel('User menu for root').waitFor();
  });
});
