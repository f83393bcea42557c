import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { limits } from '../../src/base/limits.js';
import { type ConnectOptions, connect, type QuorateClient } from '../../src/client/index.js';
import { TestCluster } from '../support/cluster.js';
import {
  describeInBrowser,
  editorText,
  expectAccessible,
  follow,
  logIn,
  press,
  review,
  sees,
  setEditorText,
} from './in-browser.js';

const editorOf = (page: Page) => page.getByLabel(/^Content of/);
const errorLineOf = (page: Page) => page.locator('.cm-lineNumbers .wrong');
const hasFocus = (page: Page) => page.locator('.cm-content:focus').count();

describeInBrowser('editing and releasing as a user with limited permissions', (visit) => {
  let cluster: TestCluster;
  let root: QuorateClient;
  const asRoot = (options?: Pick<ConnectOptions, 'consumer'>) =>
    connect({ endpoints: cluster.endpoints, user: 'root', password: 'password of root', ...options });
  beforeAll(async () => {
    cluster = await TestCluster.start({ members: 1 });
    const { auth } = cluster.client();
    await auth.addRole('web', ['config read prod', 'config write prod/web/*', 'service read prod/web']);
    await auth.addUser('ann', { password: 'password of ann', roles: ['web'] });
    await auth.enable('root', 'password of root');
    root = asRoot();
  });
  afterAll(async () => {
    await root?.close();
    await cluster?.stop();
  });
  const open = async (url: string) => {
    const page = await (await visit(cluster.endpoints)).open(url);
    await logIn(page, 'ann');
    return page;
  };
  const stored = async (name: string) => (await root.config.get(name))?.text();
  const publish = async (page: Page, version = 2) => {
    await press(page, 'Review changes');
    await press(page, `Publish version ${version}`);
    await sees(page, `Version ${version}, published`);
  };

  it('loads the editor on first use, and highlights and checks each format', async () => {
    const formats = [
      ['a.json', '{\n  "port": 1\n}', '{\n  "port": one\n}', 'Invalid JSON, line 2'],
      ['a.yaml', 'a: 1\nport: 1', 'a: 1\na: 2', 'Invalid YAML, line 2'],
      ['a.toml', 'a = 1\nport = 1', 'a = 1\nport =', 'Invalid TOML, line 2'],
      ['a.env', 'a=1\nport=1', 'a=1\nport', 'Invalid env, line 2'],
      ['a.xml', '<a>\n<port/>\n</a>', '<a>\n<port></a>', 'Invalid XML, line 2'],
      ['a.properties', 'a=1\nport=1'],
      ['a.html', '<p>\n<port/></p>'],
      ['untyped', '{"port": 1}'],
    ] as const;
    for (const [key, text] of formats) await root.config.put(`prod/web/${key}`, text);
    const page = await open('/');
    await page.getByLabel('User menu for ann').waitFor();
    const loaded = await page.evaluate<string[]>(
      `performance.getEntriesByType('resource').map(({ name }) => new URL(name).pathname).filter((path) =>
        /^.assets.(?!stream-worker).*js$/.test(path) && !document.querySelector('[src="' + path + '"], [href="' + path + '"]'))`,
    );
    expect(loaded, 'scripts that the budget of the first view does not count').toEqual([]);

    await follow(page, 'Configuration');
    await follow(page, 'prod/web/untyped');
    for (const [key, text, invalid, message] of formats) {
      await page.getByRole('link', { name: new RegExp(`^${key}`) }).click();
      const editor = page.getByLabel(`Content of web/${key}`);
      expect(await editorText(editor)).toBe(text);
      const colorOf = (selector: string) =>
        editor
          .locator(selector, { hasText: 'port' })
          .first()
          .evaluate((element) => element.ownerDocument.defaultView.getComputedStyle(element).color);
      expect(await colorOf('span'), key).not.toBe(await colorOf('.cm-line'));
      if (!invalid) continue;
      await setEditorText(editor, invalid);
      await sees(page, message);
      expect(await errorLineOf(page).textContent()).toBe('2');
      await press(page, 'Undo changes');
      await expect.poll(() => editorText(editor)).toBe(text);
    }
  });

  it('only warns about JSON whose stored version does not parse either, unless the namespace checks syntax', async () => {
    const name = 'prod/web/appsettings.json';
    const withPort = (port: string) => `{\n  // The port.\n  "port": ${port}\n}`;
    await root.config.put(name, withPort('1'));
    const page = await open(`/config/${name}`);
    await setEditorText(editorOf(page), withPort('two'));
    await sees(page, 'Invalid JSON, line 3');
    await setEditorText(editorOf(page), withPort('2'));
    await sees(page, 'Invalid JSON, line 2: comments are not allowed');
    const button = page.getByRole('button', { name: 'Review changes' });
    onTestFinished(async () => void (await root.config.putNamespace('prod', { checkForm: false })));
    for (const checkForm of [true, false]) {
      await root.config.putNamespace('prod', { checkForm });
      await expect.poll(() => button.isDisabled()).toBe(checkForm);
    }
    await publish(page);
    expect(await stored(name)).toBe(withPort('2'));
  });

  it('warns about a YAML tag without a value', async () => {
    await root.config.put('prod/web/db.yaml', 'user: a');
    const page = await open('/config/prod/web/db.yaml');
    await setEditorText(editorOf(page), 'user: a\npassword: !a8Kq2');
    await sees(page, 'Line 2 has a tag without a value');
    await publish(page);
  });

  it('works by keyboard alone: search, indentation, a schema error and publishing', async () => {
    const name = 'prod/web/pool.yaml';
    await root.config.put(name, 'name: web\npool:\n    size: 10');
    await root.config.schemas.put(name, { properties: { pool: { properties: { size: { maximum: 50 } } } } });
    const page = await open(`/config/${name}`);
    const { keyboard } = page;
    await editorOf(page).press('Control+f');
    await keyboard.type('10');
    await page.getByRole('textbox', { name: 'Replace' }).fill('99');
    await expectAccessible(page);
    await page.getByRole('button', { name: 'Replace all' }).press('Enter');
    await keyboard.press('Escape');
    await sees(page, `Line 3: ${name} at /pool/size: 99 is greater than 50`);
    expect(await errorLineOf(page).textContent()).toBe('3');
    await expectAccessible(page);

    await keyboard.press('F8');
    await keyboard.press('Shift+End');
    // The characters of the console's single-key shortcuts are text here.
    await keyboard.type('size: 20\nurl: /gs?');
    await keyboard.press('Tab');
    expect(await hasFocus(page)).toBe(0);
    await keyboard.press('Shift+Tab');
    await keyboard.press('Control+[');
    expect(await editorText(editorOf(page))).toBe('name: web\npool:\n    size: 20\nurl: /gs?');
    await keyboard.press('Control+m');
    await keyboard.press('Tab');
    expect(await hasFocus(page)).toBe(1);
    await keyboard.press('Escape');
    expect(await hasFocus(page)).toBe(0);

    await editorOf(page).press('Control+Enter');
    await sees(page, '2 lines changed');
    await keyboard.press('Control+Enter');
    await sees(page, 'Version 2, published');
    expect(await stored(name)).toBe('name: web\npool:\n    size: 20\n    url: /gs?');
  });

  it('keeps every untouched byte of a document at the size limit, and of a schema', async () => {
    const name = 'prod/web/large.properties';
    const end = 'last = \u2028\u200b\t😀 ';
    const lines = `\ufeff${'crlf = größe\r\nlf = 1\ncr = 2\r'.repeat(34_000)}`;
    const start = lines + 'x'.repeat(limits.configValueBytes - Buffer.byteLength(lines + end) - 1);
    await root.config.put(name, start + end);
    const page = await open(`/config/${name}?line=50002`);
    await sees(page.locator('.cm-lineNumbers'), '50002');
    expect(await page.locator('.cm-line').count()).toBeLessThan(500);
    await editorOf(page).press('Control+End');
    await page.keyboard.type('!?');
    await sees(page, 'the limit for a document is 1 MiB');
    await page.keyboard.press('Backspace');
    await publish(page);
    expect(Buffer.from((await root.config.get(name))?.value ?? []).equals(Buffer.from(`${start}${end}!`))).toBe(true);

    const schema = (type: string) => `\ufeff{"properties": {\r\n"a": {"type": "${type}"}\n}}`;
    await root.config.schemas.put('prod/web/new.json', schema('string'));
    await page.goto('/config/prod?view=schemas&pattern=web/new.json');
    const save = async (type: string) => {
      await review(page, schema(type).slice(1).replace('\r', ''));
      await press(page, 'Save schema');
    };
    await save('int');
    await sees(page, 'SCHEMA_INVALID');
    await press(page, 'Cancel');
    await sees(page, 'Line 2: at /properties/a');
    await save('integer');
    await sees(page, 'Applies to');
    expect((await root.config.schemas.get('prod/web/new.json'))?.text).toBe(schema('integer'));
  });

  it('keeps a read-only document as it is, and edits in a plain field if the editor cannot be loaded', async () => {
    await root.config.put('prod/motto', 'first');
    await root.config.put('prod/web/plain.json', '1');
    const page = await open('/config/prod/motto');
    await editorOf(page).press('x');
    expect(await editorText(editorOf(page))).toBe('first');
    await expectAccessible(page);

    await page.route(/assets\/(code-editor|check-json)-/, (route) => route.abort());
    await page.goto('/config/prod/web/plain.json');
    await sees(page, 'The code editor could not be loaded');
    await editorOf(page).fill('2');
    await expectAccessible(page);
    await follow(page, 'motto');
    await follow(page, 'plain.json');
    expect(await page.getByLabel('Content of web/plain.json').inputValue()).toBe('2');
    await publish(page);
    expect(await stored('prod/web/plain.json')).toBe('2');
  });

  /** Connects a consumer of the documents below a prefix, and returns a function that reads their texts. */
  async function consume(prefix: string, consumer: ConnectOptions['consumer']) {
    const client = asRoot({ consumer });
    onTestFinished(() => client.close());
    await client.config.view({ namespace: 'prod', prefix }).ready();
    const read = async (key: string) => (await client.config.get(`prod/${prefix}${key}`))?.text();
    return { read };
  }

  it('releases several documents together to the consumers that are ticked in the live list', async () => {
    for (const key of ['one', 'two', 'three']) await root.config.put(`prod/web/set/${key}`, 'old');
    const web = await consume('web/set/', { service: 'prod/web', instance: '1' });
    const api = await consume('web/set/', { service: 'prod/api', instance: '1' });
    const page = await open('/config/prod/web/set/one');
    for (const key of ['one', 'three', 'two']) {
      await follow(page, new RegExp(`^${key}`));
      await setEditorText(page.getByLabel(`Content of web/set/${key}`), 'new');
    }
    await root.config.put('prod/web/set/three', 'newer');
    await press(page, 'Review changes');
    await follow(page, 'Review them together');
    await sees(page, 'Someone changed this document');
    expect(await page.getByRole('button', { name: 'Publish 3 documents' }).isDisabled()).toBe(true);
    await page.getByRole('checkbox', { name: 'web/set/three' }).uncheck();
    await page.getByLabel('as a canary release').check();
    await page.getByLabel('Specific consumers').check();
    expect(await page.getByRole('button', { name: 'Start release' }).isDisabled()).toBe(true);
    await page.getByRole('checkbox', { name: 'prod/web/1' }).press('Space');
    // This consumer has only a name, and connects while the list is open.
    const job = await consume('web/set/two', { name: 'job' });
    await page.getByRole('checkbox', { name: 'job' }).check();
    await sees(page, 'Adds job and prod/web/1.');
    await expectAccessible(page);
    await press(page, 'Start release');
    await sees(page, 'Roll out to job and prod/web/1');
    await sees(page, '2 changes');
    const texts = [web.read('one'), web.read('two'), job.read(''), api.read('one'), web.read('three')];
    expect(await Promise.all(texts)).toEqual(['new', 'new', 'new', 'old', 'newer']);

    await page.getByRole('main').getByRole('link', { name: 'Releases' }).first().click();
    await follow(page, 'New release');
    await follow(page, 'Resolve');
    await sees(page, 'published version 2 while you were editing');
  });

  it('releases to ticked labels, and hides the labels of services that the user cannot read', async () => {
    const name = 'prod/web/rate';
    await root.config.put(name, 'old');
    const start = (service: string, instance: string, zone: string, labels: Record<string, string>) =>
      consume('web/rate', { service, instance, zone, labels });
    const consumers = await Promise.all([
      start('prod/web', 'w1', 'eu', { tier: 'beta', tags: 'a,b' }),
      start('prod/web', 'w2', 'us', { tier: 'beta' }),
      start('prod/web', 'w3', 'asia', { tier: 'beta' }),
      start('prod/web', 'w4', 'eu', { tier: 'gold' }),
      start('prod/bank', 'b1', 'eu', { vault: 'hidden' }),
    ]);
    const page = await open(`/config/${name}`);
    await review(page, 'new');
    await page.getByLabel('as a canary release').check();
    await page.getByLabel('By service or label').check();
    await page.getByLabel('Steps', { exact: true }).fill('100%');
    for (const value of ['eu 3 consumers', 'us 1 consumer', 'beta']) await page.getByLabel(value).check();
    await sees(page, 'The labels of 1 consumer are hidden');
    expect(await page.content()).not.toContain('vault');
    expect(await page.getByLabel('a,b').isDisabled()).toBe(true);
    await sees(page, 'Adds prod/web/w1 and prod/web/w2.');
    await expectAccessible(page);
    await page.getByLabel('Filter by name or label').fill('gold');
    await page.keyboard.press('Enter');
    await page.getByLabel('asia').waitFor({ state: 'detached' });
    await press(page, 'Start release');
    await sees(page, 'where zone in (eu, us) and tier=beta');
    expect(await Promise.all(consumers.map(({ read }) => read('')))).toEqual(['new', 'new', 'old', 'old', 'old']);
  });

  it('publishes several documents in one revision, or none of them', async () => {
    await root.config.put('prod/web/pair/a.json', '1');
    await root.config.put('prod/web/pair/b.json', '1');
    await root.config.schemas.put('prod/web/pair/b.json', { maximum: 5 });
    const page = await open('/config/prod/web/pair/a.json');
    const edit = async (key: string, text: string) => {
      await follow(page, new RegExp(`^${key}`));
      await setEditorText(page.getByLabel(`Content of web/pair/${key}`), text);
      await press(page, 'Review changes');
      await follow(page, 'Review them together');
      await press(page, 'Publish 2 documents');
    };
    await setEditorText(editorOf(page), '2');
    await edit('b.json', '9');
    await sees(page, '9 is greater than 5');
    expect(await stored('prod/web/pair/a.json')).toBe('1');
    await edit('b.json', '2');
    await sees(page, 'Recently changed');
    const [a, b] = await Promise.all(['a', 'b'].map((key) => root.config.get(`prod/web/pair/${key}.json`)));
    expect([a?.text(), b?.text(), a?.revision, a?.author]).toEqual(['2', '2', b?.revision, 'ann']);
    expect(await page.getByText('You have unpublished changes').count()).toBe(0);
  });
});
