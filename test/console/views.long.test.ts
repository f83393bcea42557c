import { afterAll, beforeAll, expect, it } from 'vitest';
import { z } from 'zod';
import { TestCluster } from '../support/cluster.js';
import { describeInBrowser, expectAccessible, sees } from './in-browser.js';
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
      ['/config'],
      ['/config/prod/page'],
      ['/config/prod/page?view=history', '.diff'],
      ['/config/prod/page?view=subscribers', '.notice'],
      [`/keys?key=${encoded}`, '.log'],
      ['/access'],
    ]) {
      // Navigate as the Forward button does, so that the page and axe are loaded only once.
      await page.evaluate(`history.pushState(null, '', "${url}"); dispatchEvent(new PopStateEvent('popstate'))`);
      await expectText(within);
    }
    await page.keyboard.press('/');
    await page.keyboard.insertText('onerror');
    await expectText('#found');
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
});
