import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../src/base/random.js';
import { contentOf, formOf, withText } from '../../src/console/documents/content.js';
import { differingPart, diffRows } from '../../src/console/documents/diff-rows.js';
import { applied, editsOf, linesOf, merged } from '../../src/console/documents/edits.js';
import { markerLine, mergeText } from '../../src/console/documents/merge.js';
import { type Format, formatOf, parserOf } from '../../src/console/documents/syntax.js';

describe("an edit preserves a document's encoding and line endings", () => {
  const crlf = (text: string) => text.replaceAll('\n', '\r\n');
  it.each<[string, (text: string) => Buffer]>([
    ['UTF-8, LF', (text) => Buffer.from(text)],
    ['UTF-8, CR', (text) => Buffer.from(text.replaceAll('\n', '\r'))],
    ['UTF-8, CRLF and LF', (text) => Buffer.from(text.replace('😀\n', '😀\r\n'))],
    ['UTF-8 with a byte order mark, CRLF', (text) => Buffer.from(`\ufeff${crlf(text)}`)],
    ['UTF-16LE, CRLF', (text) => Buffer.from(`\ufeff${crlf(text)}`, 'utf16le')],
    ['UTF-16BE, LF', (text) => Buffer.from(`\ufeff${text}`, 'utf16le').swap16()],
  ])('%s', (form, saved) => {
    const [before, after] = ['größe\nb\n😀\nlast', 'größe\nB\nnew\n😀\nlast'];
    const content = contentOf(new Uint8Array(saved(before)));
    expect([content.text, formOf(content)]).toEqual([before, form]);
    expect(Buffer.from(withText(content, after).bytes)).toEqual(saved(after));
  });

  it.each([
    ['a changed line keeps its own ending', 'a\nb\r\nc\rd', 'a\nB\nC\nd', 'a\nB\r\nC\rd'],
    ['a removed line takes its ending with it', 'a\nb\r\nc\rd', 'a\nc\nd', 'a\nc\rd'],
    ['an empty line after a CR stays a line', 'a\nb\rc\n', 'a\nb\n\n', 'a\nb\r\r'],
  ])('with mixed endings, %s', (_what, before, text, after) => {
    const content = withText(contentOf(new Uint8Array(Buffer.from(before))), text);
    expect([content.text, String(Buffer.from(content.bytes))]).toEqual([text, after]);
  });

  it('and never guesses an encoding', () => {
    for (const bytes of [Buffer.from('größe', 'latin1'), Buffer.from('ab', 'utf16le'), [0xff, 0xfe, 0x61]])
      expect(contentOf(new Uint8Array(bytes)).text).toBeUndefined();
  });
});

describe('edits', () => {
  it.each([
    ['different lines', 'A b c', 'a B c', 'A B c', 0],
    ['a removal and an insertion', 'b c', 'a b c d', 'b c d', 0],
    ['the same change', 'A b C', 'A b c', 'A b C', 0],
    ['a conflicting line and a separate change', 'X b c', 'Y b C', 'X b C', 1],
    ['a line changed and removed', 'a X c', 'a c', 'a X c', 1],
    ['two insertions at one place', 'a x b c', 'a y b c', 'a x b c', 1],
    ['the same insertion', 'a x b c', 'a x b c', 'a x b c', 0],
    ['an insertion before a changed line', 'a x b c', 'a B c', 'a x b c', 1],
    ['an insertion after a removed line', 'a b x c', 'a c', 'a b x c', 1],
    ['a removal beside a changed line', 'a c', 'A b c', 'a c', 1],
    ['one line within their block', 'a X c', 'A B C', 'A X C', 1],
    ['their line within my block', 'A B C', 'a b Y', 'A B C', 1],
    ['an insertion into a removed block', 'a x b c', 'c', 'a x b c', 1],
  ])('of two users are merged: %s', (_what, mine, theirs, expected, lost) => {
    const editsTo = (words: string) => editsOf('a\nb\nc', words.replaceAll(' ', '\n'));
    const { edits, overruled } = merged(editsTo(mine), editsTo(theirs));
    expect(applied('a\nb\nc', edits).replaceAll('\n', ' ')).toBe(expected);
    expect(overruled).toHaveLength(lost);
  });

  it('conflict wherever a removal among repeated lines may have been', () => {
    const item = (name: string, more = '') => `[[server]]\n${more}kind = "http"\nname = "${name}"\n`;
    const before = item('a') + item('b');
    const { overruled } = merged(editsOf(before, item('a', 'port = 1\n') + item('b')), editsOf(before, item('b')));
    expect(overruled).toHaveLength(1);
  });

  it('transform any text into any other, with correct line numbers in the diff', () => {
    const random = seededRandom(1);
    const text = () => Array.from({ length: random() * 30 }, () => 'aaaaab'.charAt(random() * 7)).join('\n');
    for (let round = 0; round < 300; round++) {
      const [before, after] = [text(), text()];
      const edits = editsOf(before, after);
      expect(applied(before, edits)).toBe(after);
      for (const row of diffRows(before, edits)) {
        if (row.before) expect(linesOf(before)[row.before - 1]).toBe(row.text);
        if (row.after) expect(linesOf(after)[row.after - 1]).toBe(row.text);
      }
    }
  });

  it('are highlighted in whole words and characters', () => {
    expect(differingPart('"max": 120,', '"max": 180,')).toEqual(['"max": ', '120', ',']);
    expect(differingPart('a 😀 b', 'a 😁 b')).toEqual(['a ', '😀', ' b']);
  });
});

