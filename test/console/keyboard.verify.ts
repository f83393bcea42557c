/** The everyday path without a mouse. Each step has a budget of key presses. */
import type { Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { QuorateClient } from '../../src/client/index.js';
import { TestCluster } from '../support/cluster.js';
import { describeInBrowser, expectAccessible, loaded, sees } from './in-browser.js';

const button = (page: Page, name: string | RegExp) => page.getByRole('button', { name, exact: true });
const editorOf = (page: Page) => page.getByLabel(/^Content of/);
const hasFocus = (control: Locator) => control.evaluate((node) => node.matches(':focus'));
const expectFocus = (control: Locator) => expect.poll(() => hasFocus(control), { message: `${control}` }).toBe(true);

async function tabTo(control: Locator, budget: number): Promise<void> {
  await control.waitFor();
  for (let left = budget; left > 0 && !(await hasFocus(control)); left--) await control.page().keyboard.press('Tab');
  expect(await hasFocus(control), `${control} within ${budget} Tabs`).toBe(true);
}

async function choose(page: Page, typed: string, first: string): Promise<void> {
  await page.keyboard.press('Control+k');
  await expectFocus(page.getByRole('combobox'));
  await page.keyboard.type(typed);
  await sees(page.getByRole('option').first(), first);
  await page.keyboard.press('Enter');
  await page.getByRole('dialog', { name: 'Search' }).waitFor({ state: 'detached' });
}

describeInBrowser('the keyboard', (visit) => {
  let cluster: TestCluster;
  let client: QuorateClient;
  beforeAll(async () => {
    cluster = await TestCluster.start({ members: 1 });
    client = cluster.client();
  });
  afterAll(() => cluster?.stop());
  const textOf = async (name: string) => (await client.config.get(name))?.text();
  async function open(url: string): Promise<Page> {
    const page = await (await visit(cluster.endpoints, { viewport: { width: 1360, height: 860 } })).open(url);
    await loaded(page);
    return page;
  }

  it('creates, edits, rolls back and releases a document, starting from the empty overview', async () => {
    const page = await open('/');
    const { keyboard } = page;
    await tabTo(button(page, 'New document'), 1);
    await keyboard.press('Enter');
    await expectFocus(page.getByLabel('Name'));
    await keyboard.type('prod/web/limit');
    await keyboard.press('Enter');
    await expectFocus(editorOf(page));
    await keyboard.type('10');
    await keyboard.press('Control+Enter');
    await expectFocus(page.getByLabel('Comment'));
    await keyboard.type('first');
    await keyboard.press('Enter');
    await sees(page, 'Version 1 created the document');

    for (let n = 0; n < 15; n++) await client.config.put(`prod/other-${n}`, '1');
    await choose(page, 'web/limit', 'web/limit');
    await tabTo(editorOf(page), 5);
    await keyboard.press('Escape');
    await keyboard.press('e');
    await keyboard.press('Control+End');
    await keyboard.type('0');
    await tabTo(button(page, 'Review changes'), 8);
    // A key that is held down must not also publish.
    await keyboard.down('Enter');
    await expectFocus(page.getByLabel('Comment'));
    await keyboard.down('Enter');
    await keyboard.up('Enter');
    await keyboard.type('more');
    await keyboard.press('Enter');
    await sees(page, 'Version 2 changed 1 line');
    expect(await client.config.get('prod/web/limit')).toMatchObject({ version: 2, comment: 'more' });

    await tabTo(button(page, 'Roll back to version 1'), 7);
    await keyboard.press('Enter');
    await sees(page.getByRole('dialog'), 'restore version 1');
    await keyboard.press('Escape');
    await expectFocus(button(page, 'Roll back to version 1'));
    await choose(page, 'roll back', 'Roll back to version 1');
    await sees(page.getByRole('dialog'), 'restore version 1');
    await keyboard.press('Control+Enter');
    await sees(page, 'Version 3 rolled back to version 1');
    expect(await textOf('prod/web/limit')).toBe('10');

    await choose(page, 'document', 'Document');
    await editorOf(page).waitFor();
    await keyboard.press('e');
    await keyboard.type('2');
    await keyboard.press('Control+Enter');
    await expectFocus(page.getByLabel('Comment'));
    await tabTo(page.getByLabel('To everyone'), 1);
    await keyboard.press('ArrowRight');
    await button(page, 'Start release').waitFor();
    await expectAccessible(page);
    await keyboard.press('Control+Enter');
    await sees(page.locator('.diff'), '210');
    await expectFocus(page.locator('h1'));
  });

  it('keeps the focus near an entry after its undo, and finds pages and actions', async () => {
    for (const value of ['good', 'bad']) await client.config.put('test/a', value);
    const page = await open('/');
    const { keyboard } = page;
    await choose(page, 'changes', 'Changes');
    const undo = button(page, /^Undo change \d+/).first();
    await undo.waitFor();
    const row = page.getByRole('listitem').filter({ hasText: 'test/a version 2' });
    await tabTo(undo, 14);
    await keyboard.press('Enter');
    await sees(page.getByRole('dialog'), 'restore version 1');
    await keyboard.press('Control+Enter');
    await sees(row, 'Undone');
    await row.locator(':focus').waitFor();

    await keyboard.press('Control+k');
    await sees(page.getByRole('listbox'), 'New document');
    await expectAccessible(page);
    await keyboard.press('Escape');
    await keyboard.press('g');
    await keyboard.press('m');
    await choose(page, 'freeze', 'Freeze a namespace');
    await expectFocus(page.getByLabel('Namespace', { exact: true }));
    await keyboard.type('test');
    await tabTo(page.getByLabel('Reason'), 1);
    await keyboard.type('sale');
    await keyboard.press('Enter');
    await sees(page.getByRole('banner'), 'test frozen');
    await expectFocus(page.locator('h1'));
  });

  it('drains an instance, and counts the same consumers before and after', async () => {
    const web = { namespace: 'shop', service: 'web' };
    for (const id of ['w-1', 'w-2'])
      await client.registry.grant({ ...web, id, address: '127.0.0.1', port: 1 }, { ttlMs: 3_600_000 });
    for (const subscriber of ['a', 'b', false] as const)
      await cluster.client().registry.view('shop', 'web', { subscriber }).ready();
    const page = await open('/');
    await choose(page, 'w-1', 'web/w-1');
    await button(page, 'Drain').waitFor();
    await choose(page, 'drain', 'Drain');
    const dialog = page.getByRole('dialog');
    await sees(dialog, '3 consumers are notified');
    await page.keyboard.press('Enter');
    await sees(dialog, '2 of 3 consumers have acknowledged the drain. 1 is anonymous');
    await page.keyboard.press('Enter');
    await dialog.waitFor({ state: 'detached' });
    await page.locator('main .actions :focus').waitFor();
  });
});
