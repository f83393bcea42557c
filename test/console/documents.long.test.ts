import { readFile } from 'node:fs/promises';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { limits } from '../../src/base/limits.js';
import type { QuorateClient } from '../../src/client/index.js';
import { save } from '../cli/workplace.js';
import { TestCluster } from '../support/cluster.js';
import { quorate } from '../support/command.js';
import { savedAs } from '../support/saved-as.js';
import { describeInBrowser, editorText, expectAccessible, press, review, sees, setEditorText } from './in-browser.js';

const limitsText = (orders: number, burst: number) => `{\n  "orders": ${orders},\n  "burst": ${burst}\n}\n`;
const editorOf = (page: Page) => page.getByLabel(/^Content of/);

async function publish(page: Page, version: number): Promise<void> {
  await press(page, `Publish version ${version}`);
  await sees(page, `Version ${version}, published`);
}

async function rollBack(page: Page, version: number): Promise<void> {
  await press(page.getByRole('dialog'), 'Roll back');
  await sees(page, `Version ${version} rolled back`);
}

describeInBrowser('a document in the console', (visit) => {
  let cluster: TestCluster;
  let config: QuorateClient['config'];
  beforeAll(async () => {
    cluster = await TestCluster.start({ members: 1 });
    config = cluster.client().config;
  });
  afterAll(() => cluster?.stop());
  const open = async (url: string) => (await visit(cluster.endpoints)).open(url);
  const stored = async (name: string) => Buffer.from((await config.get(name))?.value ?? []);

  it('has a warning if Git manages it', async () => {
    save(`${cluster.directory}/shop/quorate.yaml`, 'name: shop');
    save(`${cluster.directory}/shop/documents/git/banner`, 'hello');
    expect((await quorate(cluster, 'apply', 'shop', '--yes')).code).toBe(0);
    const page = await open('/config/git/banner');
    await sees(page, 'Managed in Git');
    await expectAccessible(page);
    await press(page, 'Delete');
    await page.getByRole('dialog').getByText('Managed in Git').waitFor();
  });

  it('is created, checked, reviewed, published, rolled back, deleted and restored', async () => {
    const name = 'prod/shop/limits.json';
    await config.view({ namespace: 'prod', key: 'shop/limits.json' }).ready();
    const page = await open('/config');
    await press(page, 'New document');
    await page.getByRole('textbox', { name: 'Name' }).fill('limits.json');
    await page.keyboard.press('Enter');
    await sees(page, 'Enter the name as namespace/key');
    await page.getByRole('textbox', { name: 'Name' }).fill(name);
    await page.keyboard.press('Enter');

    await setEditorText(editorOf(page), '{\n  "orders": ten\n}');
    await sees(page, 'Invalid JSON, line 2');
    expect(await page.getByRole('button', { name: 'Review changes' }).isDisabled()).toBe(true);
    await setEditorText(editorOf(page), limitsText(10, 1));
    await page.keyboard.press('Control+Enter');
    await publish(page, 1);

    await page.goBack();
    await setEditorText(editorOf(page), limitsText(20, 1));
    expect(await page.locator('.cm-lineNumbers .changed').allTextContents()).toEqual(['2']);
    await press(page, 'Review changes');
    await sees(page, '1 consumer receives it immediately');
    expect(await page.locator('mark').allTextContents()).toEqual(['10', '20']);
    await page.getByLabel('Comment').fill('more room');
    await expectAccessible(page);
    await publish(page, 2);
    expect(await config.get(name)).toMatchObject({ comment: 'more room', contentType: 'application/json' });
    expect(String(await stored(name))).toBe(limitsText(20, 1));

    await press(page, 'Roll back to version 1');
    await rollBack(page, 3);
    expect(String(await stored(name))).toBe(limitsText(10, 1));

    await page.goBack();
    await press(page, 'Delete');
    await press(page, 'Delete document');
    await press(page, 'Roll back to version 3');
    expect(await config.get(name)).toBeUndefined();
    await rollBack(page, 5);
    expect(String(await stored(name))).toBe(limitsText(10, 1));
  });

  it("never overwrites an edit or another user's version", async () => {
    const name = 'prod/shared.json';
    const byBen = (text: string) => config.put(name, text, { author: 'ben' });
    await byBen(limitsText(10, 1));
    const page = await open(`/config/${name}`);
    await setEditorText(editorOf(page), limitsText(20, 1));
    await byBen(limitsText(10, 2));
    await sees(page, 'ben published version 2 while you were editing');
    expect(await editorText(editorOf(page))).toBe(limitsText(20, 1));
    await press(page, 'Review changes');
    await sees(page, 'the changes can be merged');
    await expectAccessible(page);
    await press(page, 'Merge my changes into version 2');

    // With live updates paused, the page learns of the new version only from the member's rejection.
    await press(page, /^Live/);
    await byBen(limitsText(30, 2));
    await press(page, 'Publish version 3');
    await sees(page, 'If you keep your changes, their change at line 2 is dropped');
    await sees(page, 'VERSION_MISMATCH');
    await press(page, 'Keep my changes');
    await publish(page, 4);
    expect(String(await stored(name))).toBe(limitsText(20, 2));

    // The write has resumed the live updates.
    await press(page, /^Live/);
    await press(page, 'Roll back to version 3');
    await sees(page, 'restore version 3');
    await byBen(limitsText(40, 2));
    await press(page, 'Roll back');
    await sees(page, 'The document has changed in the meantime');
    expect(String(await stored(name))).toBe(limitsText(40, 2));
  });

  it('never moves a setting in a merge, and loses neither text of a conflict', async () => {
    const name = 'shop/app.yaml';
    const [db, timeout, cache] = ['db:\n  host: db1\n', '  timeout: 5\n', 'cache:\n  size: 100\n'];
    await config.put(name, db);
    const page = await open(`/config/${name}`);
    await review(page, db + timeout);
    await config.put(name, db + cache, { author: 'ben' });
    await sees(page, 'You and ben changed the same or adjacent lines');
    await expectAccessible(page);
    await press(page, 'Resolve in the editor');
    await sees(page, 'Line 3: resolve this conflict');
    expect(await editorText(editorOf(page))).toBe(
      `${db}<<<<<<< your changes\n${timeout}======= their changes\n${cache}>>>>>>> end of conflict\n`,
    );
    expect(await page.getByRole('button', { name: 'Review changes' }).isDisabled()).toBe(true);
    await review(page, db + timeout + cache);
    await publish(page, 3);
    expect(String(await stored(name))).toBe(db + timeout + cache);
  });

  it('has a conflict if two users add the same key', async () => {
    const name = 'prod/twice.json';
    await config.put(name, limitsText(10, 1));
    const page = await open(`/config/${name}`);
    await review(page, limitsText(10, 1).replace('{\n', '{\n  "max": 1,\n'));
    await config.put(name, limitsText(10, 1).replace('  "burst', '  "max": 2,\n  "burst'), { author: 'ben' });
    await sees(page, 'You and ben both added max');
    await press(page, 'Keep my changes');
    await publish(page, 3);
    expect(String(await stored(name)).match(/"max": \d/g)).toEqual(['"max": 1']);
  });

  it('restores the changes that were discarded in a conflict', async () => {
    await config.put('prod/regret', 'old');
    const page = await open('/config/prod/regret');
    await review(page, 'mine');
    await config.put('prod/regret', 'theirs');
    await press(page, 'Discard my changes');
    expect(await editorText(editorOf(page))).toBe('theirs');
    await press(page, 'Redo changes');
    await sees(page, 'published version 2 while you were editing');
    expect(await editorText(editorOf(page))).toBe('mine');
  });

  it('is published once if the response is lost and the request is retried', async () => {
    await config.put('prod/lost', 'old');
    const page = await open('/config/prod/lost');
    await setEditorText(editorOf(page), 'mine');
    await press(page, 'Review changes');
    await press(page, /^Live/);
    const sent: unknown[] = [];
    await page.route('**/api/v1/documents/prod', async (route) => {
      if (sent.push(route.request().postData()) > 1) return route.continue();
      await route.fetch();
      await config.put('prod/lost', 'later');
      await route.abort();
    });
    await press(page, 'Publish version 2');
    await sees(page, 'It is unknown whether version 2 was published');
    expect(await page.getByLabel('Comment').isDisabled()).toBe(true);
    await press(page, 'Retry');
    await page.waitForURL(/view=history/);
    expect(sent).toEqual([sent[0], sent[0]]);
    expect((await config.history('prod/lost')).map((each) => each.text())).toEqual(['later', 'mine', 'old']);
  });

  it('keeps its bytes: a BOM and CRLF in a long text, and the largest binary value', async () => {
    // A browser would normalize this name if it appeared unescaped in a path.
    const name = 'prod/odd/../bytes/';
    const text = `${'größe '.repeat(15)}\r\n`.repeat(2_000);
    await config.put(name, savedAs('UTF-8 with a mark', text));
    const page = await open('/config?q=odd');
    await page.getByRole('link', { name }).click();
    await editorOf(page).press('Control+End');
    await page.keyboard.type('!\n');
    await sees(page.locator('.cm-lineNumbers .changed'), '2001');
    await press(page, 'Review changes');
    await publish(page, 2);
    expect((await stored(name)).equals(savedAs('UTF-8 with a mark', `${text}!\r\n`))).toBe(true);

    await page.goBack();
    const load = (buffer: Buffer) =>
      page.setInputFiles('[type=file]', { name: 'a.bin', mimeType: 'image/png', buffer });
    await load(Buffer.alloc(limits.configValueBytes + 1));
    await sees(page, 'the limit for a document is 1 MiB');
    const binary = Buffer.alloc(limits.configValueBytes, '00ff0d0a80', 'hex');
    await load(binary);
    await press(page, 'Review changes');
    await publish(page, 3);
    expect((await stored(name)).equals(binary)).toBe(true);
    await page.goBack();
    const [download] = await Promise.all([page.waitForEvent('download'), press(page, 'Download')]);
    expect((await readFile(await download.path())).equals(binary)).toBe(true);
  });
});
