import { describe, expect, it } from 'vitest';
import { matches } from '../../../src/cli/import/archive/names.js';
import { ruledMember } from '../../config/ruled-member.js';
import { save } from '../workplace.js';
import { zipOf } from './zip-of.js';

const { quorate, api } = ruledMember();
const nacos = 'import --from-nacos export.zip --namespace prod';
const failure = (code: number, text: string) => ({ code, errors: expect.stringContaining(text) });
const exported = (files: Record<string, string | Buffer>) => save('export.zip', zipOf(files));

function stored(key: string) {
  const found = api().replica.machine.config('prod', key);
  return found && [found.contentType, Buffer.from(found.value).toString()];
}

describe('an export of Apollo', () => {
  const items = (...list: object[]) =>
    JSON.stringify(list.map((item, i) => ({ id: 0, namespaceId: 0, type: 0, lineNum: i + 1, ...item })).reverse());

  it('becomes the files that its items stand for', async () => {
    exported({
      'ann/shop/app.metadata': '{}',
      'base+T.db.appnamespace.metadata': '{"name":"T.db","appId":"base","isPublic":true}',
      'ann/shop/PRO/shop+default+T.db.properties': items({ key: 'pool', value: '9' }),
      'ann/shop/PRO/shop+default+application.properties': items(
        { key: '', value: '', comment: '# limits' },
        { key: 'a b:c', value: ' C:\\x\n=你好', comment: 'one\ntwo' },
        { key: '', value: '' },
        { key: '#empty', value: '' },
      ),
      'ann\\shop\\PRO\\shop+eu+app.yml': items({ key: 'content', value: 'a: 1\n' }),
      'ann/shop/PRO/shop+eu+application.properties': '[]',
      'ann/shop/PRO/shop+default+old.json': '[{"key":"content","value":"mine"}]',
    });
    const { output } = await quorate("import --from-apollo export.zip --rename '^pro/=prod/'");
    expect(output).toContain('make prod/base/T.db.properties its layer');
    expect(output).toMatch(/skip +prod\/shop\/eu\/application.properties {2}\(it has no items\)/);
    expect(output).toContain('4 documents published');
    expect(stored('shop/application.properties')).toEqual([
      'text/x-java-properties',
      '# limits\n# one\n# two\na\\ b\\:c=\\ C:\\\\x\\n=你好\n\n\\#empty=\n',
    ]);
    expect(stored('shop/eu/app.yml')).toEqual(['application/yaml', 'a: 1\n']);
    expect(stored('shop/old.json')).toEqual(['application/json', '[{"key":"content","value":"mine"}]']);
  });
});

