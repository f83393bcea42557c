/**
 * Corrupts data directories in various ways, rescues and restores them, and compares the result with the acknowledged
 * writes.
 */
import { createHash } from 'node:crypto';
import { mkdir, readdir, readFile, rm, stat, truncate, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { limits } from '../../../src/base/limits.js';
import type { StateMachine } from '../../../src/core/machine/state-machine.js';
import { restoreSnapshot } from '../../../src/member/backup/restore.js';
import { type Rescued, rescue, SKIPPED_REVISIONS } from '../../../src/member/repair/rescue.js';
import { loadSettings } from '../../../src/member/settings/settings.js';
import { loadMachine } from '../../../src/replica/snapshots/installer.js';
import { stateKey } from '../../../src/storage/schema.js';
import { del, document, grant, publish, put } from '../../core/machine/builders.js';
import { Directories, flipByte, largestFile, levelStore, withRaw } from '../../storage/directories.js';
import { SingleMember, type State, stateOf } from './single-member.js';

const directories = new Directories();
/** A directory with two generations of tables and a write-ahead log, whose Raft log was never trimmed. */
let untrimmed: string;
/** The same data with a trimmed Raft log. */
let old: string;
let acknowledged: State;
let lastRevision: number;
/** The acknowledged state at each size of the latest write-ahead log. */
const checkpoints: { readonly bytes: number; readonly state: State }[] = [];

const ENTRIES = 40;

async function fill(directory: string, trimmed: boolean): Promise<SingleMember> {
  for (let life = 0; life < 3; life++) {
    const solo = await SingleMember.open(directory);
    await solo.apply(grant(`a${life}`, 60_000));
    for (let i = 0; i < ENTRIES; i++) {
      const name = `${life}/${i}`;
      await solo.apply(
        put(`key/${name}`, `value ${name} ${'x'.repeat(600)}`),
        put('counter', name),
        publish([document(`prod/doc-${i % 40}`, `text ${name}`)]),
      );
      if (i % 10 === 0)
        await solo.apply(put(`leased/${name}`, name, { lease: `a${life}` as never }), del(`key/${life}/${i - 5}`));
      if (life === 2 && trimmed) checkpoints.push({ bytes: await solo.logBytes(), state: stateOf(solo.machine) });
    }
    if (life === 2) return solo;
    if (trimmed) await solo.trim();
    await solo.close();
  }
  throw new Error('the last life is returned');
}

beforeAll(async () => {
  [untrimmed, old] = [await directories.make(), await directories.make()];
  for (const directory of [untrimmed, old]) {
    const solo = await fill(directory, directory === old);
    acknowledged = stateOf(solo.machine);
    lastRevision = solo.machine.revision;
    await solo.close(false);
  }
});
afterAll(() => directories.remove());

/** Rescues a directory, restores it into a new cluster, and returns that cluster's state. */
async function restored(directory: string): Promise<{ rescued: Rescued; machine: StateMachine; state: State }> {
  const before = await everything(directory);
  const place = path.dirname(directory);
  const file = path.join(place, 'rescued.snapshot');
  const rescued = await rescue(directory, file, '0.0.0');
  expect(await everything(directory)).toEqual(before);
  expect((await stat(file)).mode & 0o777).toBe(0o600);
  expect((await readdir(place)).sort()).toEqual(['db', 'rescued.snapshot']);
  const settingsFile = path.join(place, 'new.yml');
  await writeFile(
    settingsFile,
    'cluster: fresh\nmembers: [{ name: n1, client: 127.0.0.1:7101, peer: 127.0.0.1:7201 }]\n',
  );
  const settings = loadSettings(settingsFile);
  const made = await restoreSnapshot({ file, settings, name: undefined, data: path.join(place, 'new') });
  const store = levelStore(made.directories[0]?.directory ?? '');
  const { clusterId, members } = settings;
  const stored = await store.open({ clusterId, memberId: members[0]?.id ?? (0 as never), memberName: 'n1' });
  const machine = await loadMachine(store, stored, limits.valueCacheBytes);
  const state = stateOf(machine);
  for (let i = 0; i < 40; i++) {
    // A document is read from its history but listed by its own key, so both must agree.
    const value = state.get(`/quorate/config/prod/doc-${i}`)?.value;
    expect(Buffer.from(machine.config('prod', `doc-${i}`)?.value ?? []).toString()).toBe(value ?? '');
  }
  await store.close();
  return { rescued, machine, state };
}

async function everything(directory: string): Promise<string[]> {
  const found = await readdir(directory, { recursive: true, withFileTypes: true });
  const names = found.filter((each) => each.isFile()).map(({ parentPath, name }) => path.join(parentPath, name));
  const hashOf = async (name: string) =>
    createHash('sha256')
      .update(await readFile(name))
      .digest('hex');
  return Promise.all(names.sort().map(async (name) => `${name} ${await hashOf(name)}`));
}

const values = (state: State): unknown => [...state].map(([key, { value }]) => [key, value]);

async function only(directory: string, pattern: RegExp): Promise<string> {
  const names = (await readdir(directory)).filter((name) => pattern.test(name)).sort();
  return path.join(directory, names.at(-1) ?? '');
}

/** Copies a directory without the hard links that would let a member restore deleted files. */
async function copyOf(original: string): Promise<string> {
  const directory = await directories.copy(original);
  await rm(path.join(directory, 'links'), { recursive: true, force: true });
  return directory;
}

describe('rescue loses nothing', () => {
  const nothing = async () => {};
  const cases: [string, (directory: string) => Promise<unknown>][] = [
    ['of an intact directory', nothing],
    ['without CURRENT', (directory) => rm(path.join(directory, 'CURRENT'))],
    ['with half a manifest', async (directory) => truncate(await only(directory, /^MANIFEST/), 60)],
    ['without manifest', async (directory) => rm(await only(directory, /^MANIFEST/))],
  ];
  test.each(cases)('%s', async (_, damage) => {
    for (const original of [untrimmed, old]) {
      const directory = await copyOf(original);
      await damage(directory);
      const { state, machine, rescued } = await restored(directory);
      expect(values(state)).toEqual(values(acknowledged));
      expect(machine.leaseIds()).toEqual(['a0', 'a1', 'a2']);
      if (damage === nothing) expect(rescued.isComplete).toBe(true);
      expect(machine.revision).toBe(rescued.isComplete ? lastRevision : lastRevision + SKIPPED_REVISIONS);
    }
  });

  test('if deleted files have hard links', async () => {
    const directory = await directories.copy(old);
    await rm(path.join(directory, 'CURRENT'));
    await rm(await only(directory, /\.log$/));
    const { state, rescued } = await restored(directory);
    expect(values(state)).toEqual(values(acknowledged));
    expect(rescued.isComplete).toBe(true);
  });

  test('if the corrupt data can be rebuilt from the Raft log', async () => {
    const directory = await copyOf(untrimmed);
    const { file, size } = await largestFile(directory, '.ldb');
    await flipByte(file, size >> 1);
    const { state, machine, rescued } = await restored(directory);
    expect(values(state)).toEqual(values(acknowledged));
    expect(rescued.files.filter(({ problem }) => problem !== undefined)).toHaveLength(1);
    expect(machine.revision).toBeGreaterThanOrEqual(lastRevision);
  });

  test("without the state machine's metadata record", async () => {
    for (const original of [untrimmed, old]) {
      const directory = await copyOf(original);
      await withRaw(directory, (db) => db.del(stateKey(1)));
      const { state } = await restored(directory);
      expect(values(state)).toEqual(values(acknowledged));
    }
  });
});

describe('rescue saves the remaining data', () => {
  /** Checks that only keys at lost revisions differ from the acknowledged state, and that most keys survive. */
  function expectAllBut(state: State, isLost: (revision: number) => boolean): void {
    let lost = 0;
    for (const [key, { value, revision }] of acknowledged) {
      // Skip history keys, because documents are renumbered from their surviving versions.
      if (state.get(key)?.value === value || key.startsWith('/quorate/history/')) continue;
      expect(isLost(revision), `${key} of revision ${revision}`).toBe(true);
      lost++;
    }
    expect(lost).toBeGreaterThan(0);
    expect(lost).toBeLessThan(acknowledged.size / 2);
  }

  test.each([
    ['a corrupt block in a table', async (file: string, size: number) => flipByte(file, Math.round(size * 0.7))],
    ['a truncated table', async (file: string, size: number) => truncate(file, Math.round(size * 0.8))],
    ['a table that is missing', async (file: string) => rm(file)],
  ])('with %s', async (_, damage) => {
    const directory = await copyOf(old);
    const { file, size } = await largestFile(directory, '.ldb');
    await damage(file, size);
    const { state, rescued, machine } = await restored(directory);
    const { missing } = rescued.contents.machine;
    expect(missing.length).toBeGreaterThan(0);
    expectAllBut(state, (revision) => missing.some(({ first, last }) => first <= revision && revision <= last));
    expect(rescued.isComplete).toBe(false);
    expect(machine.revision).toBeGreaterThan(SKIPPED_REVISIONS);
  });

  test('of a table with a corrupt index, including all its records', async () => {
    const directory = await copyOf(old);
    const { file, size } = await largestFile(directory, '.ldb');
    await flipByte(file, size - 45);
    const { state } = await restored(directory);
    expect(values(state)).toEqual(values(acknowledged));
  });

  test.each([0.3, 0.9])('of a log truncated to %d of its size', async (part) => {
    const directory = await copyOf(old);
    const file = await only(directory, /\.log$/);
    const bytes = Math.round((await stat(file)).size * part);
    await truncate(file, bytes);
    const { state, rescued } = await restored(directory);
    const last = checkpoints.findLast((moment) => moment.bytes <= bytes);
    expect(last).toBeDefined();
    expect(rescued.isComplete).toBe(false);
    expect(values(state)).toEqual(values(last?.state ?? new Map()));
  });

  test.each([
    ['emptied', (file: string) => truncate(file, 0)],
    ['deleted', (file: string) => rm(file)],
  ])('if the log is %s', async (_, damage) => {
    const directory = await copyOf(old);
    await damage(await only(directory, /\.log$/));
    const { state, rescued } = await restored(directory);
    expect(rescued.isComplete).toBe(false);
    for (const [key, { value }] of acknowledged)
      if (/^(?:key|leased)\/[01]\//.test(key)) expect(state.get(key)?.value).toBe(value);
  });

  test('of a log with a corrupt section in the middle', async () => {
    const directory = await copyOf(old);
    const file = await only(directory, /\.log$/);
    const { size } = await stat(file);
    for (let at = size >> 1; at < (size >> 1) + 3_000; at += 500) await flipByte(file, at);
    const { state, rescued } = await restored(directory);
    expect(rescued.isComplete).toBe(false);
    expectAllBut(state, () => true);
    expect(state.get('counter')?.value).toBe(`2/${ENTRIES - 1}`);
  });
});

test('rejects a path that is not a data directory, and creates no file', async () => {
  const directory = await directories.make();
  await mkdir(directory);
  const file = path.join(path.dirname(directory), 'rescued.snapshot');
  await expect(rescue(directory, file, '0')).rejects.toThrow('is not a data directory');
  await expect(rescue(path.join(directory, 'none'), file, '0')).rejects.toThrow('no such file or directory');
  expect(await readdir(path.dirname(directory))).toEqual(['db']);
});

test('rejects the directory of a running member', async () => {
  const directory = await directories.make();
  const solo = await SingleMember.open(directory);
  await solo.apply(put('a', '1'));
  const file = path.join(path.dirname(directory), 'rescued.snapshot');
  await expect(rescue(directory, file, '0')).rejects.toThrow(/in use by a running member/);
  await solo.close();
  expect((await rescue(directory, file, '0')).isComplete).toBe(true);
});
