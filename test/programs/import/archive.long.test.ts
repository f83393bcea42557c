import { describe, expect, it } from 'vitest';
import { matchesGlob } from '../../../src/base/text/glob.js';
import { unescapeNacosName } from '../../../src/core/model/nacos-names.js';
import { save } from '../../cli/workplace.js';
import { configMember } from '../../server/config/config-member.js';
import { zipOf } from './zip-of.js';

const { quorate, api } = configMember();
const nacos = 'import --from-nacos export.zip --namespace prod';
const failure = (code: number, text: string) => ({ code, errors: expect.stringContaining(text) });
const exported = (files: Record<string, string | Buffer>) => save('export.zip', zipOf(files));

function stored(key: string) {
  const found = api().replica.machine.config('prod', key);
  return found && [found.contentType, Buffer.from(found.value).toString()];
}

describe('an Apollo export', () => {
  const items = (...list: object[]) =>
    JSON.stringify(list.map((item, i) => ({ id: 0, namespaceId: 0, type: 0, lineNum: i + 1, ...item })).reverse());

  it('does not read skipped entries, or the comments in metadata', async () => {
    const inGbk = (text: string) => Buffer.from(text.replace('TEXT', '\xc5\xe4\xd5\x5c'), 'latin1');
    exported({
      'base+T.db.appnamespace.metadata': inGbk('{"name":"T.db","comment":"TEXT","appId":"base","isPublic":true}'),
      'ann/shop/PRO/shop+default+old.properties': inGbk(items({ key: 'name', value: 'TEXT' })),
      'ann/shop/PRO/shop+default+old2.properties': '[{"broken',
      'ann/shop/PRO/shop+default+new.txt': items({ key: 'content', value: '1' }),
    });
    const line = "import --from-apollo export.zip --rename '^pro/=prod/'";
    expect(await quorate(line)).toMatchObject(failure(2, 'old.properties'));
    expect(await quorate(`${line} --skip 'prod/shop/old*'`)).toMatchObject(failure(0, '[base/T.db]'));
    expect([stored('shop/new.txt')?.[1], stored('shop/old.properties')]).toEqual(['1', undefined]);
  });

  it.each(['yml', 'yaml', 'json', 'xml', 'txt'])('does not advise layering a public %s namespace', async (format) => {
    exported({
      [`base+T.db.${format}.appnamespace.metadata`]: `{"name":"T.db.${format}","appId":"base","isPublic":true}`,
      [`ann/shop/PROD/shop+default+T.db.${format}`]: items({ key: 'content', value: '1' }),
      [`bob/base/PROD/base+default+T.db.${format}`]: items({ key: 'content', value: '0' }),
      [`ann/idle/PROD/idle+default+T.db.${format}`]: items(),
    });
    const { output } = await quorate('import --from-apollo export.zip');
    expect(output).toContain(`replaces prod/base/T.db.${format} entirely`);
    expect(output).toContain(`it has no items; its applications read prod/base/T.db.${format}`);
    expect(output).not.toContain('layer');
    expect(stored(`idle/T.db.${format}`)).toBeUndefined();
  });

  it('is converted from items to documents', async () => {
    exported({
      'ann/shop/app.metadata': '{}',
      'base+T.db.appnamespace.metadata': '{"name":"T.db","appId":"base","isPublic":true}',
      'bob/base/PRO/base+default+T.db.properties': items(),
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
    const { output, errors } = await quorate("import --from-apollo export.zip --rename '^pro/=prod/'");
    expect(errors).toMatch(/^skipped: metadata.*\n {2}ann\/shop\/app.metadata\n/);
    expect(output).toContain('add prod/base/T.db.properties as its layer');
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

describe('a Nacos export', () => {
  const dubbo = 'com.x.Y:::provider:shop';

  it.each([
    [dubbo, 'x--com.x.Y_c_c_cprovider_cshop'],
    ['a_c:b', 'x--a__c_cb'],
    ['_a', 'x--__a'],
    ['.env', 'x--.env'],
    ['x--a', 'x--x--a'],
    ['a_c', 'a_c'],
  ])('escapes the name %s reversibly', async (name, escaped) => {
    exported({ [`DEFAULT_GROUP/${name}`]: '1', [`${name}/id`]: '2' });
    expect((await quorate(nacos)).code).toBe(0);
    expect([stored(escaped)?.[1], stored(`${escaped}/id`)?.[1]]).toEqual(['1', '2']);
    expect(unescapeNacosName(escaped)).toBe(name);
  });

  it('does not unescape a name that escaping never produces', () => {
    expect(['x--a', 'x--a_b_c'].map(unescapeNacosName)).toEqual([undefined, undefined]);
  });

  it.each(['*:*', '*/x--*'])('skips an escaped name by the pattern %s', async (pattern) => {
    exported({ [`dubbo/${dubbo}`]: '1', 'G/a': '2' });
    const result = await quorate(`${nacos} --skip '${pattern}'`);
    expect(result).toMatchObject({ errors: '', output: expect.stringContaining('1 document published') });
  });

  it('keeps descriptions as comments, and reports what it drops', async () => {
    const entry = (dataId: string, rest: string) => `- {group: G, dataId: ${dataId}, ${rest}}\n`;
    const entries = [
      entry('a', 'desc: 订单, appName: shop'),
      entry('b', 'desc: null'),
      entry('c', `desc: ${'x'.repeat(2000)}`),
    ];
    exported({ '.metadata.yml': `metadata:\n${entries.join('')}`, 'G/a': '1', 'G/b': '2', 'G/c': '3' });
    const { output, errors } = await quorate(nacos);
    expect(output).toContain('not imported: app name shop; description: 订单');
    expect(errors).toBe('warning: the description of prod/G/c was truncated to 1024 characters');
    expect(['a', 'b', 'c'].map((id) => api().replica.machine.config('prod', `G/${id}`)?.comment)).toEqual([
      '订单 (imported from export.zip)',
      'imported from export.zip',
      'x'.repeat(1024),
    ]);
  });

  it('lists a document that the metadata names and the archive lacks', async () => {
    exported({ '.metadata.yml': 'metadata:\n- {group: G, dataId: a}\n- {group: G, dataId: lost}\n', 'G/a': '1' });
    const { output } = await quorate(`${nacos} --accept-incomplete`);
    expect(output).toMatch(/skip +prod\/G\/lost .*missing from the archive/);
  });

  it('converts entries with --encoding, and leaves those in UTF-8', async () => {
    exported({ 'G/a': Buffer.from('c9ccb5ea', 'hex'), 'G/b': '配置', 'G/broken': Buffer.from('c920', 'hex') });
    expect(await quorate(`${nacos} --encoding gbk`)).toMatchObject(failure(2, 'G/broken is not valid gbk'));
    expect((await quorate(`${nacos} --encoding gbk --skip '*broken'`)).errors).toContain('G/b is valid UTF-8');
    expect([stored('G/a')?.[1], stored('G/b')?.[1]]).toEqual(['商店', '配置']);
  });

  it.each(['', 'packed-again/'])('preserves bytes and content types under "%s"', async (folder) => {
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

  it('is published idempotently, 128 documents per revision, and overwrites only with --force', async () => {
    exported(Object.fromEntries(Array.from({ length: 129 }, (_, i) => [`G/d${i}`, 'theirs'])));
    const { machine } = api().replica;
    await quorate('config put prod/G/d7 ours');
    const before = machine.revision;
    expect(await quorate(nacos)).toMatchObject(failure(4, 'the cluster has different values for 1 document'));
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

  it('updates the own values of a document that was layered after the first import', async () => {
    exported({ 'G/base.yaml': 'a: 1\n', 'G/app.yaml': 'b: 1\n' });
    await quorate(nacos);
    await quorate('config layers prod/G/app.yaml prod/G/base.yaml');
    expect((await quorate(nacos)).output).toContain('0 documents published');
    exported({ 'G/app.yaml': 'b: 2\n' });
    await quorate(`${nacos} --force`);
    expect(stored('G/app.yaml')?.[1]).toBe('a: 1\nb: 2\n');
  });

  it('warns about ineffective options and GBK text, and rejects a directory', async () => {
    exported({ 'G/a': Buffer.from('c9ccb5ea', 'hex') });
    expect((await quorate(`${nacos} --rename G=H --rename H=I --rename ^PROD=x --skip a`)).errors.split('\n')).toEqual([
      'warning: --rename ^PROD=x has no effect on names such as prod/I/a',
      'warning: --skip a matches no document; it must match an entire name, such as prod/I/a',
      expect.stringContaining('warning: prod/I/a is not UTF-8 and is imported unchanged; --encoding converts'),
    ]);
    expect(await quorate('import --from-apollo .')).toMatchObject(failure(2, 'it is a directory'));
  });

  it('lists all invalid names', async () => {
    exported({ 'G/a:b': '1', 'G/a-b': '2', 'G/配置': '3' });
    expect((await quorate(nacos)).errors).toMatch(/^prod\/G\/配置: .*\n.*--rename or --skip the 1/);
    expect(await quorate(`${nacos} --rename :=-`)).toMatchObject(failure(2, 'map to this name'));
    expect((await quorate(`${nacos} --rename :=_ --skip '*配*'`)).output).toContain('2 documents published');
  });

  it('does not publish encrypted entries or --secret matches in plain text', async () => {
    exported({ 'G/cipher-aes-db': 'x', 'G/password': 'y' });
    expect((await quorate(`${nacos} --dry-run --secret '*/pass*'`)).output.match(/\(secret\)/g)).toHaveLength(2);
    expect(await quorate(`${nacos} --secret password`)).toMatchObject(failure(2, 'matches no document'));
    expect((await quorate(nacos)).errors).toContain('master key');
    expect(stored('G/cipher-aes-db')).toBeUndefined();
    expect((await quorate(`${nacos} --no-secret`)).code).toBe(0);
  });
});

it('explains errors in the archive or the options', async () => {
  const good = { 'G/a': 'some text' };
  for (const [bytes, line, sentence] of [
    [zipOf(good).subarray(0, 60), nacos, 'cannot be read as a zip file'],
    [zipOf(good, { crc: 1 }), nacos, 'G/a is corrupt'],
    [zipOf(good, { size: 2 }), nacos, 'too many bytes'],
    [zipOf(good, { size: 2 ** 31 }), nacos, 'unpacks to more than 256 MiB'],
    [zipOf({}), nacos, 'contains no documents'],
    [zipOf(good), 'import --from-apollo export.zip', 'is this an Apollo export?'],
    [zipOf(good), 'import --from-nacos export.zip', '--namespace prod'],
    [zipOf(good), 'import export.zip', 'specify the source of the export'],
    [zipOf(good), 'import all.jsonl --dry-run', '--dry-run is only for'],
  ] as const) {
    save('export.zip', bytes);
    expect(await quorate(line)).toMatchObject(failure(2, sentence));
  }
});

it('matches patterns against entire names', () => {
  const patterns = ['aba', '*', 'a*a', '*b*', 'ab*ba', 'b*', 'a.a', 'ab', '*a*a*a*'];
  expect(patterns.filter((pattern) => matchesGlob('aba', pattern))).toEqual(['aba', '*', 'a*a', '*b*']);
});