describe('a merge of two texts', () => {
  const merge = async (format: Format, before: string, mine: string, theirs: string) =>
    mergeText(before, editsOf(before, mine), editsOf(before, theirs), await parserOf(format));

  it.each([
    ['YAML', 'db:\n  host: db1\n', '  timeout: 5\n', 'cache:\n  size: 100\n'],
    ['YAML', 'blocked:\n  - eve\n', '  - mallory\n', 'admins:\n  - ann\n'],
    ['TOML', '[db]\nhost = "db1"\n', 'timeout = 5\n', '\n[cache]\nsize = 100\n'],
  ] as const)('marks both additions to the end of %s %j', async (format, before, mine, theirs) => {
    const { marked = '', overruled } = (await merge(format, before, before + mine, before + theirs)) ?? {};
    expect(overruled).toHaveLength(1);
    for (const text of [before, mine, theirs.trim()]) expect(marked).toContain(text);
    expect(markerLine(marked)).toBe(3);
  });

  it.each([
    ['JSON', '{"db": {\n^"a": 1,\n"b": 2,\n$"c": 3\n}}', '"KEY": N,\n', 'db.x'],
    ['properties', '^a=1\nb=2\n$', 'KEY=N\n', 'x'],
    ['env', '^a=1\nb=2\n$', 'KEY=N\n', 'x'],
    ['YAML', '^a: 1\nb: 2\n$', 'KEY: N\n', 'x'],
    ['TOML', '^a = 1\nb = 2\n$', 'KEY = N\n', 'x'],
  ] as const)('conflicts only if both add the same %s key', async (format, template, line, name) => {
    const text = (first: string, last: string) => template.replace('^', first).replace('$', last);
    const set = (key: string, value: string) => line.replace('KEY', key).replace('N', value);
    const [before, mine] = [text('', ''), text(set('x', '7'), '')];
    const same = await merge(format, before, mine, text('', set('x', '8')));
    expect([same?.repeated, same?.overruled.length, applied(before, same?.edits ?? [])]).toEqual([[name], 1, mine]);
    for (const value of ['7', '8']) expect(same?.marked).toContain(set('x', value));
    expect(await merge(format, before, mine, text('', set('y', '8')))).toMatchObject({
      overruled: [],
      marked: text(set('x', '7'), set('y', '8')),
    });
  });

  it('accepts a key that was already repeated', async () => {
    const merged = await merge('properties', 'a=1\n#---\na=2\n', 'a=3\n#---\na=2\n', 'a=1\n#---\na=4\n');
    expect(merged).toMatchObject({ overruled: [], marked: 'a=3\n#---\na=4\n' });
  });
});

