import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { SyncDirectory } from '../../../src/cli/sync/directory.js';
import { documentsOf, scope } from './documents.js';

let home: string;
let directory: SyncDirectory;
const at = (name: string) => path.join(home, 'conf', name);
const read = (name: string) => readFileSync(at(name), 'utf8');
const state = (pattern: RegExp) => readdirSync(at('.quorate')).filter((name) => pattern.test(name));
const open = (name = 'conf') => SyncDirectory.open(path.join(home, name), scope, () => {});

async function apply(...given: Parameters<typeof documentsOf>) {
  const documents = documentsOf(...given);
  await directory.check(documents, undefined);
  await directory.install({ documents, holds: [] });
  await directory.commit();
}

beforeEach(async () => {
  home = mkdtempSync(path.join(tmpdir(), 'quorate-sync-'));
  directory = await open();
});
afterEach(async () => {
  await directory.unlock();
  rmSync(home, { recursive: true });
});

it('never shows a newer file next to an older one, and keeps two generations', async () => {
  await apply({ a: '0', 'sub/b': '0' });
  const reversed: number[][] = [];
  const reader = setInterval(() => {
    const [a = 0, b = 0] = ['a', 'sub/b'].map((name) => Number(read(name)));
    const again = Number(read('a'));
    if (b < a || again < b) reversed.push([a, b, again]);
  });
  try {
    for (let n = 1; n <= 10; n++) await apply({ a: `${n}`, 'sub/b': `${n}` });
  } finally {
    clearInterval(reader);
  }
  expect(reversed).toEqual([]);
  expect(state(/^gen-/)).toHaveLength(4);
});

it.each<Record<string, string>>([
  { '../../x': '' },
  { 'a//b': '' },
  { 'a/': '' },
  { './a': '' },
  { '.quorate/current': '' },
  { a: '', 'a/b': '' },
  { 'A/b': '', 'a/c': '' },
  { ['x'.repeat(256)]: '' },
])('rejects the names %j', async (values) => {
  await expect(apply(values)).rejects.toThrow(/cannot be a file/);
  expect([readdirSync(home), readdirSync(at(''))]).toEqual([['conf'], ['.quorate']]);
});

it('keeps secrets private in every copy', async () => {
  await apply({ key: 'one' }, { secret: true });
  await apply({ key: 'two' }, { secret: true });
  const copies = state(/^gen-/).map((name) => at(`.quorate/${name}${name.endsWith('.json') ? '' : '/key'}`));
  const modes = copies.map((file) => statSync(file).mode & 0o777);
  await directory.check(documentsOf({ key: 'three' }, { secret: true }), async (staged) => {
    modes.push(statSync(`${staged}/key`).mode & 0o777);
  });
  expect(modes).toEqual(Array(5).fill(0o600));
});

it('never replaces, follows or deletes what it did not write', async () => {
  mkdirSync(path.join(home, 'outside'));
  symlinkSync('../outside', at('link'));
  writeFileSync(at('mine'), 'mine');
  await expect(apply({ 'link/x': '' })).rejects.toThrow(/link was not written by Quorate/);
  await expect(apply({ mine: '' })).rejects.toThrow(/mine was not written by Quorate/);
  await apply({ 'sub/a': '1' });
  writeFileSync(at('sub/note'), 'note');
  await apply({ b: '2' });
  await apply({ b: '3' });
  expect(readdirSync(at(''))).toEqual(['.quorate', 'b', 'link', 'mine']);
  expect(readdirSync(path.join(home, 'outside'))).toEqual([]);
  expect(state(/^kept-/).map((kept) => read(`.quorate/${kept}/sub/note`))).toEqual(['note']);
});

it('rejects a state directory that is a symlink, and a second sync', async () => {
  await expect(open()).rejects.toThrow(/already syncing/);
  mkdirSync(path.join(home, 'other'));
  symlinkSync('..', path.join(home, 'other/.quorate'));
  await expect(open('other')).rejects.toThrow(/is a symlink/);
});

it('undoes a switch that was not committed before a crash', async () => {
  await apply({ a: 'good' });
  await directory.install({ documents: documentsOf({ b: 'unconfirmed' }), holds: [] });
  expect((await directory.recover()).changed).toBe(true);
  expect([read('a'), existsSync(at('b'))]).toEqual(['good', false]);
  await directory.commit();
  expect((await directory.recover()).changed).toBe(false);
});

it('repairs edited and missing files without the cluster', async () => {
  await apply({ a: 'good', b: 'good' });
  writeFileSync(at('a'), 'edit');
  rmSync(at('b'));
  expect((await directory.recover()).changed).toBe(true);
  expect([read('a'), read('b')]).toEqual(['good', 'good']);
});
