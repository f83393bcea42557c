/** Recovers directories and backups in which LevelDB has brought deleted records back, and never brings one back itself. */

import { cp, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { ExitCode } from '../../../src/base/errors.js';
import { writeSnapshot } from '../../../src/member/backup/write.js';
import { loadSettings } from '../../../src/member/settings/settings.js';
import { GENERATION_BYTES, machineRange, RecordKind } from '../../../src/storage/schema.js';
import { runCli } from '../../cli/run-cli.js';
import { compact, del, grant, leaseId, put, revoke } from '../../core/machine/builders.js';
import { Directories, levelStore, withRaw } from '../../storage/directories.js';
import { identity, SingleMember, stateOf } from './single-member.js';

const directories = new Directories();
afterAll(() => directories.remove());

async function withKeys(directory: string): Promise<void> {
  const member = await SingleMember.open(directory);
  await member.apply(grant('a', 600_000));
  await member.apply(put('updated', 'old'), put('deleted', 'old'), put('leased', 'old', { lease: leaseId('a') }));
  await member.close();
}

async function removeKeys(member: SingleMember): Promise<void> {
  await member.apply(put('updated', 'new'), del('deleted'), revoke('a'), put('last', 'new'));
  await member.apply(compact(0));
}

/** Returns a directory in which the first version of each key is back. */
async function hit(isLogTrimmed: boolean): Promise<string> {
  const directory = await directories.make();
  await withKeys(directory);
  let versions: [Buffer, Buffer][] = [];
  await withRaw(directory, async (db) => {
    const records = await db.iterator({ gte: machineRange[0], lt: machineRange[1] }).all();
    versions = records.filter(([key]) => key[GENERATION_BYTES] === RecordKind.version);
  });
  const member = await SingleMember.open(directory);
  await removeKeys(member);
  if (isLogTrimmed) await member.trim();
  await member.close();
  await withRaw(directory, (db) => db.batch(versions.map(([key, value]) => ({ type: 'put', key, value }))));
  return directory;
}

/** Restores a backup, applies one entry, and returns the warnings and the values. */
async function restore(file: string) {
  const settings = path.join(path.dirname(file), 'new.yml');
  await writeFile(settings, 'cluster: new\nmembers: [{ name: n1, client: 127.0.0.1:1, peer: 127.0.0.1:2 }]\n');
  const { code, errors } = await runCli(['snapshot', 'restore', file, '--settings', settings]);
  expect(code, errors).toBe(0);
  const { clusterId, members } = loadSettings(settings);
  const [{ id, dataDirectory } = expect.fail('there is a member')] = members;
  const member = await SingleMember.open(dataDirectory, { clusterId, memberId: id, memberName: 'n1' });
  await member.apply(compact(0));
  const values = Object.fromEntries([...stateOf(member.machine)].map(([key, { value }]) => [key, value]));
  await member.close();
  return { errors, values };
}

const fileBeside = (directory: string) => path.join(path.dirname(directory), 'saved.snapshot');
const cause = '3 deleted key versions have come back';

test('startup and data check name the cause, and a rescue recovers the directory with a warning', async () => {
  const directory = await hit(true);
  await expect(SingleMember.open(await directories.copy(directory))).rejects.toMatchObject({
    exitCode: ExitCode.DATA,
    message: expect.stringMatching(`${cause}.*; otherwise keep the directory.*quorate data rescue`),
  });
  expect(await runCli(['data', 'check', directory])).toMatchObject({
    code: ExitCode.DATA,
    output: expect.stringContaining(cause),
    errors: expect.stringContaining('quorate data rescue'),
  });
  const rescued = await runCli(['data', 'rescue', directory, fileBeside(directory)]);
  expect(rescued).toMatchObject({ code: 0, errors: expect.stringContaining(cause) });
  // Nothing tells the deleted key from one that has existed all along.
  expect((await restore(fileBeside(directory))).values).toEqual({ updated: 'new', last: 'new', deleted: 'old' });
});

test('a rescue is exact if the Raft log still has its first entry', async () => {
  const directory = await hit(false);
  expect(await runCli(['data', 'rescue', directory, fileBeside(directory)])).toMatchObject({ code: 0, errors: '' });
  expect((await restore(fileBeside(directory))).values).toEqual({ updated: 'new', last: 'new' });
});

test('a backup of such a member is restored with a warning', async () => {
  const directory = await hit(true);
  const store = levelStore(directory);
  await store.open(identity);
  const snapshot = await store.openSnapshot();
  async function* chunks(): AsyncGenerator<Uint8Array, string> {
    yield* snapshot.chunks('file');
    return snapshot.hash();
  }
  const file = fileBeside(directory);
  await writeSnapshot(file, chunks(), { clusterId: 1, savedAt: '2020-01-01T00:00:00Z', version: '0.6.0' });
  await store.close();
  expect(await runCli(['snapshot', 'inspect', file])).toMatchObject({
    code: 0,
    errors: expect.stringContaining(cause),
  });
  expect(await restore(file)).toEqual({
    errors: expect.stringContaining(cause),
    values: { updated: 'new', last: 'new', deleted: 'old' },
  });
});

test('a rescue ignores the obsolete tables that a backup was holding when the member was killed', async () => {
  const directory = await directories.make();
  await withKeys(directory);
  const member = await SingleMember.open(directory);
  await member.store.reclaim(async () => true);
  await member.store.openSnapshot();
  await removeKeys(member);
  await member.trim();
  await member.store.reclaim(async () => true);
  expect(member.store.pinnedBytes()).toBeGreaterThan(0);
  await member.store.sync();
  const killed = await directories.make();
  await cp(directory, killed, { recursive: true });
  await member.close();

  expect(await runCli(['data', 'check', killed])).toMatchObject({ code: 0, errors: '' });
  expect(await runCli(['data', 'rescue', killed, fileBeside(killed)])).toMatchObject({ code: 0, errors: '' });
  expect((await restore(fileBeside(killed))).values).toEqual({ updated: 'new', last: 'new' });
});
