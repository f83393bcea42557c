import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import type { QuorateClient } from '../../src/client/index.js';
import { TestCluster } from '../support/cluster.js';
import { describeInBrowser, expectAccessible, follow, press, sees } from './in-browser.js';

const linesWith = (page: Page, text: string) => page.locator('.change-summary', { hasText: text }).count();

describeInBrowser('incidents in the console', (visit) => {
  let cluster: TestCluster;
  let client: QuorateClient;
  beforeAll(async () => {
    cluster = await TestCluster.start({ members: 1 });
    client = cluster.client();
    await client.config.put('shop/motd', 'hello');
  });
  afterAll(() => cluster?.stop());
  const register = (namespace: string, service: string, port: number, status: 'UP' | 'DOWN' = 'UP') =>
    client.registry.grant(
      { namespace, service, id: `i${port}`, address: '127.0.0.1', port, status },
      { ttlMs: 3_600_000 },
    );

  it('does not claim that all is well while it cannot read the incidents', async () => {
    const visitor = await visit(cluster.endpoints);
    await visitor.context.route(/degradations/, (route) => route.fulfill({ status: 503, json: { message: 'busy' } }));
    const page = await visitor.open('/');
    await sees(page, 'Cannot load the incidents');
    expect(await page.innerText('h1')).not.toContain('Nothing needs attention');
  });

  it('does not claim that no release is in progress while it cannot read them', async () => {
    const visitor = await visit(cluster.endpoints);
    await visitor.context.route(/v1\/releases\?/, (route) => route.fulfill({ status: 503, json: { message: 'busy' } }));
    const page = await visitor.open('/releases');
    await sees(page, 'Cannot load the releases');
    expect(await page.innerText('main')).not.toContain('No release is in progress');
  });

  it('shows an incident and its changes once, and keeps a preview open when it ends', async () => {
    const setStatus = (id: string, status: 'UP' | 'DOWN') =>
      client.registry.setStatus({ namespace: 'pay', service: 'api', id }, status, {
        operator: 'ann',
        reason: 'new disk',
      });
    for (const port of [1, 2, 3]) await register('pay', 'api', port);
    for (const id of ['i2', 'i3']) await setStatus(id, 'DOWN');
    const page = await (await visit(cluster.endpoints)).open('/');
    const card = page.getByRole('article', { name: 'pay/api' });
    await sees(page, '1 issue needs attention');
    await sees(card, '2 of 3 instances are out of service');
    await sees(card.locator('.change-fields.bad ins'), 'DOWN');
    await card.getByRole('figure').waitFor();
    await sees(page.getByRole('region', { name: 'Other recent changes' }), 'shop/motd');
    expect(await linesWith(page, 'pay/api/i3')).toBe(1);
    expect(await page.innerText('main')).not.toMatch(/In maintenance|candidate|got worse/i);
    await expectAccessible(page);

    await follow(page, 'pay/api');
    await sees(page.locator('h1'), 'pay/api is degraded');
    await sees(page.getByRole('list', { name: 'Possible causes' }), 'new disk');
    expect(await linesWith(page, 'pay/api/i3')).toBe(1);
    await expectAccessible(page);

    await page.goBack();
    await press(card.getByRole('listitem').first(), /^Undo change/);
    for (const id of ['i2', 'i3']) await setStatus(id, 'UP');
    await sees(page, 'Nothing needs attention');
    // Which override started the incident depends on whether they share a point of the series.
    await sees(page.getByRole('dialog'), /Set pay\/api\/i[23] to DOWN/);
  });

  it('gives the services that fail after the same change one card', async () => {
    const services = ['cart', 'search'];
    for (const service of services) await register('team', service, 1);
    await client.quotas.set({ scope: 'namespace', name: 'team' }, { instances: 5 });
    for (const service of services) await register('team', service, 1, 'DOWN');
    const page = await (await visit(cluster.endpoints)).open('/');
    await sees(page, /Also affected after the same change: team\/(cart|search)$/);
    expect(await page.getByRole('article', { name: 'team' }).count()).toBe(1);
    expect(await linesWith(page, 'quota')).toBe(1);
  });

  it('reports a service that has no instances left, unless they were removed in order', async () => {
    for (const status of ['UP', 'DOWN'] as const) await register('lost', 'mail', 1, status);
    await register('preview', 'mail', 1);
    for (const namespace of ['lost', 'preview'])
      await client.registry.deregister({ namespace, service: 'mail', id: 'i1' });
    const page = await (await visit(cluster.endpoints)).open('/');
    await sees(
      page.getByRole('article', { name: 'lost/mail' }),
      'It had 1 usable instance, and none is still registered.',
    );
    expect(await page.getByRole('article', { name: 'preview/mail' }).count()).toBe(0);
    await follow(page, 'lost/mail');
    await sees(page.locator('h1'), 'lost/mail is down');
    const list = await (await visit(cluster.endpoints)).open('/services?namespace=preview');
    await sees(list.getByRole('row', { name: /mail/ }), 'removed');
    await follow(list, /mail/);
    await sees(list.locator('h1'), 'preview/mail was removed');
  });

  it('counts the same incidents in the navigation, the service list and the overview', async () => {
    const own = await TestCluster.start({ members: 1 });
    onTestFinished(() => own.stop());
    const { registry } = own.client();
    const add = (service: string, id: string, status: 'UP' | 'DOWN' = 'UP') =>
      registry.grant({ namespace: 'prod', service, id, address: '127.0.0.1', port: 0, status }, { ttlMs: 3_600_000 });
    for (const service of ['healthy', 'shrunk']) await add(service, 'a');
    for (const service of ['gone', 'shrunk']) {
      for (const status of ['UP', 'DOWN'] as const) await add(service, 'b', status);
      await registry.deregister({ namespace: 'prod', service, id: 'b' });
    }
    const page = await (await visit(own.endpoints)).open('/services?state=attention');
    await sees(page.getByRole('row', { name: /gone/ }), 'no usable instance');
    await sees(page.getByRole('row', { name: /shrunk/ }), '1 lost');
    await sees(page, '2 services');
    const badge = page.getByRole('link', { name: /^Services/ }).locator('.badge');
    expect(await badge.innerText()).toBe('2');
    await follow(page, 'Overview');
    await sees(page.locator('h1'), '2 issues need attention');
    await add('gone', 'b');
    await expect.poll(() => badge.innerText()).toBe('1');
  });

  it('bounds its cards and its requests when hundreds of services fail', async () => {
    for (const status of ['UP', 'DOWN'] as const)
      await Promise.all(Array.from({ length: 200 }, (_, n) => register('many', `s${n}`, 1, status)));
    const visitor = await visit(cluster.endpoints);
    const plotted = new Set<string>();
    visitor.context.on('request', (request) => {
      const { pathname } = new URL(request.url());
      if (pathname.endsWith('/trend')) plotted.add(pathname);
    });
    const page = await visitor.open('/');
    const cards = page.getByRole('article');
    await sees(page, /19\d more services need attention/);
    await expect.poll(() => cards.getByRole('figure').count()).toBe(3);
    expect(await cards.count()).toBe(8);
    await sees(page.getByRole('list', { name: 'recent changes' }), 'shop/motd');
    // The cluster lists only 20 degradations, but every card can explain its own.
    for (const _ of [16, 32]) await press(page, 'Show more');
    await press(cards.nth(31), /^Details of/);
    await sees(cards.nth(31), 'No possible cause found');
    // Three cards before the degradations have loaded, three after, and this one.
    expect(plotted.size).toBeLessThanOrEqual(7);
  });
});
