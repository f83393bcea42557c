import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { connect, type QuorateClient } from '../../src/client/index.js';
import { TestCluster } from '../support/cluster.js';
import { describeInBrowser, expectAccessible, follow, logIn, press, sees } from './in-browser.js';
import { giveMasterKey } from './master-key.js';

const markup = '<img src=x onerror=alert(1)>';

describeInBrowser('comparing, copying and searching documents in the console', (visit) => {
  let cluster: TestCluster;
  let root: QuorateClient;
  beforeAll(async () => {
    cluster = await TestCluster.start({ members: 1 });
    await giveMasterKey(cluster);
    const { auth, config } = cluster.client();
    const values = {
      'staging/web/limits': `limit: 20\n${markup}`,
      'prod/web/limits': 'limit: 10',
      'staging/web/motd': 'hello',
      'prod/web/old': 'old',
      'staging/billing/rates': 'limit: 99',
    };
    await config.publish(Object.entries(values).map(([name, put]) => ({ name, put })));
    for (const name of ['staging/web/password', 'prod/web/password']) await config.put(name, 'limit', { secret: true });
    await auth.addRole('web', [
      'config read staging/web/*',
      'config write prod/web/*',
      'config write eu',
      'config write us',
    ]);
    await auth.addUser('ann', { password: 'password of ann', roles: ['web'] });
    await auth.enable('root', 'password of root');
    root = connect({ endpoints: cluster.endpoints, user: 'root', password: 'password of root' });
  });
  afterAll(async () => {
    await root?.close();
    await cluster?.stop();
  });

  async function open(url: string): Promise<Page> {
    const page = await (await visit(cluster.endpoints)).open(url);
    await logIn(page, 'ann');
    return page;
  }

  it('searches the documents that the user may read, and continues a partial search', async () => {
    await root.config.publish(Array.from({ length: 60 }, (_, at) => ({ name: `us/k${at}`, put: 'many' })));
    const page = await open('/config');
    await sees(page, 'Search contents');
    await page.keyboard.press('/');
    await page.keyboard.type('LIMIT: ');
    await sees(page, 'search in contents');
    await page.keyboard.press('Enter');
    await sees(page, 'Found in 2 of 64 documents. Skipped 2 secret or binary documents.');
    expect(await page.textContent('main')).not.toMatch(/99|billing/);
    await expectAccessible(page);
    await page.getByLabel('Text to find').fill('<img');
    await sees(page, markup);
    await page.getByLabel('Text to find').fill('many');
    await sees(page, 'The search is not complete.');
    await press(page, 'Continue search');
    await sees(page, 'Found in 60 of 64 documents.');
  });

  it('publishes the selected documents together, unless one changes during the review', async () => {
    const page = await open('/config/staging');
    await follow(page, 'Compare');
    await page.getByLabel('Compare with').fill('prod');
    await page.keyboard.press('Enter');
    await sees(page, '4 documents: 1 different, 1 only in staging, 1 only in prod, 1 not compared and 0 identical.');
    await sees(page, markup);
    await sees(page, 'requires the permission "config secrets staging/web/password"');
    expect(await page.getByLabel('Copy web/password').isDisabled()).toBe(true);
    expect(await page.textContent('main')).not.toContain('billing');
    await expectAccessible(page);

    await press(page, 'Select all');
    await press(page, 'Review 2 changes');
    await root.config.put('staging/web/motd', 'changed');
    await sees(page, 'compare the namespaces again');
    expect(await page.getByRole('button', { name: 'Publish 2 changes' }).isDisabled()).toBe(true);
    await press(page, 'Back to comparison');
    await sees(page, 'Review 1 change');
    for (const box of ['Copy web/motd', 'Delete web/old']) await page.getByLabel(box).press('Space');
    await page.keyboard.press('Control+Enter');
    await sees(page, 'Will be deleted from prod');
    await expectAccessible(page);
    await page.getByLabel('Comment').fill('go live');
    await page.keyboard.press('Enter');
    await sees(page, 'Published 3 changes in prod.');
    await sees(page, '1 not compared and 2 identical.');
    const [limits, motd] = await Promise.all(['limits', 'motd'].map((key) => root.config.get(`prod/web/${key}`)));
    expect(motd).toMatchObject({ revision: limits?.revision, author: 'ann', comment: 'go live' });
    expect(await root.config.get('prod/web/old')).toBeUndefined();
  });

  it('shows the own values that a copy writes when it adds layers', async () => {
    await root.config.put('eu/base.yaml', 'region: of eu\n');
    await root.config.put('eu/app.yaml', 'pool: 2\n', { layers: ['eu/base.yaml'] });
    await root.config.put('us/app.yaml', 'pool: 1\n');
    const page = await open('/config/eu?view=compare&with=us&layers=copy&key=app');
    await sees(page, 'pool: 2');
    expect(await page.textContent('main')).not.toContain('of eu');
  });

  it("leaves the target's layers alone, warns about the source's secrets, and copies single values", async () => {
    for (const namespace of ['staging', 'prod']) {
      await root.config.put(`${namespace}/web/l/env.yaml`, `db: ${namespace}\n`);
      await root.config.put(
        `${namespace}/web/l/app.yaml`,
        `# ${namespace}\npool: ${namespace.length}\nurl: ${namespace}\n`,
        {
          layers: [`${namespace}/web/l/env.yaml`],
        },
      );
    }
    await root.config.put('staging/web/l/db.json', { password: { $secret: 'staging/web/password' } });
    const url = '/config/staging?view=compare&with=prod&key=web/l/';
    const page = await open(url);
    await sees(page, 'This is a layer in prod');
    await page
      .getByRole('region', { name: 'web/l/app.yaml', exact: true })
      .getByRole('button', { name: 'Copy single values' })
      .click();
    await page.getByLabel('pool 4 → 7').check();
    await expectAccessible(page);
    await press(page, 'Publish');
    const own = async () => (await root.config.source('prod/web/l/app.yaml')).own;
    await expect.poll(own).toBe('# prod\npool: 7\nurl: prod\n');
    await sees(page, 'Version 2 in prod');

    await press(page, 'Select all');
    await press(page, 'Review 2 changes');
    await sees(page, 'prod/web/l/db.json would reference secrets of staging: staging/web/password.');
    await expect.poll(() => page.getByRole('button', { name: 'Publish 2 changes' }).isDisabled()).toBe(true);
    await page.getByLabel('Let prod read these secrets of staging').check();
    await press(page, 'Publish 2 changes');
    await sees(page, 'Published 2 changes in prod.');
    expect((await root.config.get('prod/web/l/app.yaml'))?.text()).toBe('db: prod\npool: 7\nurl: staging\n');
    const keys = ['app.yaml', 'env.yaml', 'db.json'];
    await root.config.publish(
      ['staging', 'prod'].flatMap((each) => keys.map((key) => ({ name: `${each}/web/l/${key}`, delete: true }))),
    );
  });

  it('keeps the selected values visible when their dialog is refreshed, and copies only those', async () => {
    await root.config.put('eu/sizes.yaml', 'pool: 2\nidle: 2\n');
    await root.config.put('us/sizes.yaml', 'pool: 1\nidle: 1\n');
    const page = await open('/config/eu?view=compare&with=us&key=sizes');
    await press(page, 'Copy single values');
    const [pool, idle] = [page.getByLabel('pool 1 → 2'), page.getByLabel('idle 1 → 2')];
    for (const box of [pool, idle]) await box.check();

    // A rejected write refreshes the dialog. The extra value shows when that has happened.
    await page.route(/documents\/eu\/sizes/, async (route) => {
      const document = await (await route.fetch()).json();
      await route.fulfill({ json: { ...document, value: { text: 'pool: 2\nidle: 2\nrefreshed: true\n' } } });
    });
    await page.route('**/api/v1/documents/us', (route) => route.fulfill({ status: 400, json: { message: 'no' } }), {
      times: 1,
    });
    await press(page, 'Publish');
    await page.getByLabel('refreshed not set → true').waitFor();
    expect([await pool.isChecked(), await idle.isChecked()]).toEqual([true, true]);
    await idle.uncheck();
    await press(page, 'Publish');
    await expect.poll(async () => (await root.config.get('us/sizes.yaml'))?.text()).toBe('pool: 2\nidle: 1\n');
  });

  it('starts a release, and proposes the copy where the target requires review', async () => {
    await root.config.putNamespace('us', { approvals: 1 });
    const page = await open('/config/staging?view=compare&with=eu');
    await press(page, 'Select all');
    await press(page, 'Review 2 changes');
    await page.getByLabel('as a canary release').check();
    await press(page, 'Start release');
    await sees(page, 'is at step 1');
    await sees(page, '2 changes');

    await page.goto('/config/staging?view=compare&with=us&key=web');
    await press(page, 'Select all');
    await press(page, 'Review 2 changes');
    await press(page, /^Propose change/);
    await page.waitForURL(/view=proposals/);
    await sees(page, 'copied from staging');
    expect(await root.config.get('us/web/motd')).toBeUndefined();
  });

  it('opens the proposal that copies single values', async () => {
    await root.config.put('eu/web/retries.yaml', 'max: 2\n');
    await root.config.put('prod/web/retries.yaml', 'max: 1\n');
    await root.config.putNamespace('prod', { approvals: 1 });
    const page = await open('/config/eu?view=compare&with=prod&key=retries');
    await press(page, 'Copy single values');
    await page.getByLabel('max 1 → 2').check();
    await press(page, 'Propose change');
    await sees(page.locator('h1'), /^Proposal \d+/);
  });
});
