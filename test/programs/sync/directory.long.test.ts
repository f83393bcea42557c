import { once } from 'node:events';
import {
  chmodSync,
  existsSync,
  lstatSync,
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
import { setTimeout as pause } from 'node:timers/promises';
import { watch } from 'chokidar';
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';
import { SyncDirectory } from '../../../src/programs/sync/directory.js';
import { documentsOf, scope } from './documents.js';

let home: string;
let directory: SyncDirectory;
const at = (name: string) => path.join(home, 'conf', name);
const read = (name: string) => readFileSync(at(name), 'utf8');
const state = (pattern: RegExp) => readdirSync(at('..quorate')).filter((name) => pattern.test(name));
const open = (name = 'conf', permissions = {}, from = scope, commands: string[] = []) =>
  SyncDirectory.open(path.join(home, name), from, () => {}, permissions, commands);
const mode = (name: string) => statSync(at(name)).mode & 0o777;

/** Lists files as a loader does, following symlinks. */
function walk(below = '', skips = (name: string) => name.startsWith('..')): string[] {
  return readdirSync(at(below))
    .filter((name) => !skips(name))
    .flatMap((name) => (statSync(at(below + name)).isDirectory() ? walk(`${below}${name}/`, skips) : below + name));
}

const copiesOf = (text: string) => walk('', (name) => name === 'lock').filter((name) => read(name).includes(text));

async function reopen(...given: Parameters<typeof open>) {
  await directory.unlock();
  directory = await open(...given);
  return directory.recover();
}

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

it('never shows a newer file next to an older one, and keeps one generation', async () => {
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
  expect(state(/^\.\.gen-/)).toHaveLength(1);
  expect(readdirSync(at('')).filter((name) => name.startsWith('..gen-'))).toHaveLength(1);
});

it.each<Record<string, string>>([
  { '../../x': '' },
  { 'a//b': '' },
  { 'a/': '' },
  { './a': '' },
  { '.quorate/current': '' },
  { '..data': '' },
  { a: '', 'a/b': '' },
  { 'A/b': '', 'a/c': '' },
  { ['x'.repeat(256)]: '' },
])('rejects the names %j', async (values) => {
  await expect(apply(values)).rejects.toThrow(/cannot be a file/);
  expect([readdirSync(home), readdirSync(at(''))]).toEqual([['conf'], ['..quorate']]);
});

it('keeps secrets private in every copy', async () => {
  await apply({ key: 'one' }, { secret: true });
  await apply({ key: 'two' }, { secret: true });
  expect(copiesOf('"one"')).toEqual([]);
  const modes = copiesOf('two').map(mode);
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
  expect(walk()).toEqual(['b', 'mine']);
  expect(lstatSync(at('link')).isSymbolicLink()).toBe(true);
  expect(readdirSync(path.join(home, 'outside'))).toEqual([]);
  expect(state(/^kept-/).map((kept) => read(`..quorate/${kept}/sub/note`))).toEqual(['note']);
});

it('rejects a state directory that is a symlink, and a second sync', async () => {
  await expect(open()).rejects.toThrow(/already syncing/);
  mkdirSync(path.join(home, 'other'));
  symlinkSync('..', path.join(home, 'other/..quorate'));
  await expect(open('other')).rejects.toThrow(/is a symlink/);
});

it.each(['garbage', 'MANIFEST-999999\n'])('says how to repair a lock that is damaged with %j', async (content) => {
  await apply({ a: 'good' });
  await directory.unlock();
  const lock = at('..quorate/lock');
  writeFileSync(path.join(lock, 'CURRENT'), content);
  await expect(open()).rejects.toThrow(`remove ${lock}, which holds no data`);
  rmSync(lock, { recursive: true });
  directory = await open();
  expect((await directory.recover()).stored?.documents.size).toBe(1);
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

it.each(['', 'a'])('notifies chokidar of each change when it watches conf/%s', async (watched) => {
  await apply({ a: '0', b: '0' });
  const watcher = watch(at(watched), { ignoreInitial: true, ignored: /\/\.\./ });
  onTestFinished(() => watcher.close());
  let seen = '0';
  watcher.on('all', () => {
    seen = read('a');
  });
  await once(watcher, 'ready');
  for (const value of ['1', '2', '3']) {
    // chokidar drops a change that comes within 50 ms of the one before.
    await pause(100);
    await apply({ a: value, b: '0' });
    await expect.poll(() => seen).toBe(value);
  }
});

it('shows each current file once to a loader that skips names with two dots', async () => {
  await apply({ a: '1', gone: '1', 'sub/b': '1' });
  await apply({ a: '2', 'sub/b': '1' });
  expect(walk()).toEqual(['a', 'sub/b']);
});

it('leaves an unchanged file as it is, unless it becomes a secret', async () => {
  await apply({ 'sub/a': '1', b: '1' });
  chmodSync(at('sub/a'), 0o640);
  const { ino, mtimeMs } = statSync(at('sub/a'));
  await apply({ 'sub/a': '1', b: '2' });
  expect(statSync(at('sub/a'))).toMatchObject({ ino, mtimeMs, mode: 0o100640 });
  await apply({ 'sub/a': '1', b: '2' }, { secret: true });
  expect([mode('sub/a'), mode('b')]).toEqual([0o600, 0o600]);
});

it('applies the mode and owner to existing and new files', async () => {
  await apply({ a: '1' });
  const owner = { uid: -1, gid: process.geteuid?.() === 0 ? 4321 : (process.getegid?.() ?? 0) };
  await reopen('conf', { mode: 0o440, secretMode: 0o640, owner });
  expect([mode('a'), statSync(at('a')).gid]).toEqual([0o440, owner.gid]);
  await apply({ key: '1' }, { secret: true });
  expect([mode('key'), statSync(at('key')).gid]).toEqual([0o640, owner.gid]);
});

it('keeps a subdirectory closed when it is adopted, and when a document changes', async () => {
  mkdirSync(at('sub'), { mode: 0o700 });
  await apply({ 'sub/a': '1' });
  expect(mode('sub')).toBe(0o700);
  chmodSync(at('sub'), 0o750);
  await apply({ 'sub/a': '1', b: '1' });
  expect(mode('sub')).toBe(0o750);
});

it('lets the users of --mode into the directories that it creates, whatever the umask is', async () => {
  const umask = process.umask(0o077);
  onTestFinished(() => void process.umask(umask));
  await reopen('new/conf', { mode: 0o644 });
  expect(['..', '../new', '../new/conf'].map(mode)).toEqual([0o700, 0o755, 0o755]);
});

it('explains a copy in which ..data has become a directory', async () => {
  mkdirSync(at('..data'));
  await expect(apply({ a: '1' })).rejects.toThrow(/\.\.data was not written by Quorate/);
});

it('removes every copy of the files of another prefix', async () => {
  await reopen('conf', {}, { namespace: 'prod', prefix: '' });
  await apply({ key: 'hunter2' }, { secret: true });
  expect((await reopen()).stored).toBeUndefined();
  await apply({ a: '1' });
  expect([walk(), copiesOf('hunter2')]).toEqual([['a'], []]);
});

it('converts a directory of version 0.3.0, and keeps its .quorate/current working', async () => {
  await directory.unlock();
  rmSync(at(''), { recursive: true });
  const generation = 'gen-0123456789ab';
  for (const name of ['lock', `${generation}/sub`]) mkdirSync(at(`.quorate/${name}`), { recursive: true });
  writeFileSync(at(`.quorate/${generation}/sub/a`), 'old');
  const manifest = { format: 'quorate-binding-1', of: 'prod/web/', documents: [{ key: 'web/sub/a', value: 'old' }] };
  writeFileSync(at(`.quorate/${generation}.json`), JSON.stringify(manifest, undefined, 2));
  symlinkSync(generation, at('.quorate/current'));
  symlinkSync('.quorate/current/sub', at('sub'));
  const { stored, changed } = await reopen();
  expect([stored?.documents.size, changed, read('sub/a')]).toEqual([1, false, 'old']);
  await apply({ 'sub/a': 'new' });
  expect([read('sub/a'), read('.quorate/current/sub/a'), copiesOf('old')]).toEqual(['new', 'new', []]);
});

it('has .quorate/current in a new directory only if a command names it, or .quorate exists', async () => {
  await apply({ a: '1' });
  await reopen('conf', {}, scope, ['cat conf/.quorate/current/a']);
  expect(read('.quorate/current/a')).toBe('1');
  rmSync(at('.quorate'), { recursive: true });
  await reopen();
  expect(walk()).toEqual(['a']);
  mkdirSync(at('.quorate'));
  await reopen();
  expect(read('.quorate/current/a')).toBe('1');
});

it('adopts identical files, and names all that differ at once', async () => {
  mkdirSync(at('sub'));
  for (const name of ['a', 'b', 'sub/c']) writeFileSync(at(name), '1', { mode: 0o640 });
  await expect(apply({ a: '2', b: '1', 'sub/c': '2' })).rejects.toThrow(/conf\/a, .*conf\/sub\/c were not written/);
  await apply({ other: '1' });
  await directory.install({ documents: documentsOf({ a: '1' }), holds: [] });
  await directory.revert();
  await directory.commit();
  expect(read('a')).toBe('1');
  await apply({ a: '1', b: '1', 'sub/c': '1', 'sub/d': '1' });
  await apply({ a: '2', b: '1', 'sub/c': '2', 'sub/d': '1' });
  expect([walk().map(read), mode('b')]).toEqual([['2', '1', '2', '1'], 0o640]);
});
