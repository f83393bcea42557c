import type { Locator } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { connect } from '../../src/client/index.js';
import { TestCluster } from '../support/cluster.js';
import { describeInBrowser, expectAccessible, follow, logIn, press, sees } from './in-browser.js';

const name = 'production-eu-west-1';
const phone = { viewport: { width: 390, height: 600 } };

/** Checks that the element is in the window, and neither covered nor cut off. */
async function expectInView(element: Locator): Promise<void> {
  const isInView = await element.evaluate((node) => {
    const { left, right, top, height } = node.getBoundingClientRect();
    const ends = [left + 3, right - 3].map((x) => node.ownerDocument.elementFromPoint(x, top + height / 2));
    return node.scrollWidth <= node.clientWidth && ends.every((each) => node.contains(each));
  });
  expect(isInView, String(element)).toBe(true);
}

describeInBrowser("the console's frame", (visit) => {
  let cluster: TestCluster;
  beforeAll(async () => {
    cluster = await TestCluster.start({ members: 1, cluster: name });
    const { config } = cluster.client();
    for (let n = 0; n < 20; n++) await config.put('prod/limits', `${n}\n`.repeat(30));
    await config.policies.freeze('prod', { until: '+1h', reason: 'sale' });
  });
  afterAll(() => cluster?.stop());

  it('reaches every area on a phone without scrolling', async () => {
    const page = await (await visit(cluster.endpoints, phone)).open('/');
    const links = page.getByRole('navigation', { name: 'Areas' }).getByRole('listitem').getByRole('link');
    await links.first().waitFor();
    expect(await links.allInnerTexts()).toEqual(['Overview', 'Services', 'Configuration', 'Releases', 'Changes']);
    await press(page, 'More');
    expect(await links.count()).toBe(11);
    for (const link of await links.all()) await expectInView(link);
    await expectAccessible(page);
    await follow(page, 'Usage');
    await sees(page, 'Usage and quotas');
    expect(await links.count()).toBe(5);
  });

  it.each([390, 1360])('shows the cluster and its freeze at %i px, scrolled and in an undo dialog', async (width) => {
    const page = await (await visit(cluster.endpoints, { viewport: { width, height: 400 } })).open('/');
    const expectLabel = async (within: Locator) => {
      for (const text of [name, 'prod frozen']) await expectInView(within.getByText(text));
    };
    await follow(page, 'prod frozen');
    await sees(page, /prod is frozen until .*sale/);
    const undo = page.getByRole('button', { name: /^Undo change/ });
    await undo.last().scrollIntoViewIfNeeded();
    expect(await page.evaluate('scrollY')).toBeGreaterThan(0);
    await expectLabel(page.getByRole('banner'));
    await undo.last().click();
    const dialog = page.getByRole('dialog');
    await dialog.locator('.diff').first().waitFor();
    await dialog.getByRole('button').last().scrollIntoViewIfNeeded();
    expect(await dialog.evaluate((node) => node.scrollTop)).toBeGreaterThan(0);
    await expectLabel(dialog);
  });

  it('shows freezes live to a user who can read only services', async ({ onTestFinished }) => {
    const { auth } = cluster.client();
    await auth.addRole('operators', ['service manage prod/*', 'service manage test/*']);
    await auth.addUser('ann', { password: 'password of ann', roles: ['operators'] });
    await auth.enable('root', 'password of root');
    const root = connect({ endpoints: cluster.endpoints, user: 'root', password: 'password of root' });
    onTestFinished(() => root.close());
    const page = await (await visit(cluster.endpoints)).open('/members');
    await logIn(page, 'ann');
    await sees(page.getByRole('banner'), 'prod frozen');
    for (const namespace of ['hidden', 'test'])
      await root.config.policies.freeze(namespace, { until: '+1h', reason: 'sale' });
    await sees(page.getByRole('banner'), 'prod +1 frozen');
  });
});
