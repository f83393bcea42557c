import type { Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { QuorateClient } from '../../src/client/index.js';
import { save } from '../cli/workplace.js';
import { TestCluster } from '../support/cluster.js';
import { quorate } from '../support/command.js';
import { until } from '../support/until.js';
import { confirm, describeInBrowser, expectAccessible, follow, logIn, press, sees } from './in-browser.js';

const entries = (page: Page) => page.getByRole('list', { name: 'Changes' }).getByRole('listitem');
const expand = (entry: Locator) => entry.getByRole('button', { expanded: false }).first().click();
const undo = (page: Page, text: string) => press(entries(page).filter({ hasText: text }), /^Undo change/);

describeInBrowser('the timeline in the console', (visit) => {
  let cluster: TestCluster;
  let client: QuorateClient;
  beforeAll(async () => {
    cluster = await TestCluster.start({ members: 1 });
    client = cluster.client();
  });
  afterAll(() => cluster?.stop());
  // A zone with a fractional offset exposes any confusion of local time and UTC.
  const open = async (url: string) => (await visit(cluster.endpoints, { timezoneId: 'Asia/Kolkata' })).open(url);
  const textOf = async (name: string) => (await client.config.get(name))?.text();
  const register = (namespace: string, service: string, id: string, port: number) =>
    client.registry.grant({ namespace, service, id, address: '127.0.0.1', port }, { ttlMs: 3_600_000 });

  it('pages, and filters by namespace, service, kind and time', async () => {
    const { config, registry } = client;
    await Promise.all(Array.from({ length: 55 }, (_, n) => config.put(`bulk/d${n}`, 'x')));
    await register('shop', 'cart', 'c1', 1);
    await config.put('shop/cart/limit', '5', { author: 'ann', comment: 'first limit' });
    await config.put('shop/banner', 'hello', { comment: 'not about the cart' });
    await registry.putService('shop', 'cart', { policy: 'least_request' }, { author: 'ben', comment: 'uneven load' });

    const page = await open('/changes');
    await expand(entries(page).first());
    await sees(entries(page).first(), 'By ben: “uneven load”');
    await sees(entries(page).first().locator('ins'), 'least_request');
    await page.getByLabel('Namespace').selectOption('bulk');
    await expect.poll(() => entries(page).filter({ hasText: 'bulk/' }).count()).toBe(50);
    await press(page, 'Show older changes');
    await expect.poll(() => entries(page).count()).toBe(55);

    await page.getByLabel('Namespace').selectOption('shop');
    await page.getByLabel('Service', { exact: true }).selectOption('shop/cart');
    await page.getByLabel('Kind').selectOption('document');
    await expect.poll(() => entries(page).allInnerTexts()).toEqual([expect.stringContaining('first limit')]);
    await expand(entries(page));
    await sees(page.locator('.diff .now'), '5');
    await page.getByLabel('Time').selectOption('custom');
    await expectAccessible(page);
    await page.getByLabel('From', { exact: true }).fill('2020-01-01T05:30');
    await page.getByLabel('To', { exact: true }).fill('2020-01-02T05:30');
    await page.waitForURL(/since=2020-01-01T00.*until=2020-01-02T00/);
    await sees(page, 'No change matches');
  });

  it('previews an undo, warns about Git, and discards later changes only on request', async () => {
    const { config } = client;
    save(`${cluster.directory}/shop/quorate.yaml`, 'name: shop');
    save(`${cluster.directory}/shop/documents/git/banner`, 'from git');
    expect((await quorate(cluster, 'apply', 'shop', '--yes')).code).toBe(0);
    await config.put('git/banner', 'by hand', { comment: 'quick fix' });
    const page = await open('/changes?namespace=git');
    const dialog = page.getByRole('dialog');
    // Pause live updates: the event stream opens with a reset, which would refresh the preview if it came late.
    await press(page, /^Live/);
    await undo(page, 'quick fix');
    await sees(dialog, 'so revert it in Git');
    await sees(dialog.locator('.diff .now'), 'from git');
    await expectAccessible(page);

    await config.put('git/banner', 'after the preview');
    await press(dialog, 'Undo change');
    await sees(dialog, 'UNDO_CONFLICT');
    await sees(dialog.locator('.diff .was'), 'after the preview');
    expect(await dialog.getByRole('button', { name: 'Undo change' }).isDisabled()).toBe(true);
    await dialog.getByLabel('Discard the later changes').check();
    await dialog.getByLabel('Comment').fill('incident 7');
    await press(dialog, 'Undo change');
    await sees(entries(page).first(), /console.*incident 7/);
    expect(await textOf('git/banner')).toBe('from git');
  });

  it('undoes a whole change by default, marks it, and asks before a second rollback', async () => {
    for (const value of ['old', 'new'])
      await client.config.publish(
        ['host', 'user'].map((key) => ({ name: `pair/${key}`, put: value })),
        { author: value },
      );
    const page = await open('/changes?namespace=pair');
    const dialog = page.getByRole('dialog');
    await page.getByRole('link', { name: 'new', exact: true }).click();
    await page.waitForURL(/author=new/);
    await expect.poll(() => entries(page).allInnerTexts()).toEqual([expect.stringContaining('+1 more')]);
    await expand(entries(page));
    await expect.poll(() => page.getByRole('list', { name: 'One change with 2 entries' }).count()).toBe(1);
    await expectAccessible(page);
    await press(entries(page).last(), /^Undo change/);
    await press(dialog, 'Undo change');
    await dialog.waitFor({ state: 'detached' });
    expect([await textOf('pair/host'), await textOf('pair/user')]).toEqual(['old', 'old']);
    await page.reload();
    await expand(entries(page));
    const parts = entries(page).getByRole('listitem');
    await expect.poll(() => parts.getByText(/^Undone by/).count()).toBe(2);

    await press(parts, 'Published pair/host version 2');
    await follow(page, 'View document');
    await press(page, 'Roll back to version 2');
    await sees(dialog, 'Version 3 is already a rollback to version 1, by console');
    expect(await dialog.getByRole('button', { name: 'Undo whole change', exact: true }).isDisabled()).toBe(true);
    await dialog.getByLabel('Roll back again').check();
    await press(dialog, 'Undo whole change');
    await expect.poll(() => textOf('pair/host')).toBe('new');
  });

  it("offers the whole change in a document's history", async () => {
    for (const value of ['old', 'new'])
      await client.config.publish(['host', 'user'].map((key) => ({ name: `login/${key}`, put: value })));
    const page = await open('/config/login/user?view=history');
    const dialog = page.getByRole('dialog');
    await press(page, 'Roll back to version 1');
    await sees(dialog, 'login/host');
    await dialog.getByLabel('Undo the whole change').uncheck();
    await sees(dialog, /only part of a change, and leaves .*login\/host/);
    await dialog.getByLabel('Undo the whole change').check();
    await sees(dialog, 'in one revision');
    await expectAccessible(page);
    await press(dialog, 'Undo whole change');
    await dialog.waitFor({ state: 'detached' });
    expect([await textOf('login/host'), await textOf('login/user')]).toEqual(['old', 'old']);
  });

  it('says in its title and button that a rollback deletes another document', async () => {
    await client.config.put('pair/first', 'old');
    await client.config.publish(['first', 'second'].map((key) => ({ name: `pair/${key}`, put: 'new' })));
    const page = await open('/config/pair/first?view=history');
    const dialog = page.getByRole('dialog');
    await press(page, 'Roll back to version 1');
    await sees(dialog.getByRole('heading'), 'Roll back to version 1, and delete pair/second?');
    await dialog.getByRole('button', { name: 'Undo whole change and delete 1 document' }).waitFor();
    await expectAccessible(page);
    await dialog.getByLabel('Undo the whole change').uncheck();
    await sees(dialog, 'only part of a change');
    expect(await dialog.innerText()).not.toContain('--whole');
    await sees(dialog.getByRole('heading'), 'Roll back to version 1?');
    await press(dialog, 'Roll back');
    await dialog.waitFor({ state: 'detached' });
    expect([await textOf('pair/first'), await textOf('pair/second')]).toEqual(['old', 'new']);
  });

  it('previews the merge that the rollback of a layered document publishes, in both dialogs', async () => {
    const { config } = client;
    await config.put('layer/base.yaml', 'host: old\n');
    await config.put('merged/app.yaml', 'pool: 1\n', { layers: ['layer/base.yaml'] });
    const firstMs = Date.now();
    await until('the clock has advanced', () => Date.now() > firstMs + 1);
    await config.put('merged/app.yaml', 'pool: 2\n', { part: 'own' });
    await config.put('layer/base.yaml', 'host: new\n');
    const page = await open('/changes?namespace=merged');
    const dialog = page.getByRole('dialog');
    const expectMerge = async () => {
      await sees(dialog.locator('.diff'), 'pool: 1');
      expect(await dialog.locator('.diff').innerText()).not.toContain('old');
    };
    await entries(page).filter({ hasText: 'version 2' }).getByRole('link').first().click();
    await press(page, 'Roll back to before this change');
    await expectMerge();
    await page.goto('/config/merged/app.yaml?view=history&version=1');
    await press(page, 'Roll back to version 1');
    await expectMerge();
    await press(dialog, 'Roll back');
    await dialog.waitFor({ state: 'detached' });
    expect(await textOf('merged/app.yaml')).toBe('host: new\npool: 1\n');
  });

  it('gives a large publication one line with its true count, above the earlier changes', async () => {
    await client.config.put('bulk/before', '1');
    await client.config.publish(Array.from({ length: 100 }, (_, n) => ({ name: `bulk/${n}`, put: '1' })));
    const page = await open('/');
    for (const url of ['/', '/changes?namespace=bulk']) {
      await page.goto(url);
      await sees(page, '+99 more');
      await sees(page, 'bulk/before');
    }
  });

  it('shows an undo during an incident as a response, below the cause', async () => {
    const web = { namespace: 'late', service: 'web' };
    const register = (id: string) => client.registry.register({ ...web, id, address: '127.0.0.1', port: 1 });
    const owners = await Promise.all(['w1', 'w2', 'w3'].map(register));
    for (const value of ['good', 'bad']) await client.config.put('late/web/app', value);
    await owners[0]?.setStatus('DOWN');
    await client.config.rollback('late/web/app', 1);
    await owners[1]?.setStatus('DOWN');
    const page = await open('/');
    const card = page.getByRole('article', { name: 'late/web' });
    await sees(card.getByRole('list', { name: 'Responses' }), 'Rolled back late/web/app');
    const likeliest = card.getByRole('list', { name: 'Possible causes' }).getByRole('listitem').first();
    expect(await likeliest.innerText()).toMatch(/version 2.*Undone/s);
    await expectAccessible(page);

    // The instances fit on a laptop's screen below all this.
    await page.setViewportSize({ width: 1360, height: 860 });
    await page.goto('/services/late/web');
    await page.getByRole('list', { name: 'Responses' }).waitFor();
    const { y = 0, height = 0 } = (await page.getByRole('row', { name: /w3/ }).boundingBox()) ?? {};
    expect(y + height).toBeLessThanOrEqual(860);
    await Promise.all(owners.map((owner) => owner.close()));
  });

  it('shows the diff of a schema, and undoes it', async () => {
    for (const type of ['object', 'array']) await client.config.schemas.put('typed/*', JSON.stringify({ type }));
    const page = await open('/changes?namespace=typed');
    const dialog = page.getByRole('dialog');
    await expand(entries(page).first());
    await sees(page.locator('.diff .now'), 'array');
    await press(entries(page).first(), /^Undo change/);
    await sees(dialog.locator('.diff .now'), 'object');
    await press(dialog, 'Undo change');
    await expect.poll(async () => (await client.config.schemas.get('typed/*'))?.text).toContain('object');
  });

  it('rolls back a prefix to before a change, during a freeze', async () => {
    const { config } = client;
    for (const key of ['web/a', 'web/b', 'other']) await config.put(`live/${key}`, 'good');
    const lastGoodMs = Date.now();
    await until('the clock has advanced', () => Date.now() > lastGoodMs + 1);
    await config.put('live/web/a', 'bad', { comment: 'the first bad change' });
    await config.delete('live/web/b');
    for (const key of ['web/new', 'other']) await config.put(`live/${key}`, 'later');

    const page = await open('/changes?namespace=live');
    const dialog = page.getByRole('dialog');
    await press(page, 'Freeze');
    await dialog.getByLabel('Reason').fill('incident 8');
    await press(dialog, 'Freeze');
    await sees(page, /live is frozen until .*incident 8/);
    await expect(config.put('live/other', 'frozen')).rejects.toMatchObject({ reason: 'NAMESPACE_FROZEN' });

    // On a busy cluster, an entry is stamped well after its version.
    await page.route(/change-log\/\d+\?/, async (route) => {
      const entry = await (await route.fetch()).json();
      await route.fulfill({ json: { ...entry, atMs: entry.atMs + 500 } });
    });
    await entries(page).filter({ hasText: 'the first bad change' }).getByRole('link').first().click();
    await press(page, 'Roll back to before this change');
    await sees(dialog, 'live/other');
    await dialog.getByLabel('Documents').fill('live/web/*');
    await expect.poll(() => dialog.getByRole('list', { name: 'Preview' }).getByRole('listitem').count()).toBe(3);
    await sees(dialog.getByRole('list', { name: 'Changes that stay in effect' }), 'live/other');
    await sees(dialog, 'in one revision');
    await expectAccessible(page);
    await press(dialog, 'Roll back');
    await dialog.waitFor({ state: 'detached' });
    const texts = await Promise.all(['web/a', 'web/b', 'web/new', 'other'].map((key) => textOf(`live/${key}`)));
    expect(texts).toEqual(['good', 'good', undefined, 'later']);

    await follow(page, 'View document');
    await confirm(page, 'End freeze of live', 'End freeze');
    await page.getByText('is frozen').waitFor({ state: 'detached' });
    await config.put('live/other', 'thawed');
    await page.goto('/changes?namespace=live&author=console');
    await sees(entries(page), 'Ended the freeze');
  });

  it('groups one-line entries by local day', async () => {
    for (const key of ['a', 'b', 'c']) await client.config.put(`days/${key}`, 'x', { comment: 'long '.repeat(50) });
    const visitor = await visit(cluster.endpoints, { timezoneId: 'Asia/Kolkata' });
    const times = ['2020-03-02T18:31Z', '2020-03-02T18:29Z', '2020-03-01T20:00Z'];
    await visitor.context.route(/change-log\?/, async (route) => {
      const json = await (await route.fetch()).json();
      for (const [at, time] of times.entries()) json.changes[at].atMs = Date.parse(time);
      await route.fulfill({ json });
    });
    const page = await visitor.open('/changes?namespace=days');
    await sees(page.getByRole('list', { name: 'Tuesday, 3 Mar 2020' }), '00:01:00');
    expect(await page.getByRole('list', { name: 'Monday, 2 Mar 2020' }).getByRole('listitem').count()).toBe(2);
    expect((await entries(page).first().boundingBox())?.height).toBeLessThan(40);
    await page.setViewportSize({ width: 390, height: 800 });
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(390);
  });

  it('searches the whole timeline, and reports no match only after its last page', async () => {
    await client.config.put('deep/pool', '1', { author: 'Margaret', comment: 'the needle' });
    // These fill the first request, so the match is the first entry of the second.
    for (let batch = 0; batch < 100; batch++)
      await client.config.publish(Array.from({ length: 50 }, (_, n) => ({ name: `deep/d${n}`, put: `${batch}` })));
    const page = await open('/changes');
    const search = page.getByLabel('Search by text or author');
    await search.fill('NEEDLE marg');
    await page.waitForURL(/q=NEEDLE/);
    await page.reload();
    await expect.poll(() => entries(page).allInnerTexts()).toEqual([expect.stringContaining('deep/pool')]);

    await page.route(/pageToken/, (route) => route.fulfill({ status: 503, json: { message: 'busy' } }));
    await search.fill('haystack');
    await sees(page, 'Cannot load the changes');
    expect(await page.innerText('main')).not.toContain('No change matches');
    await page.unrouteAll();
    await sees(page, 'No change matches');
  });

  it("undoes against a service's minimum of usable instances only if forced", async () => {
    const { registry } = client;
    const instance = { namespace: 'floor', service: 'db', id: 'd1' };
    await register('floor', 'db', 'd1', 5);
    await registry.setStatus(instance, 'DOWN');
    await registry.setStatus(instance, 'UP');
    await registry.putService('floor', 'db', { minUsable: 1 });
    const page = await open('/changes?namespace=floor');
    const dialog = page.getByRole('dialog');
    await press(entries(page).filter({ hasText: 'Cleared' }), /^Undo change/);
    await press(dialog, 'Undo change');
    await sees(dialog, 'BELOW_MIN_USABLE');
    await dialog.getByLabel('Force').check();
    await press(dialog, 'Undo change');
    await sees(entries(page).filter({ hasText: 'Set floor/db/d1 to DOWN' }), 'console');
  });

  it('shows a reader only permitted entries, and no actions', async () => {
    const { auth, config } = client;
    for (const text of ['one', 'two']) await config.put('team/motd', text, { comment: `motd ${text}` });
    await auth.addRole('reader', ['config read team']);
    await auth.addUser('ann', { password: 'password of ann', roles: ['reader'] });
    await auth.enable('root', 'password of root');
    const page = await open('/changes');
    await logIn(page, 'ann');
    await sees(page, 'motd two');
    expect(await entries(page).count()).toBe(2);
    expect(await page.locator('main button:not([aria-expanded])').count()).toBe(0);
  });
});