describe('an export of Nacos', () => {
  it.each(['', 'packed-again/'])('keeps bytes and types, below "%s"', async (folder) => {
    exported({
      [`${folder}.metadata.yml`]:
        "\uFEFFmetadata:\r\n- appName: ''\r\n  dataId: 007\r\n  desc: null\r\n  group: G\r\n  type: json\r\n",
      [`${folder}G/007`]: '{}',
      [`${folder}DEFAULT_GROUP/app.yaml`]: 'a: 1\r\n',
      '__MACOSX/G/._007': 'x',
    });
    expect((await quorate(`${nacos} --dry-run`)).output).toContain('2 documents would be published');
    expect((await quorate(nacos, { typed: ['n'] })).code).toBe(1);
    expect(stored('G/007')).toBeUndefined();
    await quorate(nacos);
    expect(stored('G/007')).toEqual(['application/json', '{}']);
    expect(stored('app.yaml')).toEqual(['application/yaml', 'a: 1\r\n']);
  });

  it('is published 128 a revision, once, and overwrites only when told to', async () => {
    exported(Object.fromEntries(Array.from({ length: 129 }, (_, i) => [`G/d${i}`, 'theirs'])));
    const { machine } = api().replica;
    await quorate('config put prod/G/d7 ours');
    const before = machine.revision;
    expect(await quorate(nacos)).toMatchObject(failure(4, 'the cluster differs in 1 document'));
    expect((await quorate(`${nacos} --force`)).output).toContain('129 documents published');
    expect((await quorate(nacos)).output).toContain('\n0 documents published');
    // One more revision sets the merge rules.
    expect(machine.revision).toBe(before + 3);
  });

  it("gives its namespace Spring's merge rules, unless it is a dry run", async () => {
    exported({ 'G/base.yaml': 'server.port: 8080\n', 'G/app.yaml': 'server: {port: 9090}\n' });
    await quorate(`${nacos} --dry-run`);
    expect(api().replica.machine.rules.settingsOf('prod').merge).toBeUndefined();
    await quorate(nacos);
    await quorate('config layers prod/G/app.yaml prod/G/base.yaml');
    expect(stored('G/app.yaml')?.[1]).toBe('server:\n  port: 9090\n');
  });

  it('goes into the own part of a document that has got layers since', async () => {
    exported({ 'G/base.yaml': 'a: 1\n', 'G/app.yaml': 'b: 1\n' });
    await quorate(nacos);
    await quorate('config layers prod/G/app.yaml prod/G/base.yaml');
    expect((await quorate(nacos)).output).toContain('0 documents published');
    exported({ 'G/app.yaml': 'b: 2\n' });
    await quorate(`${nacos} --force`);
    expect(stored('G/app.yaml')?.[1]).toBe('a: 1\nb: 2\n');
  });

  it('warns of options that do nothing and of text in GBK, and names a folder as such', async () => {
    exported({ 'G/a': Buffer.from('c9ccb5ea', 'hex') });
    expect((await quorate(`${nacos} --rename G=H --rename H=I --rename ^PROD=x --skip a`)).errors.split('\n')).toEqual([
      'warning: --rename ^PROD=x changes no name, such as prod/I/a',
      'warning: --skip a matches no whole name, such as prod/I/a',
      'warning: prod/I/a is not UTF-8, and is kept as it is',
    ]);
    expect(await quorate('import --from-apollo .')).toMatchObject(failure(2, 'it is a folder'));
  });

  it('lists all names that cannot stay', async () => {
    exported({ 'G/a:b': '1', 'G/a-b': '2', 'G/配置': '3' });
    expect((await quorate(nacos)).errors).toMatch(/prod\/G\/a:b: .*\nprod\/G\/配置: .*\n.*--rename or --skip the 2/);
    expect(await quorate(`${nacos} --rename :=-`)).toMatchObject(failure(2, 'get this name'));
    expect((await quorate(`${nacos} --rename :=_ --skip '*配*'`)).output).toContain('2 documents published');
  });

  it('does not publish in the open what was encrypted or is called secret', async () => {
    exported({ 'G/cipher-aes-db': 'x', 'G/password': 'y' });
    expect((await quorate(`${nacos} --dry-run --secret '*/pass*'`)).output.match(/\(secret\)/g)).toHaveLength(2);
    expect(await quorate(`${nacos} --secret password`)).toMatchObject(failure(2, 'matches no whole name'));
    expect((await quorate(nacos)).errors).toContain('master key');
    expect(stored('G/cipher-aes-db')).toBeUndefined();
    expect((await quorate(`${nacos} --no-secret`)).code).toBe(0);
  });
});

it('says what is wrong with an archive or the options', async () => {
  const good = { 'G/a': 'some text' };
  for (const [bytes, line, sentence] of [
    [zipOf(good).subarray(0, 60), nacos, 'cannot be read as a zip file'],
    [zipOf(good, { crc: 1 }), nacos, 'G/a is damaged'],
    [zipOf(good, { size: 2 }), nacos, 'too many bytes'],
    [zipOf(good, { size: 2 ** 31 }), nacos, 'unpacks to more than 256 MiB'],
    [zipOf({}), nacos, 'has no documents'],
    [zipOf(good), 'import --from-apollo export.zip', 'is this an export of Apollo?'],
    [zipOf(good), 'import --from-nacos export.zip', '--namespace prod'],
    [zipOf(good), 'import export.zip', 'say whose export it is'],
    [zipOf(good), 'import all.jsonl --dry-run', '--dry-run is only for'],
  ] as const) {
    save('export.zip', bytes);
    expect(await quorate(line)).toMatchObject(failure(2, sentence));
  }
});

it('matches patterns against whole names', () => {
  const patterns = ['aba', '*', 'a*a', '*b*', 'ab*ba', 'b*', 'a.a', 'ab', '*a*a*a*'];
  expect(patterns.filter((pattern) => matches('aba', pattern))).toEqual(['aba', '*', 'a*a', '*b*']);
});
