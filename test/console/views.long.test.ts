import { afterAll, beforeAll, expect, it } from 'vitest';
import { z } from 'zod';
import { TestCluster } from '../support/cluster.js';
import { restoreInPlace, saveBackup } from '../support/restore.js';
import { describeInBrowser, expectAccessible, follow, press, review, sees } from './in-browser.js';
import { putKey } from './put-key.js';

const markup = '"><img/src=x/onerror=alert(1)>';
const encoded = encodeURIComponent(markup);

describeInBrowser('the views of the console', (visit) => {
  let cluster: TestCluster;
  let endpoint: string;
  beforeAll(async () => {
    cluster = await TestCluster.start({ members: 1, settings: 'audit: { mode: always }' });
    endpoint = cluster.member('n1').client;
  });
  afterAll(() => cluster?.stop());

  async function writeMarkupEverywhere(): Promise<void> {
    const { config, registry } = cluster.client();
    const labels = { author: markup, comment: markup, contentType: 'text/html' };
    await config.put('prod/page', 'plain', labels);
    await config.bind('prod', { key: 'page' }, z.literal('plain', markup)).ready();
    await config.put('prod/page', markup, labels);
    const web = { namespace: 'prod', service: 'web', id: 'w1' };
    await registry.register({ ...web, address: markup, port: 80 });
    await registry.setStatus(web, 'DOWN', { operator: markup, reason: markup });
    await putKey(endpoint, `${markup}/a/b`, '');
    for (const value of [markup, `${markup}2`]) await putKey(endpoint, markup, value);
  }

  it('show markup as text and pass axe', async () => {
    await writeMarkupEverywhere();
    const page = await (await visit(cluster.endpoints)).open('/');
    const expectText = async (within: string) => {
      await sees(page.locator(within), markup);
      await page.locator('[aria-busy=true]').first().waitFor({ state: 'detached' });
      expect(await page.locator('img').count()).toBe(0);
      await expectAccessible(page);
    };
    for (const [url, within = 'main'] of [
      ['/'],
      ['/changes', '.timeline'],
      ['/services/prod/web', '.causes'],
      ['/config'],
      ['/config/prod/page'],
      ['/config/prod/page?view=history', '.diff'],
      ['/config/prod/page?view=subscribers', '.notice'],
      [`/keys?key=${encoded}`, '.log'],
      ['/access'],
      ['/hosts'],
      [`/hosts?address=${encoded}`, 'tbody'],
      [`/keys?list=flat&prefix=${encoded}`, 'tbody'],
    ]) {
      // Navigate as the Forward button does, so that the page and axe are loaded only once.
      await page.evaluate(`history.pushState(null, '', "${url}"); dispatchEvent(new PopStateEvent('popstate'))`);
      await expectText(within);
    }
    await page.keyboard.press('/');
    await page.keyboard.insertText('onerror');
    await expectText('#found');
  });

  it('list the open releases and the protection of each service, also on a phone', async () => {
    const { config, registry } = cluster.client();
    await config.put('shop/limit', '1');
    await registry.register({ namespace: 'shop', service: 'cart', id: 'c1', address: '127.0.0.1', port: 1 });
    await config.view({ namespace: 'shop' }).ready();
    const { id } = await config.release('shop/limit', '2', { manual: true });
    const page = await (await visit(cluster.endpoints)).open('/');
    await page.getByRole('navigation', { name: 'Areas' }).getByRole('link', { name: 'Releases' }).click();
    await sees(page, `${id}: shop/limit`);
    const row = page.getByRole('row', { name: /shop\/cart/ });
    for (const width of [1280, 1150, 390]) {
      await page.setViewportSize({ width, height: 800 });
      await expect
        .poll(() => row.innerText())
        .toMatch(/shop\/limit.*none.*nothing.*policy put shop --require-release/s);
      expect(await page.evaluate('document.documentElement.scrollWidth')).toBeLessThanOrEqual(width);
      await expectAccessible(page);
    }
    await config.releases.abort({ namespace: 'shop', id });
    await sees(page, 'No release is in progress');
  });

  it('find a key and page through keys with the keyboard', async () => {
    const name = (n: number) => `/apps/k${String(n).padStart(3, '0')}`;
    await Promise.all(Array.from({ length: 110 }, (_, n) => putKey(endpoint, name(n), `value ${n}`)));
    await putKey(endpoint, Buffer.from('/apps/\xff', 'latin1'), Buffer.from([0xc0, 0xde]));
    const page = await (await visit(cluster.endpoints)).open('/keys?prefix=/none');
    await sees(page, 'No key matches');
    await page.keyboard.type('/k007\n');
    await sees(page.locator('.key'), 'value 7');
    await sees(page, '111 keys');
    expect(await page.locator('tbody tr').count()).toBeLessThan(50);
    await page.locator('.many').press('End');
    await page.locator('[aria-rowcount="112"]').waitFor();
    await page.keyboard.press('End');
    await sees(page.locator('.key'), '0xc0de');
    await page.waitForURL(/key=2f617070732fff&hex=true/);
  });

  it('browse keys by folder, and show internal records only on request', async () => {
    await cluster.client().config.put('prod/mode', 'a');
    for (const key of ['/jobs/../x', '/jobs/daily/a', '/jobs/lock']) await putKey(endpoint, key, 'v');
    const page = await (await visit(cluster.endpoints)).open('/keys');
    const names = () => page.locator('tbody th').allInnerTexts();
    await sees(page, '/jobs/');
    expect(await names()).not.toContain('/quorate/');
    await page.getByLabel('Internal records').check();
    await sees(page, '/quorate/');
    await follow(page, '/jobs/');
    await sees(page, '2 folders, 1 key');
    expect(await names()).toEqual(['../', 'daily/', 'lock']);
    await expectAccessible(page);
    await follow(page, '../');
    await page.getByRole('link', { name: 'x', exact: true }).click();
    await sees(page.locator('.key'), '/jobs/../x');
    await follow(page, '/jobs/');
    await press(page, 'Flat');
    await sees(page, '3 keys');
    expect(await names()).toEqual(['/jobs/../x', '/jobs/daily/a', '/jobs/lock']);
  });

  it('name the version that a publication gets after a restore', async () => {
    const { config } = cluster.client();
    await config.put('prod/restored', 'a');
    await saveBackup(cluster, 'backup');
    await restoreInPlace(cluster, 'backup');
    const visitor = await visit(cluster.endpoints);
    for (const name of ['prod/restored', 'prod/new']) {
      const page = await visitor.open(`/config/${name}`);
      await review(page, 'b');
      const label = await page.getByRole('button', { name: /^Publish version/ }).innerText();
      await press(page, label);
      await page.waitForURL(/view=history/);
      const version = (await config.get(name))?.version ?? 0;
      expect([label, version > 2]).toEqual([`Publish version ${version}`, name === 'prod/restored']);
    }
  });
});
