import { describe, expect, it } from 'vitest';
import { savedAs } from '../support/saved-as.js';
import { save, workplace } from './workplace.js';

const { quorate, api } = workplace();
const failure = (code: number, text: string) => ({ code, errors: expect.stringContaining(text) });
const clean = { code: 0, errors: '' };
const bytes = (...parts: string[]) => Buffer.concat(parts.map((part, i) => Buffer.from(part, i % 2 ? 'hex' : 'utf8')));
const gbk = 'c5e4d6c3d6d0d0c4';

function stored(key: string): string | undefined {
  const found = api().replica.machine.config('prod', key);
  return found && Buffer.from(found.value).toString();
}

describe.each([
  ['GBK', gbk, '配置中心'],
  ['GBK', '6d6178d6d0', 'max中'],
  ['Big5', 'b35da977', '設定'],
  ['Shift_JIS', '836583588367', 'テスト'],
  ['EUC-KR', 'bcb3c1a4', '설정'],
  ['Windows-1251', 'cff0e8e2e5f2', 'Привет'],
  ['Windows-1250', 'a3f3649f', 'Łódź'],
  ['Windows-1252', '7365f16f722080', 'señor €'],
])('text in %s (%s)', (encoding, hex, text) => {
  it('is converted only when its encoding is specified', async () => {
    save('a', bytes('name=', hex));
    const unsure = await quorate('config put prod/a --file a --to-utf8');
    expect(unsure).toMatchObject(failure(2, '--encoding'));
    expect(stored('a')).toBeUndefined();
    expect(await quorate('config put prod/a --file a')).toMatchObject(failure(0, 'is not UTF-8 text; --encoding'));
    expect(await quorate(`config put prod/a --file a --encoding ${encoding}`)).toMatchObject(clean);
    expect(stored('a')).toBe(`name=${text}`);
  });
});

it('rejects an unknown encoding, bytes that are invalid in the given one, and UTF-32', async () => {
  save('a', bytes('name=', 'c5'));
  expect(await quorate('config put prod/a --file a --encoding klingon')).toMatchObject(failure(2, 'such as gbk'));
  expect(await quorate('config put prod/a --file a --encoding gbk')).toMatchObject(failure(2, 'not valid gbk'));
  expect(await quorate('config put prod/a 配置 --encoding gbk')).toMatchObject(failure(2, 'needs --file'));
  save('a', bytes('', 'fffe000061000000'));
  expect((await quorate('config put prod/a --file a --to-utf8')).code).toBe(2);
  expect(stored('a')).toBeUndefined();
});

it('--strict rejects UTF-16 without a mark where the format is text, and takes it for binary data elsewhere', async () => {
  save('a', savedAs('UTF-16LE', 'a=1'));
  expect(await quorate('config put prod/a.properties --file a --strict')).toMatchObject(failure(4, 'not UTF-8 text'));
  expect(await quorate('config put prod/a --file a --strict')).toMatchObject(clean);
});

it('warns if the stored content type of a converted document names the old charset', async () => {
  await quorate("config put prod/a x --content-type 'text/plain; charset=GBK'");
  save('a', bytes('name=', gbk));
  expect(await quorate('config put prod/a --file a --encoding gbk')).toMatchObject(failure(0, 'says charset=GBK'));
});

describe('converted XML declares UTF-8', () => {
  const xml = (encoding: string, text = 'voilà') => `<?xml version="1.0" encoding='${encoding}'?>\n<a>${text}</a>`;

  it.each([
    ['Latin-1', savedAs('Windows-1252', xml('ISO-8859-1')), '--encoding latin-1', 'voilà'],
    ['UTF-16LE', savedAs('UTF-16LE with a mark', xml('UTF-16')), '--to-utf8', 'voilà'],
    ['UTF-16BE without a BOM', savedAs('UTF-16BE', xml('UTF-16')), '--encoding utf-16be', 'voilà'],
    ['UTF-8 that claims to be UTF-16', Buffer.from(xml('utf-16')), '--to-utf8', 'voilà'],
    ['UTF-8 that claims to be Latin-1', Buffer.from(xml('ISO-8859-1')), '--to-utf8', 'voilà'],
    ['GBK', bytes(xml('GBK', '').slice(0, -4), gbk, '</a>'), '--encoding cp936', '配置中心'],
  ])('from %s', async (_name, file, flag, text) => {
    save('a.xml', file);
    expect(await quorate(`config put prod/a.xml --file a.xml ${flag} --strict`)).toMatchObject(clean);
    expect(stored('a.xml')).toBe(xml('UTF-8', text));
  });

  it('when push converts UTF-16', async () => {
    save('conf/a.xml', savedAs('UTF-16LE with a mark', xml('UTF-16')));
    await quorate('config push conf prod');
    expect(stored('a.xml')).toBe(xml('UTF-8'));
    expect((await quorate('config push conf')).output).toBe('0 changes published\n');
  });

  it('but its declaration does not choose the encoding', async () => {
    save('a.xml', savedAs('Windows-1252', xml('ISO-8859-1')));
    expect(await quorate('config put prod/a --file a.xml --to-utf8')).toMatchObject(failure(2, '--encoding'));
  });
});

it('push --encoding converts only files that are text and not UTF-8', async () => {
  save('conf/a', bytes('name=', gbk));
  save('conf/b', '配置');
  save('conf/c', bytes('', '89504e4700'));
  expect(await quorate('config push conf prod --strict')).toMatchObject(
    failure(4, 'prod/a: the value is not UTF-8 text'),
  );
  expect(await quorate('config push conf prod --encoding gbk')).toMatchObject(failure(0, 'prod/b is valid UTF-8'));
  expect(['a', 'b', 'c'].map(stored)).toEqual(['name=配置中心', '配置', '\uFFFDPNG\0']);
  expect(await quorate('config push conf --encoding gbk')).toEqual({ ...clean, output: '0 changes published\n' });
});

it.each([
  ['gbk', bytes('{"document":"prod/a","value":"', gbk, '"}\r\n')],
  ['utf-16le', savedAs('UTF-16LE', '{"document":"prod/a","value":"配置中心"}\n')],
])('import --encoding %s converts lines', async (encoding, file) => {
  save('lines', file);
  expect(await quorate('import lines')).toMatchObject(failure(2, '--encoding'));
  expect(await quorate(`import lines --encoding ${encoding}`)).toMatchObject(clean);
  expect(stored('a')).toBe('配置中心');
});