describe('syntax checking while typing', () => {
  it.each([
    ['a.json', '', 'JSON'],
    ['a', 'application/ld+json; charset=utf-8', 'JSON'],
    ['a.YML', '', 'YAML'],
    ['a', 'text/x-yaml', 'YAML'],
    ['a.json', 'text/plain', undefined],
    ['a.toml', '', 'TOML'],
    ['a', 'text/x-java-properties', 'properties'],
    ['a/.env', '', 'env'],
    ['a', 'application/atom+xml; charset=utf-8', 'XML'],
    ['a.html', '', 'HTML'],
  ])('treats %s of type "%s" as %s', (name, type, format) => expect(formatOf(name, type)).toBe(format));

  it.each([
    ['JSON', '{\n"a": [1]\n}', undefined],
    ['JSON', '{\n"a": 1,\n}', 3],
    ['JSON', '{\n"a": yes\n}', 2],
    ['JSON', '\n// why\n1', 2],
    ['JSON', '', 1],
    ['YAML', 'a: &x {b: &y 1}\nc: [*x, *y]\n---\na: !Ref b\n', undefined],
    ['YAML', '', undefined],
    ['YAML', 'a:\n\tb: 1\n', 2],
    ['YAML', 'a: 1\nb: 2\na: 3\n', 3],
    ['YAML', 'a: 1\nb: *c\n', 2],
    ['TOML', '[a]\nb = 1\n', undefined],
    ['TOML', '[a]\nb = 1\nb = 2\n', 3],
    ['env', '# why\nA=1\nB\n', 3],
    ['XML', '<a>\n<b/>\n</a>', undefined],
    ['XML', '<a>\n<b>\n</a>', 3],
  ] as const)('%s %j: error in line %s', async (format, text, line) => {
    expect((await parserOf(format)).check?.(text)?.line).toBe(line);
  });

  it.each([
    ['JSON', '['.repeat(20_000)],
    ['YAML', '['.repeat(20_000)],
    ['TOML', `a = ${'['.repeat(20_000)}`],
    ['XML', '<a>'.repeat(20_000)],
  ] as const)('survives deeply nested %s', async (format, text) => {
    expect((await parserOf(format)).check?.(text)).toBeDefined();
  });
});

describe('the line of a schema violation', () => {
  const json = '{\n"port": 1,\n"a/b": {\n"port": 2,\n"hosts": [\n"x",\n{"port": 3}\n]}}';
  const yaml = '# port: 0\nport: 1\ndb:\n  pool.size: 2\n  hosts:\n    - x\n    - port: 3\n';
  const toml = `text = '''\nport = 0\n'''\nport = [\n[1]]\n[[db]]\nport = 2\n[[db]] # [x]\n[db."a b"]\nc.d = {e = 3}\n`;
  const properties = '# db.port=1\ndb.port=1\ntext=a\\\n  b\nhosts[0].port=2\n';
  it.each([
    ['JSON', '', [1], json],
    ['JSON', '/port', [2], json],
    ['JSON', '/a~1b/port', [4], json],
    ['JSON', '/a~1b/hosts/1/port', [7], json],
    ['JSON', '/a~1b/inherited', [3], json],
    ['JSON', '/inherited', [], json],
    ['YAML', '/port', [2], yaml],
    ['YAML', '/db/pool/size', [4], yaml],
    ['YAML', '/db/hosts/1/port', [7], yaml],
    ['YAML', '/port', [2, 9], `${yaml}---\nport: 4`],
    ['TOML', '/port', [4], toml],
    ['TOML', '/db/0/port', [7], toml],
    ['TOML', '/db/1', [8], toml],
    ['TOML', '/db/1/a b/c/d/e', [10], toml],
    ['properties', '/db.port', [2], properties],
    ['properties', '/db', [2], properties],
    ['properties', '/hosts/0/port', [5], properties],
    ['properties', '/hosts[0].port', [5], properties],
    ['env', '/B', [3], 'A="1\nB=2"\nexport B=3'],
  ] as const)('in %s at "%s" is %j', async (format, pointer, lines, text) => {
    expect((await parserOf(format)).locate?.(text, pointer)).toEqual(lines);
  });
});
