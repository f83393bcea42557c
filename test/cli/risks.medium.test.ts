/** Changes that may be mistakes: a terminal is asked, and a script gets a warning. See also questions.medium.test.ts. */
import { rmSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { KNOWN_LEVEL } from '../../src/base/levels.js';
import { mistypedName } from '../../src/base/text/nearest-name.js';
import { connect } from '../../src/client/index.js';
import { save, workplace } from './workplace.js';

const { quorate, address, api } = workplace();

async function setUp() {
  api().replica.level = KNOWN_LEVEL;
  api().replica.advance(1);
  const client = connect({ endpoints: address() });
  onTestFinished(() => client.close());
  await client.config.put('prod/used', 'on');
  await client.config.view({ namespace: 'prod', key: 'used' }).ready();
  return client;
}

const answering = (...typed: string[]) => ({ interactive: true, typed, questions: [] });

describe.each([
  ['config put prdo/a 1', 'there is no namespace prdo yet; did you mean prod?'],
  ['config release prod/usd 1 --manual', 'there is no document prod/usd yet; did you mean prod/used?'],
  ['service register Prod/web 127.0.0.1:1 --detach', 'did you mean prod?'],
  ['config rollback prod/used --to 1h', 'prod/used is in use by 1 consumer'],
])('%s', (line, warning) => {
  const errors = expect.stringContaining(warning);

  it('changes nothing in a terminal until it is confirmed', async () => {
    await setUp();
    const { revision } = api().replica.machine;
    expect(await quorate(line, answering(''))).toMatchObject({ code: 1, errors });
    expect(api().replica.machine.revision).toBe(revision);
    expect(await quorate(line, answering('y'))).toMatchObject({ code: 0 });
    expect(api().replica.machine.revision).toBeGreaterThan(revision);
  });

  it.each([
    ['in a script', '', false],
    ['with --yes', ' --yes', true],
  ])('only warns %s', async (_, flags, interactive) => {
    await setUp();
    const terminal = { ...answering('n'), interactive };
    expect(await quorate(line + flags, terminal)).toMatchObject({ code: 0, errors });
    expect(terminal.questions).toEqual([]);
  });
});

it('ordinary changes are not questioned', async () => {
  await setUp();
  const terminal = answering();
  for (const line of ['put prod/a.json {}', 'put prod2/a 1', 'put staging/a 1', 'delete prod/a.json'])
    expect(await quorate(`config ${line}`, terminal)).toMatchObject({ errors: expect.not.stringContaining('warning') });
  for (const key of ['used', 'used2', 'other'])
    expect(await quorate(`config release prod/${key} 1 --manual`, terminal)).toMatchObject({ code: 0 });
  expect(terminal.questions).toEqual([]);
});

it('edit asks about YAML that does not parse', async () => {
  const { config } = await setUp();
  save('broken', 'a: [');
  const terminal = { ...answering('n'), environment: { EDITOR: 'cp broken' } };
  const { code, errors } = await quorate('config edit prod/a.yaml', terminal);
  rmSync(path.dirname(/saved in (.+)/.exec(errors)?.[1] ?? 'none/draft'), { recursive: true });
  expect([code, await config.get('prod/a.yaml')]).toEqual([1, undefined]);
});

it('edit rejects text that is not UTF-8, with advice that needs no option', async () => {
  await setUp();
  save('latin', Buffer.from('a=caf\xe9', 'latin1'));
  const { code, errors } = await quorate('config edit prod/a.properties', { environment: { EDITOR: 'cp latin' } });
  rmSync(path.dirname(/saved in (.+)/.exec(errors)?.[1] ?? 'none/draft'), { recursive: true });
  expect([code, errors]).toEqual([4, expect.stringContaining('save it as UTF-8')]);
});

describe('edit of JSON with comments', () => {
  const withPort = (port: string) => `{\n  // The port.\n  "port": ${port},\n  "url": "http://a",\n}`;
  async function edit(stored: string, edited: string, { typed = [] as string[], checkForm = false } = {}) {
    const { config } = await setUp();
    await config.put('prod/a.json', stored, { contentType: 'application/json' });
    await config.putNamespace('prod', { checkForm });
    save('edited', edited);
    const terminal = { ...answering(...typed), environment: { EDITOR: 'cp edited' } };
    const { code, errors } = await quorate('config edit prod/a.json --comment x', terminal);
    if (code !== 0) rmSync(path.dirname(/saved in (.+)/.exec(errors)?.[1] ?? 'none/draft'), { recursive: true });
    return { code, errors, questions: terminal.questions.join(), text: (await config.get('prod/a.json'))?.text() };
  }

  it('only warns if the stored version does not parse either', async () => {
    expect(await edit(withPort('1'), withPort('2'))).toEqual({
      code: 0,
      errors: expect.stringContaining('warning: this is not valid JSON at line 2'),
      questions: '',
      text: withPort('2'),
    });
  });

  it('reports a mistake after the first comment, and asks in a terminal', async () => {
    expect(await edit(withPort('1'), withPort('two'), { typed: ['n'] })).toMatchObject({
      errors: expect.stringContaining('warning: this is not valid JSON at line 3'),
      questions: expect.stringContaining('Publish it anyway?'),
      text: withPort('1'),
    });
  });

  it.each([
    ['the stored version parses', '{}', false],
    ['the namespace checks syntax', withPort('1'), true],
  ])('is rejected if %s', async (_, stored, checkForm) => {
    expect(await edit(stored, withPort('2'), { typed: ['n'], checkForm })).toMatchObject({
      code: 1,
      questions: expect.stringContaining('Edit again?'),
      text: stored,
    });
  });
});

it('push and copy warn before their own question', async () => {
  const { config } = await setUp();
  save('files/other', 'x');
  expect((await quorate('config push files prdo --dry-run')).errors).toContain('did you mean prod?');
  expect((await quorate('config push files prod --force --delete --dry-run')).errors).toContain('prod/used is in use');
  await config.put('staging/other', 'x');
  expect((await quorate('config copy staging prod --delete --dry-run')).errors).toContain('prod/used is in use');
  expect((await quorate('config copy staging prdo --dry-run')).errors).toContain('Did you mean prod?');
});

it('config search says that it skips raw keys, if there are any', async () => {
  await setUp();
  expect((await quorate('config search db7')).errors).toBe('');
  await quorate('kv put apps/db db7');
  expect(await quorate('config search db7')).toMatchObject({
    code: 0,
    errors: expect.stringContaining('not raw keys'),
  });
});

it.each([
  ['prdo', 'prod'],
  ['prd', 'prod'],
  ['PROD', 'prod'],
  ['prod_eu', 'prod-eu'],
  ['prdo-eu', 'prod-eu'],
  ['paymnets', 'payments'],
  ['prod2', undefined],
  ['prod-us', undefined],
  ['team-b', undefined],
  ['temp', undefined],
  ['dex', undefined],
])('the new namespace %s is a typo of %s', (name, meant) => {
  expect(mistypedName(name, ['prod', 'prod-eu', 'payments', 'team-a', 'test', 'dev'])).toBe(meant);
});

describe('a rollback to a version whose layer has changed since', () => {
  async function withChangedLayer() {
    const { config } = await setUp();
    await quorate('config put prod/base.json {"a":1}');
    await config.put('prod/app.json', '{"b":1}', { contentType: 'application/json', layers: ['prod/base.json'] });
    await quorate('config put prod/base.json {"a":2}');
    return async () => JSON.parse((await config.get('prod/app.json'))?.text() ?? '');
  }

  it('fails if it would restore nothing, and names the layer', async () => {
    const read = await withChangedLayer();
    expect(await quorate('config rollback prod/app.json --to 1')).toMatchObject({
      code: 4,
      errors: expect.stringContaining('its layer prod/base.json is not rolled back'),
    });
    expect(await quorate('config rollback prod/base.json')).toMatchObject({ code: 0 });
    expect(await read()).toEqual({ a: 1, b: 1 });
    expect(await quorate('config rollback prod/app.json --to 1')).toMatchObject({ code: 0 });
  });

  it("restores the document's own values, and says that the result differs", async () => {
    const read = await withChangedLayer();
    expect(await quorate('config put prod/app.json {"b":2} --part own')).toMatchObject({ code: 0 });
    expect(await quorate('config rollback prod/app.json --to 1')).toMatchObject({
      code: 0,
      errors: expect.stringContaining('the result can differ from version 1'),
    });
    expect(await read()).toEqual({ a: 2, b: 1 });
  });
});

it('a rollback that an open release is in the way of names its own flag', async () => {
  await setUp();
  await quorate('config put prod/used off');
  await quorate('config release prod/used maybe --manual');
  const line = 'config rollback prod/used --to 1 --override incident';
  expect(await quorate(line)).toMatchObject({ code: 4, errors: expect.stringContaining('--replace discards') });
  expect(await quorate(`${line} --replace`)).toMatchObject({ code: 0 });
});
