import { writeFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { revision } from '../../src/base/ids.js';
import { run } from '../../src/cli/program.js';
import { until } from '../support/until.js';
import { Users } from '../support/users.js';
import { FakeTerminal } from './fake-terminal.js';
import { save, workplace } from './workplace.js';

const { quorate, address, api } = workplace();

async function putAll(...keys: string[]): Promise<void> {
  new Users(api().replica);
  for (const key of keys) expect(await quorate(`kv put ${key} v`)).toMatchObject({ code: 0 });
}

const json = async (line: string) => JSON.parse((await quorate(`${line} --json`)).output);

async function keys(line = ''): Promise<string[]> {
  const { output, errors } = await quorate(`kv ls --keys-only ${line}`.trim());
  expect(errors).toBe('');
  return output.split('\n').slice(0, -1);
}

it('stores an argument, a file or standard input, with compare-and-swap', async () => {
  await putAll();
  const { revision: first } = await json('kv put a 1 --if-revision 0');
  expect(await json('kv get a')).toEqual({
    key: 'a',
    revision: first,
    createRevision: first,
    version: 1,
    value: '1',
    encoding: 'utf8',
  });
  save('value', '\ufefftwo\r\n');
  expect((await quorate(`kv put a --file value --if-revision ${first}`)).output).toBe(`a: revision ${first + 1}\n`);
  expect((await quorate('kv get a')).output).toBe('\ufefftwo\r\n');
  for (const command of ['put a 3', 'rm a'])
    expect(await quorate(`kv ${command} --if-revision ${first}`)).toMatchObject({
      code: 4,
      errors: expect.stringContaining('REVISION_MISMATCH'),
    });
  await quorate('kv put --hex ff00 -', { input: Buffer.of(0, 255) });
  expect(await json('kv get --hex 0xff00')).toMatchObject({
    key: 'ff00',
    keyEncoding: 'hex',
    value: 'AP8=',
    encoding: 'base64',
  });
  expect(await keys()).toEqual(['a', '0xff00']);
});

it.each([
  ['kv get missing', 3],
  ['kv rm missing', 3],
  ['kv put a', 2],
  ['kv get --hex f', 2],
  ['kv rm a --dry-run', 2],
  ['kv put /quorate/a 1', 1],
])('%s exits with %d', async (line, code) => {
  await putAll();
  expect(await quorate(line)).toMatchObject({ code, output: '' });
});

it('escapes control characters on a terminal, and pipes a value unchanged', async () => {
  await putAll();
  const key = Buffer.from('a\u001b[2J\nb').toString('hex');
  await quorate(`kv put --hex ${key} -`, { input: '\u001b]0;title\u0007' });
  for (const line of [`kv get --hex ${key}`, 'kv ls --values', 'kv ls --keys-only'])
    expect((await quorate(line, { interactive: true })).output, line).toMatch(
      /^[^\p{Cc}]*(?:\n[^\p{Cc}]*)?\\x1b[^\p{Cc}]*\n$/u,
    );
  expect((await quorate(`kv get --hex ${key}`)).output).toBe('\u001b]0;title\u0007');
});

it('lists and completes prefixes and folders, without documents', async () => {
  await putAll('/z/1', 'app/a', 'app/b/1', 'app/b/2', 'app/c');
  await quorate('config put prod/a 1');
  expect(await keys()).toEqual(['/z/1', 'app/a', 'app/b/1', 'app/b/2', 'app/c']);
  expect(await keys('app/ --separator /')).toEqual(['app/a', 'app/b/', 'app/c']);
  expect(await keys('/quorate/config/')).toEqual(['/quorate/config/prod/a']);
  expect(await json('kv ls app/ --separator / --limit 2')).toMatchObject({
    keys: [{ key: 'app/a' }, { key: 'app/b/', folder: true }],
    more: true,
  });
  expect((await quorate('completion bash -- kv get app/')).output.split('\n').sort()).toEqual([
    '',
    'app/a',
    'app/b/',
    'app/c',
  ]);

  const users = new Users(api().replica).enable();
  writeFileSync('token', users.with('key read app/b/*', 'key read app/c').secret, { mode: 0o600 });
  expect(await keys('--token-file token')).toEqual(['app/b/1', 'app/b/2', 'app/c']);
  for (const line of ['ls /z/', 'put app/c 1', 'watch app/ --prefix'])
    expect(await quorate(`kv ${line} --token-file token`)).toMatchObject({ code: 6 });
});

it('asks before it deletes a prefix', async () => {
  await putAll('a/1', 'a/2', 'ab');
  expect(await quorate('kv rm a/ --prefix')).toMatchObject({
    code: 2,
    errors: expect.stringContaining('2 keys under a/'),
  });
  expect(await quorate('kv rm a/ --prefix', { typed: ['n'] })).toMatchObject({ code: 1 });
  expect(await json('kv rm a/ --prefix --dry-run --yes')).toEqual({ deleted: 2, dryRun: true });
  expect(await keys()).toHaveLength(3);
  expect((await quorate('kv rm a/ --prefix', { typed: ['y'] })).output).toBe('deleted 2 keys under a/\n');
  expect(await keys()).toEqual(['ab']);
});

it('deletes an empty prefix only with --all', async () => {
  await putAll('a', 'b');
  const rm = (...more: string[]) =>
    run(['kv', 'rm', '', '--prefix', '--yes', '--endpoints', address(), ...more], new FakeTerminal());
  expect(await rm()).toBe(2);
  expect(await keys()).toEqual(['a', 'b']);
  expect(await rm('--all')).toBe(0);
  expect(await keys()).toEqual([]);
});

it('watches from a compacted revision by printing the current state', async () => {
  await putAll('a/1', 'a/2', 'b');
  await quorate('kv rm a/1');
  const now = api().replica.machine.revision;
  api().replica.apply({ kind: 'compact', revision: revision(now) });
  const terminal = new FakeTerminal();
  const ended = run(['kv', 'watch', 'a/', '--prefix', '--after', '1', '--endpoints', address()], terminal);
  await until('it prints the state', () => terminal.output.includes('a/2'));
  await quorate('kv rm a/2');
  await until('it prints the deletion', () => terminal.output.includes('deleted'));
  terminal.press();
  expect(await ended).toBe(0);
  expect(terminal.output.split('\n')).toEqual([
    expect.stringMatching(`^${now}  resync`),
    `${now - 2}  a/2  v1  v`,
    `${now + 1}  a/2  (deleted)`,
    '',
  ]);
});
