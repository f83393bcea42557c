/** Retention on small volumes, and after it has shrunk. `npm run verify -- disk` uses real file systems. */
import { statSync } from 'node:fs';
import { statfs } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { expect, it, vi } from 'vitest';
import { fitRetention } from '../../../src/server/audit/retention.js';
import { AuditFixture } from './fixture.js';

vi.mock('node:fs/promises', async (original) => ({ ...(await original<object>()), statfs: vi.fn() }));

const KiB = 2 ** 10;
const MiB = 2 ** 20;
const fit = { dataDirectory: tmpdir(), members: 1 };
const defaults = { mode: 'always', fileBytes: 64 * MiB, files: 10, isDefault: true, ...fit } as const;
/** On a volume of 5 MiB, the default retention is 10 files of 64 KiB. */
const retained = { least: 9 * 64 * KiB, most: 14 * 64 * KiB };

function setVolume(blocks: number, free = blocks): void {
  const stats = { type: 0, bsize: 1, blocks, bfree: free, bavail: free, files: 0, ffree: 0 };
  vi.mocked(statfs).mockResolvedValue(stats as Awaited<ReturnType<typeof statfs>>);
}

async function write({ audit }: AuditFixture, kibibytes: number, label: string): Promise<void> {
  for (let i = 0; i < kibibytes; i++) {
    audit.note({ user: 'app', via: 'password' }, { action: 'key put', name: `${label}-${i}-`.padEnd(900, 'x') }, 'ok');
    if (i % 16 === 15) await audit.lines.flush();
  }
  await audit.lines.flush();
}

async function findings({ audit }: AuditFixture): Promise<string[]> {
  const found: string[] = [];
  for (let at = await audit.verifyNext('', 0); at; at = await audit.verifyNext(at.file, 0))
    found.push(...at.findings.map(({ kind }) => kind));
  return found;
}

const bytesOf = ({ files }: AuditFixture) => files.reduce((sum, file) => sum + statSync(file).size, 0);

/** Returns a member that wrote two files of 1 MiB on a large volume, and now finds itself on a small one. */
async function oversized(end: 'stopped' | 'killed', freeBytes = 3 * MiB): Promise<AuditFixture> {
  setVolume(100_000 * MiB);
  const member = new AuditFixture(defaults);
  member.audit.note({ user: 'ann', via: 'password' }, { action: 'key put', name: 'by-ann' }, 'ok');
  await write(member, 1_024, 'old');
  await member.audit.stop();
  member.restart();
  await write(member, 16, 'committed');
  await findings(member);
  await write(member, 1_024, 'new');
  if (end === 'stopped') await member.audit.stop();
  setVolume(5 * MiB, freeBytes);
  member.restart();
  return member;
}

it.each([
  [256, 'the database', 1, 3.1875],
  [1_024, 'the database', 1, 12.75],
  [5_120, 'the database', 1, 64],
  [1, 'the database', 1, 0.0625],
  [256, 'nothing', 1, 19.1875],
  [256, 'nothing', 3, 6.375],
  [1_024, 'nothing', 1, 64],
])('a volume of %i MiB, shared with %s, gives each of %i members files of %d MiB', (size, shared, members, file) => {
  const volume = { totalBytes: size * MiB, holdsData: shared !== 'nothing', members };
  expect(fitRetention(defaults, volume)).toEqual({ files: 10, fileBytes: file * MiB });
});

it.each([
  ['the default shrinks on a small volume', defaults, 5 * MiB, 5 * MiB, true],
  ['the default stays on a large volume that is full', defaults, 100_000 * MiB, 0, false],
  ['the default stays on a volume of unknown size', defaults, 0, 0, false],
  ["the operator's retention is obeyed", { ...defaults, isDefault: false }, 5 * MiB, 5 * MiB, false],
])('%s', async (_, settings, totalBytes, freeBytes, shrinks) => {
  setVolume(totalBytes, freeBytes);
  const member = new AuditFixture(settings);
  await findings(member);
  await write(member, 1_200, 'key');
  expect(await findings(member)).toEqual([]);
  expect(bytesOf(member)).toBeGreaterThan(retained.least);
  expect(bytesOf(member) < retained.most).toBe(shrinks);
});

it.each([
  ['stopped', 3 * MiB],
  ['killed', 3 * MiB],
  ['stopped', 0],
] as const)('an oversized log is cut to its newest entries (%s, %i bytes free)', async (end, freeBytes) => {
  const member = await oversized(end, freeBytes);
  expect(await findings(member)).toEqual([]);
  expect(bytesOf(member)).toBeLessThan(retained.most);
  expect(member.text).toMatch(/by-ann.*new-500-.*new-1023-.*audit trim/s);
  // The cluster has dropped the heads of the deleted files, so a longer retention does not miss them.
  await member.audit.stop();
  setVolume(100_000 * MiB);
  member.restart();
  expect(await findings(member)).toEqual([]);
});

it.each(['stopped', 'killed'] as const)('a member that was %s cuts its log without a quorum', async (end) => {
  const member = await oversized(end);
  member.replica.quorum = false;
  member.audit.start();
  // The deadline is shorter than the minute until the next periodic check.
  await vi.waitFor(() => expect(bytesOf(member)).toBeLessThan(retained.most), 30_000);
  expect(member.text).toContain('new-1023-');
  member.replica.quorum = true;
  expect(await findings(member)).toEqual([]);
});

it('the remainder of a cut file is rotated out, except for the entries of light users', async () => {
  const member = await oversized('stopped');
  await findings(member);
  await write(member, 800, 'later');
  expect(await findings(member)).toEqual([]);
  expect(bytesOf(member)).toBeLessThan(retained.most);
  expect(['by-ann', 'new-1023-'].filter((name) => member.text.includes(name))).toEqual(['by-ann']);
});
