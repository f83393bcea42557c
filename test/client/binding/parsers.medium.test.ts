import { build } from 'esbuild';
import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import { exactNumber } from '../../../src/client/config/exact-json.js';
import { parseByFormat, parseProperties, parseToml, parseYaml } from '../../../src/client/parsers.js';
import { configMember, outcomeText } from '../../server/config/config-member.js';

const root = process.cwd();
const { client, quorate } = configMember();
const id = 1805193908859179009n;
const json = { contentType: 'application/json' };

async function published(key: string, text: string | Buffer, options = {}) {
  const { config } = client();
  await config.put(`prod/${key}`, text, options);
  const document = await config.get(`prod/${key}`);
  if (!document) throw new Error(`${key} was not published`);
  return document;
}

describe('numbers', () => {
  it.each(['0', '-0', '0.0', '0.1', '1.50', '1e21', '5e-324', '9007199254740992', '0.10000000000000001'])(
    '%s stays a number',
    (text) => expect(exactNumber(text)).toBe(Number(text)),
  );
  it.each(['9007199254740993', '-9223372036854775807', '1805193908859179000', '1805193908859179008'])(
    '%s becomes a bigint',
    (text) => expect(exactNumber(text)).toBe(BigInt(text)),
  );
  it.each(['0.1234567890123456789', '9007199254740993.0', '1e400', '1e-400'])('%s stays text', (text) =>
    expect(exactNumber(text)).toBe(text),
  );

  it('survive json(), a put of its result, and the CLI', async () => {
    const text = `{"id":${id},"ids":[-${id}],"text":"\\" ${id}","__proto__":${id}}`;
    const value = (await published('a', text, json)).json();
    expect(value).toMatchObject({ id, ids: [-id], text: `" ${id}` });
    await client().config.putJson('prod/a', value);
    expect((await quorate('config get prod/a')).output).toBe(text);
    expect(JSON.parse((await quorate('config get prod/a --json')).output).value).toBe(text);
    expect((await quorate('config env prod')).output).toContain(text);
  });

  it('make json() throw if they would be rounded', async () => {
    const document = await published('a', '{"rate": 0.1234567890123456789}');
    expect(() => document.json()).toThrow('prod/a has a number at "rate" that is too precise');
  });

  it.each([
    ['a.json', `{"id": ${id}, "rate": 0.1234567890123456789, "n": 1}`, undefined],
    ['a.json', `{"id": ${id}, "rate": 0.1234567890123456789, "n": 1}`, parseByFormat],
    ['a.yaml', `id: ${id}\nrate: 0.1234567890123456789\nn: 1`, parseByFormat],
    ['a.toml', `id = ${id}\nrate = 0.1234567890123456789\nn = 1`, parseByFormat],
  ])('in %s reach a binding without rounding, or are rejected with the reason', async (key, text, parse) => {
    await published(key, text, key === 'a.json' ? json : {});
    const bound = (schema: z.ZodType) => client().config.bind('prod', { key }, schema, { parse }).ready();
    expect(await bound(z.unknown())).toEqual({ id, rate: '0.1234567890123456789', n: 1 });
    expect(await bound(z.object({ n: z.number() }))).toEqual({ n: 1 });
    expect(await outcomeText(bound(z.object({ id: z.number() })))).toContain('was read as a bigint');
    expect(await outcomeText(bound(z.object({ rate: z.number() })))).toContain('too precise');
  });
});

it.each([
  ['a', '{"a":1}', {}, 'because it has no content type'],
  ['a', '{"a":1}', { contentType: 'text/plain' }, 'because it has the content type text/plain'],
  ['a.yaml', 'a: 1', {}, "parseByFormat from 'quorate/parsers'"],
])('a binding explains why %s with %j is a string', async (key, text, options, cause) => {
  await published(key, text, options);
  const binding = client().config.bind('prod', '', z.object({ [key]: z.object({ a: z.number() }) }));
  expect(await outcomeText(binding.ready())).toContain(cause);
});

it('parses YAML, TOML and properties', async () => {
  expect(parseYaml(await published('a', '\uFEFFa: &a {b: no}\r\nc: {<<: *a, d: [\r\n  0x1f, .inf, ~\r\n]}'))).toEqual({
    a: { b: 'no' },
    c: { b: 'no', d: [31, Number.POSITIVE_INFINITY, null] },
  });
  expect(parseYaml(await published('a', '# nothing'))).toBeNull();
  expect(parseToml(await published('a', '[a]\nat = 2024-01-02T03:04:05.123456+08:00\non = true'))).toEqual({
    a: { at: '2024-01-02T03:04:05.123456+08:00', on: true },
  });
  expect(parseProperties(await published('a', '# c\na.b = 1\\\n  2\nc:\\u00e4'))).toEqual({ 'a.b': '12', c: 'ä' });
});

it.each([
  ['a.yaml', 'a: 1\na: hunter2', /^the document is not valid YAML at line 2$/],
  ['a.json', '{"a": hunter2}', /^the document is not JSON$/],
  ['a.yaml', 'a: 1\n---\na: 2', /has 2 sections/],
  ['a.properties', 'a=1\n#---\na=2', /has 2 sections/],
  ['a.properties', Buffer.from('613dc5e4d6c3', 'hex'), /is not UTF-8: save it as UTF-8/],
])('rejects %s with %j', async (key, text, message) => {
  const document = await published(key, text);
  expect(() => parseByFormat(document)).toThrow(message);
});

it('the main import loads no parser', async () => {
  const { metafile } = await build({
    absWorkingDir: root,
    entryPoints: ['src/client/index.ts'],
    bundle: true,
    packages: 'external',
    platform: 'node',
    format: 'esm',
    write: false,
    metafile: true,
  });
  const imports = Object.values(metafile.inputs).flatMap((input) => input.imports.map(({ path }) => path));
  expect(imports).toContain('@grpc/grpc-js');
  expect(imports.filter((path) => /yaml|toml|src\/content/.test(path))).toEqual([]);
});
