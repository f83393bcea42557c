import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { packageFile } from '../../src/base/package.js';
import { configMember } from '../server/config/config-member.js';
import { save } from './workplace.js';

const { quorate, api, address } = configMember();
const versionOf = (key: string) => api().replica.machine.config('prod', key)?.version;

it.each([
  ['a.json', '{"a":1,}', 'is not valid JSON at line 1'],
  ['a.json', '', 'is not JSON: it is empty'],
  ['a.json', '{"password":hunter2}', 'is not valid JSON'],
  ['a.yaml', 'a: [hunter2\nb: 2', 'is not valid YAML'],
  ['a.yml', 'a: 1\na: 2', 'is not valid YAML at line 2'],
  ['a.yml', 'a: !env HOME\nb: 1\nb: 2', 'is not valid YAML at line 3'],
  ['a.yml', 'a: !If [b]\n---\na: [hunter2', 'is not valid YAML at line 3'],
  ['a.toml', 'a = hunter2', 'is not valid TOML at line 1'],
  ['a.xml', '<a>\n</hunter2>', 'is not XML in line 2'],
  ['a.properties', 'a=1\nb=C:\\users', 'has a malformed \\u escape in line 2'],
])('%s with %j is rejected, and gets a warning with --unchecked', async (file, text, problem) => {
  save(`conf/${file}`, text);
  save('conf/good.json', '{}');
  const lines = ['config push conf prod --yes', `config put prod/${file} --file conf/${file}`];
  for (const line of lines.flatMap((each) => [each, `${each} --strict`])) {
    const { code, errors } = await quorate(line);
    expect([code, errors]).toEqual([4, expect.stringContaining(problem)]);
    expect(errors).not.toContain('hunter2');
  }
  expect([file, 'good.json'].map(versionOf)).toEqual([undefined, undefined]);
  for (const line of lines) {
    const { code, errors } = await quorate(`${line} --unchecked`);
    expect(code).toBe(0);
    expect(errors).toContain(`warning: prod/${file}: this ${problem}`);
    expect(errors).not.toContain('hunter2');
  }
});

it.each(['utf8', 'utf16le'] as const)('a byte order mark of %s does not hide a syntax error', async (encoding) => {
  save('a.json', Buffer.from('\uFEFF{\n"a": }', encoding));
  const { errors } = await quorate('config put prod/a.json --file a.json');
  expect(errors).toMatch(/note: .*(byte order mark|UTF-16).*\n.*not valid JSON at line 2/);
});

it.each([
  ['a: 1\npassword: !hunter2', 'line 2 has a tag without a value'],
  ['a: 1\npassword: hunter2\xa0', 'line 2 has a no-break space'],
])('%j gets a warning that does not fail --strict', async (text, warning) => {
  save('a.yaml', text);
  const { code, errors } = await quorate('config put prod/a.yaml --file a.yaml --strict');
  expect([code, errors]).toEqual([0, expect.stringContaining(`warning: prod/a.yaml: ${warning}`)]);
  expect(errors).not.toContain('hunter2');
});

it.each(['yaml', 'properties', 'toml', 'env'])(
  'an empty .%s file gets a warning that does not fail --strict',
  async (type) => {
    save(`conf/a.${type}`, '\n');
    for (const line of ['config push conf prod --yes', `config put prod/b.${type} --file conf/a.${type}`])
      expect(await quorate(`${line} --strict`)).toMatchObject({
        code: 0,
        errors: expect.stringMatching(/^warning: prod\/[ab]\.\w+: the value is empty$/m),
      });
    expect(await quorate(`config put prod/notes.txt --file conf/a.${type}`)).toMatchObject({ code: 0, errors: '' });
  },
);

it('the bundled CLI loads every parser', async () => {
  for (const format of ['json', 'toml', 'xml', 'yaml']) save(`conf/a.${format}`, '[');
  const words = [packageFile('dist/bin/quorate.cjs'), 'config', 'push', 'conf', 'prod', '--endpoints', address()];
  const { stderr } = await promisify(execFile)(process.execPath, [...words, '--unchecked']);
  expect(stderr.match(/(?<=this is not (?:valid )?)[A-Z]+/g)).toEqual(['JSON', 'TOML', 'XML', 'YAML']);
});

it('the bundled CLI reads a document without loading node:crypto, which is slow', async () => {
  await quorate('config put prod/a 1');
  save('loaded.cjs', "process.on('exit', () => console.error(process.moduleLoadList.join('\\n')));");
  const words = [packageFile('dist/bin/quorate.cjs'), 'config', 'get', 'prod/a', '--endpoints', address()];
  const { stderr } = await promisify(execFile)(process.execPath, ['--require', './loaded.cjs', ...words]);
  expect(stderr).toMatch(/^NativeModule net$/m);
  expect(stderr).not.toMatch(/^NativeModule crypto$/m);
});

it('--strict accepts valid files in unusual forms', async () => {
  save('conf/a.yaml', 'a: [\n  1\n]\n---\nb: 2');
  save('conf/tags.yaml', 'a: !Ref b');
  save('conf/a.json', '\uFEFF{"id": 1805193908859179009}\r\n');
  save('conf/a.properties', '# C:\\users\na=C:\\\\users \\u00e4');
  save('conf/a.xml', '<!DOCTYPE a [<!ENTITY b "c">]><a>&b;</a>');
  save('conf/text', '{');
  expect(await quorate('config push conf prod --strict')).toMatchObject({ code: 0, errors: '' });
});

it.each(['put', 'check', 'release', 'propose'])(
  'config %s --part own --strict rejects an empty JSON file',
  async (verb) => {
    await quorate(`config put prod/base.json '{"a":1}'`);
    await quorate(`config put prod/a.json '{"a":2}'`);
    expect((await quorate('config layers prod/a.json prod/base.json')).code).toBe(0);
    save('empty.json', '');
    for (const source of ['--file empty.json', '-'])
      expect(await quorate(`config ${verb} prod/a.json ${source} --part own --strict`)).toMatchObject({
        code: 4,
        errors: expect.stringContaining('it is empty'),
      });
    expect(JSON.parse((await quorate('config get prod/a.json')).output)).toEqual({ a: 2 });
  },
);

it.each(['json', 'yaml'])(
  'warns if an empty %s file removes the own values, but not for an empty argument',
  async (type) => {
    for (const name of ['base', 'a']) await quorate(`config put prod/${name}.${type} '{"a":"${name}"}'`);
    await quorate(`config layers prod/a.${type} prod/base.${type}`);
    save('empty', '');
    expect((await quorate(`config put prod/a.${type} --file empty --part own`)).errors).toContain(
      'removes all own values',
    );
    expect(await quorate(`config put prod/a.${type} '' --part own --strict`)).toMatchObject({ code: 0, errors: '' });
  },
);

it.each(['put', 'check', 'release', 'propose'])(
  "config %s validates against the document's stored content type",
  async (verb) => {
    await quorate('config put prod/a {} --content-type application/json');
    expect(await quorate(`config ${verb} prod/a { --strict`)).toMatchObject({
      code: 4,
      errors: expect.stringContaining('this is not valid JSON'),
    });
  },
);
