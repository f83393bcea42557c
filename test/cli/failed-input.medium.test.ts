/** What a failed command or an unset variable leaves behind must not be published. */
import { describe, expect, it } from 'vitest';
import { configMember } from '../server/config/config-member.js';
import { startMember } from '../server/secrets/fixture.js';
import { save } from './workplace.js';

const { quorate, api, client, users } = configMember();
const failure = (code: number, text: string) => ({ code, errors: expect.stringContaining(text) });
const ok = { code: 0 };
const utf16 = (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le');
const latin1 = (text: string) => Buffer.from(text, 'latin1');

function stored(key: string): Buffer | undefined {
  const found = api().replica.machine.config('prod', key);
  return found && Buffer.from(found.value);
}

async function expectRejected(line: string, code: number, text: string, input = '') {
  const { revision } = api().replica.machine;
  expect(await quorate(line, { input })).toMatchObject(failure(code, text));
  expect(api().replica.machine.revision).toBe(revision);
}

describe.each([
  ['put', (key: string) => `config put prod/${key} --file conf/${key}`],
  ['release', (key: string) => `config release prod/${key} --file conf/${key} --manual`],
  ['propose', (key: string) => `config propose prod/${key} --file conf/${key} --at +1h`],
  ['push', () => 'config push conf prod --force'],
])('config %s', (_, lineFor) => {
  it.each([
    ['truncated JSON', 'a.json', '{}', '{"a":', 'not valid JSON'],
    ['an error message as an env file', 'a.env', 'A=1', 'Error: no such file', 'not a valid env file'],
    ['an env file that ends inside quotes', 'a.env', 'A=1', 'A=1\nKEY="-----BEGIN\nabc=\n', 'closing quote at line 2'],
    ['a name without a value over an env file that has none', 'a.env', 'A=1', 'A=1\nHOME\n', 'expected NAME=value'],
    ['properties in Latin-1', 'a.properties', 'a=1', latin1('a=é'), 'not UTF-8'],
    ['an empty file over YAML', 'a.yaml', 'a: 1', '', 'is empty'],
    ['a newline over text', 'a', 'text', '\n', 'is empty'],
    ['truncated JSON over JSON with comments', 'a.json', '{} // none', '{"a": // one', 'not valid JSON'],
    ['truncated JSON over an empty document', 'a.json', '', '{"a":', 'not valid JSON'],
    ['an empty file over a template', 'a.json', '{"a": {{a}}}', '', 'is empty'],
    ['Latin-1 over a template', 'a.json', '{"a": {{a}}}', latin1('{"é": {{a}}}'), 'not UTF-8'],
  ])('rejects %s, unless it is --unchecked', async (_, key, before, content, problem) => {
    await client().config.put(`prod/${key}`, before);
    save(`conf/${key}`, content);
    await expectRejected(lineFor(key), 4, problem);
    await expectRejected(`${lineFor(key)} --yes`, 4, '--unchecked');
    expect(await quorate(`${lineFor(key)} --unchecked`)).toMatchObject(ok);
  });

  it.each([
    ['a template', 'a.json', '{"a": {{a}}}', '{"b": {{b}}}'],
    ['JSON with comments', 'a.json', '{} // none', '{"a": 1} // one'],
    ['properties in Latin-1', 'a.properties', latin1('a=é'), latin1('a=è')],
  ])('accepts %s if the stable version is the same kind, except with --strict', async (_, key, before, content) => {
    await client().config.put(`prod/${key}`, before);
    save(`conf/${key}`, content);
    await expectRejected(`${lineFor(key)} --strict`, 4, '--strict');
    expect(await quorate(lineFor(key))).toMatchObject(ok);
  });

  it.each([
    ['custom YAML tags', 'a.yaml', 'a: !Ref b'],
    ['a new empty document', 'a.yaml', ''],
    ['an env file with text after quotes, as shells allow', 'a.env', 'BIN="$HOME"/bin\nNAME=O\'Neil'],
    ['a new env file that passes a variable on, as Docker allows', 'a.env', 'HTTP_PROXY\r\nA=1\r\nHOME\r\n'],
    ['a new env file for a shell', 'a.env', 'set -a\n. ./base.env\nA=1\nexport A\nunset B\nset +a\n'],
    ['an encrypted env file', 'a/.env.gpg', Buffer.from([0x8c, 0x0d, 0x04, 0x09, 0xff])],
    ["Laravel's encrypted env file", 'a/.env.production.encrypted', 'eyJpdiI6+/'],
    ["Symfony's compiled env file", 'a/.env.local.php', '<?php return [];'],
    ['the template of an env file', 'a/.env.tmpl', '{{ range . }}'],
    ['Latin-1 without a declared format', 'a', latin1('é')],
  ])('accepts %s', async (_, key, content) => {
    save(`conf/${key}`, content);
    expect(await quorate(lineFor(key))).toMatchObject(ok);
  });
});

it.each(['ERROR\n', 'A=1\nDB_PASS', 'A=1\nUnauthorized\n', 'HOME\nA="1\n'])(
  'a new env file %j is not taken for a dialect',
  (input) => expectRejected('config put prod/a.env -', 4, 'not a valid env file', input),
);

it('a stable version in another format excuses nothing', async () => {
  await quorate("config put prod/a 'a: [' --content-type application/yaml --unchecked");
  await expectRejected('config put prod/a { --content-type application/json', 4, 'not valid JSON');
});

describe('a byte order mark', () => {
  it.each(['config put prod/a --file conf/a', 'config push conf prod'])(
    'is not assumed by "%s" in random bytes that start like one',
    async (line) => {
      const key = Buffer.from('feff4192337485662758112293445566', 'hex');
      save('conf/a', key);
      expect(await quorate(line)).toMatchObject(ok);
      expect(stored('a')).toEqual(key);
    },
  );

  it.each(['7', 'pässword', '名=值\r\n'])('is converted in text without a format: %j', async (text) => {
    expect(await quorate('config put prod/a -', { input: utf16(text) })).toMatchObject(ok);
    expect(stored('a')).toEqual(Buffer.from(text));
  });

  it.each([Buffer.from('\uFEFF{}\r\n'), utf16('{}\r\n')])('is converted, and nothing else is: %#', async (input) => {
    expect(await quorate('config put prod/a.json - --strict', { input })).toMatchObject(ok);
    expect(stored('a.json')).toEqual(Buffer.from('{}\r\n'));
  });

  it.each([
    ['with --unchecked', 'config put prod/a.json --file conf/a.json --unchecked'],
    ['in binary data', 'config put prod/a.json --file conf/a.json --content-type application/octet-stream'],
    ['with push --verbatim', 'config push conf prod --verbatim'],
  ])('stays %s, and then in later versions', async (_, line) => {
    save('conf/a.json', utf16('{}'));
    expect(await quorate(line)).toMatchObject(ok);
    expect(stored('a.json')).toEqual(utf16('{}'));
    expect(await quorate('config put prod/a.json -', { input: utf16('[]') })).toMatchObject(ok);
    expect(stored('a.json')).toEqual(utf16('[]'));
  });
});

describe('empty input', () => {
  it.each(['config put prod/a', 'kv put a'])('replaces a value in "%s" only on request', async (put) => {
    expect([await quorate(`${put} -`), await quorate(`${put} -`)]).toMatchObject([ok, ok]);
    await quorate(`${put} 1`);
    save('empty', '');
    for (const source of ['-', '--file empty']) await expectRejected(`${put} ${source}`, 4, '--unchecked');
    expect(await quorate(`${put} ''`)).toMatchObject(ok);
    await quorate(`${put} 1`);
    expect(await quorate(`${put} - --unchecked`)).toMatchObject(ok);
  });

  it('never makes a secret', async () => {
    const { command } = await startMember();
    for (const input of ['', '\n'])
      expect(await command('config put prod/password --secret -', input)).toMatchObject(failure(4, 'is empty'));
    await command('config put prod/password --secret -', 'hunter2');
    expect(await command('config put prod/password -', '')).toMatchObject(failure(4, 'is empty'));
    expect((await command('config get prod/password')).output).toContain('hunter2');
    expect(await command('config put prod/password - --unchecked', '')).toMatchObject(ok);
  });

  it.each(['json', 'yaml'])('removes the own values of a layered %s document', async (type) => {
    for (const name of ['base', 'a']) await quorate(`config put prod/${name}.${type} '{"a":"${name}"}'`);
    await expectRejected(`config put prod/a.${type} - --part own`, 4, 'is empty');
    await quorate(`config layers prod/a.${type} prod/base.${type}`);
    await expectRejected(`config put prod/a.${type} - --part whole`, 4, 'is empty');
    expect(await quorate(`config put prod/a.${type} - --part own`)).toMatchObject(ok);
    expect(String(stored(`a.${type}`))).toContain('base');
  });
});

describe('apply', () => {
  async function apply(key: string, content: string) {
    save('site/quorate.yaml', 'name: site');
    save(`site/documents/prod/${key}`, content);
    return quorate('apply site --yes');
  }

  it('publishes an empty value', async () => {
    expect([await apply('a', 'text'), await apply('a', '')]).toMatchObject([ok, ok]);
    expect(stored('a')).toHaveLength(0);
  });

  it('rejects an env file that does not parse, unless the stable version does not either', async () => {
    expect((await apply('a.env', 'HOME')).errors).toContain('not a valid env file');
    expect(stored('a.env')).toBeUndefined();
    await client().config.put('prod/a.env', 'HOME');
    expect([await apply('a.env', 'HOME'), await apply('a.env', 'HOME\nUSER')]).toMatchObject([ok, ok]);
  });

  it("publishes a new env file in Docker's dialect", async () => {
    expect(await apply('a.env', 'A=1\nHOME\n')).toMatchObject(ok);
  });
});

describe('an unset variable', () => {
  async function setUp() {
    for (const name of ['qa/apps/web/a', 'prod/apps/web/a', 'prod/apps/shop/a']) await client().config.put(name, '1');
    save('conf/a', '1');
  }

  it.each([
    'config copy qa/ prod/ --delete',
    'config copy qa/apps/ prod --delete',
    'config copy qa prod apps/ --delete',
    'config push conf prod/ --delete --force',
    'config push conf prod/apps/ --delete --force',
    'config purge prod/ --yes',
    'config rollback prod/ --to 30m --yes',
  ])('is a usage error in "%s", which works without the slash', async (line) => {
    await setUp();
    await expectRejected(line, 2, 'ends in a slash');
    expect(await quorate(line.replaceAll('/ ', ' '))).toMatchObject(ok);
  });

  it('gets advice for each slash', () => expectRejected('config copy qa/ prod/ --delete', 2, 'write qa and prod'));

  it.each([
    'config copy qa/ prod/',
    'config push conf prod/',
    'config copy qa/ prod/ apps/web --delete',
    'config rollback prod/apps/web/ --to 30m --yes',
    'config rollback prod/ --to 30m --yes --dry-run',
  ])('is not assumed in "%s"', async (line) => {
    await setUp();
    expect(await quorate(line)).toMatchObject(ok);
    expect(stored('apps/shop/a')).toBeDefined();
  });

  it.each([
    "config release prod/a 1 --service ''",
    'config release prod/a 1 --service ,',
    "config release prod/a 1 --by ''",
    "config propose prod/a 1 --service ''",
    "config policy put prod --service ''",
  ])('does not lift the restriction of "%s"', (line) => expectRejected(line, 2, 'Expected'));
});

describe('import', () => {
  const lines = (...all: object[]) => all.map((line) => `${JSON.stringify(line)}\n`).join('');
  const valueOfKey = async (key: string) => (await quorate(`kv get ${key}`)).output;

  it.each([
    ['a raw key', 'kv put a 2', '"a"'],
    ['a document', 'config put prod/a 2', 'prod/a'],
  ])('overwrites %s that has changed only with --force', async (_, change, name) => {
    const input = lines({ key: 'new', value: '1' }, { key: 'a', value: '1' }, { document: 'prod/a', value: '1' });
    save('export', input);
    await quorate(change);
    for (const source of ['export', '-']) await expectRejected(`import ${source}`, 4, `\n  ${name}\n`, input);
    expect(await quorate('import export --force')).toMatchObject(ok);
    expect([await valueOfKey('a'), String(stored('a'))]).toEqual(['1', '1']);
    expect([await quorate('import export'), await quorate('import -', { input })]).toMatchObject([ok, ok]);
  });

  it('can be repeated if it writes a key twice, and deletes what it names', async () => {
    await quorate('kv put old 1');
    const input = lines({ key: 'a', value: '1' }, { key: 'a', value: '2' }, { key: 'old', delete: true });
    expect([await quorate('import -', { input }), await quorate('import -', { input })]).toMatchObject([ok, ok]);
    expect([await valueOfKey('a'), await valueOfKey('old')]).toEqual(['2', '']);
  });

  it('finds a changed key behind many that it does not name', async () => {
    const many = Array.from({ length: 1_100 }, (_, i) => ({ key: `m${i}`, value: '1' }));
    await quorate('import -', { input: lines(...many, { key: 'z', value: '1' }) });
    await expectRejected('import -', 4, '"z"', lines({ key: 'a', value: '2' }, { key: 'z', value: '2' }));
  });

  it('writes nothing of truncated input', () =>
    expectRejected('import -', 2, 'nothing was written', `${lines({ key: 'a', value: '1' })}{"key":`));
});

it('a writer that may not read needs the override, because it cannot tell what it would replace', async () => {
  const environment = { QUORATE_TOKEN: users().enable().with('key write *').secret };
  for (const [line, override, input] of [
    ['kv put a -', '--unchecked', ''],
    ['import -', '--force', '{"key":"b","value":"1"}'],
  ] as const) {
    expect(await quorate(line, { environment: { ...environment }, input })).toMatchObject(failure(4, 'may not read'));
    expect(await quorate(`${line} ${override}`, { environment: { ...environment }, input })).toMatchObject(ok);
  }
});
