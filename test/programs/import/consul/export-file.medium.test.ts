import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { FakeTerminal } from '../../../cli/fake-terminal.js';
import { savedAs, unambiguousEncodings } from '../../../support/saved-as.js';
import { ImportFixture } from './fixture.js';

const exported = `[
\t{
\t\t"key": "app/grüße",
\t\t"flags": 18446744073709551615,
\t\t"value": "aGk="
\t},
\t{
\t\t"key": "app/folder/",
\t\t"flags": 0,
\t\t"value": ""
\t}
]
`;

let test: ImportFixture;
let file: string;
beforeEach(async () => {
  test = await ImportFixture.start();
  file = path.join(test.directory, 'kv.json');
});

async function importFile(content: string | Buffer, ...args: string[]) {
  await writeFile(file, content);
  return test.command(['--from-consul-export', file, ...args]);
}

it.each(unambiguousEncodings)('reads a file in %s with CRLF', async (encoding) => {
  const result = await importFile(savedAs(encoding, exported.replaceAll('\n', '\r\n')));
  expect(result).toEqual({ code: 0, text: expect.stringContaining('the same 2 keys under "app/"') });
  expect(await test.keys()).toEqual(['app/folder/', 'app/grüße']);
  expect((await test.cluster.get('kv/app/grüße')).text).toContain('"Flags":18446744073709551615,"Value":"aGk="');
});

it("reads the response of Consul's API from standard input, and applies --prefix", async () => {
  const terminal = new FakeTerminal();
  terminal.input = '[{"LockIndex":0,"Key":"a/1","Flags":7,"Value":null},{"Key":"b/1","Flags":0,"Value":"MQ=="}]';
  expect((await test.command(['--from-consul-export', '-', '--prefix', 'a/'], terminal)).code).toBe(0);
  expect(await test.keys()).toEqual(['a/1']);
});

it('reports a key that a newer export lacks, and deletes nothing', async () => {
  await importFile(exported);
  const newer = '[{"key":"app/grüße","flags":0,"value":""}]';
  expect(await importFile(newer, '--force')).toEqual({ code: 1, text: expect.stringContaining('"app/folder/"') });
  expect((await importFile(newer, '--keep-extra')).code).toBe(0);
  expect(await test.keys()).toHaveLength(2);
});

it('overwrites a key that has changed only with --force', async () => {
  const entry = (key: string, value: string) => ({ key, flags: 0, value });
  const codeOf = async (...terms: Parameters<typeof importFile>) => (await importFile(...terms)).code;
  const first = JSON.stringify([entry('a', 'MQ==')]);
  expect([await codeOf(first), await codeOf(first)]).toEqual([0, 0]);
  const second = JSON.stringify([entry('a', 'Mg=='), entry('b', 'Mg==')]);
  expect(await importFile(second)).toEqual({ code: 4, text: expect.stringMatching(/"a".*--force/s) });
  expect(await test.keys()).toEqual(['a']);
  expect([await codeOf(second, '--force'), await codeOf(second)]).toEqual([0, 0]);
});

it('fails for an empty export, which is what a token without permissions gets', async () => {
  expect(await importFile('[]')).toEqual({ code: 1, text: expect.stringContaining('no keys to import') });
});

it.each([
  [exported.slice(0, -4), 'not valid JSON'],
  [exported.replace('"aGk="', '"aGk=",'), 'not valid JSON at line 6'],
  [exported.replace('\t{', '\t// comment\n\t{'), 'not valid JSON at line 2'],
  ['{"key":"a","value":"1"}', 'expected a JSON array'],
  ['[{"key":"a","value":""},{"key":"b","value":"plain text"}]', '[1].value: expected base64'],
  ['[{"key":"a","flags":18446744073709551616,"value":""}]', '[0].flags: expected an unsigned 64-bit integer'],
  ['[{"key":"a","flags":1.5,"value":""}]', '[0].flags'],
  ['[{"value":""}]', '[0].key'],
  ['[{"key":"a","value":"","namespace":"team"}]', 'only the default namespace'],
])('rejects %j and writes nothing', async (content, message) => {
  expect(await importFile(content)).toEqual({ code: 2, text: expect.stringContaining(message) });
  expect(await test.keys()).toEqual([]);
});

it.each([[[]], [['--from-apollo']], [['--from-consul']]])(
  'names the right flag for the file after %j',
  async (flag) => {
    await writeFile(file, savedAs('UTF-16LE with a mark', exported));
    expect(await test.command([...flag, file])).toEqual({
      code: 2,
      text: expect.stringContaining('--from-consul-export'),
    });
  },
);
