/** Audit log files: tamper detection, false positives and size limits. */
import { appendFileSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { present } from '../../../src/base/assert.js';
import { QuorateError } from '../../../src/base/errors.js';
import type { MemberId } from '../../../src/base/ids.js';
import { limits } from '../../../src/base/limits.js';
import { silentLog } from '../../../src/base/log.js';
import { emptyHead } from '../../../src/core/model/audit-head.js';
import { blockHash, blocksOf, chunkBytes, sealLine } from '../../../src/server/audit/chain.js';
import { DeniedRequests } from '../../../src/server/audit/denied-requests.js';
import { Actor, entryText, TimeField } from '../../../src/server/audit/entry.js';
import { LineBuffer } from '../../../src/server/audit/line-buffer.js';
import { until } from '../../support/until.js';
import { AuditFixture, everything } from './fixture.js';

const ann = { user: 'ann', via: 'password' } as const;

function block({ audit }: AuditFixture, ...names: string[]): Promise<void> {
  for (const name of names) audit.note(ann, { action: 'key put', name }, 'ok', 7);
  return audit.lines.flush();
}

async function findings({ audit }: AuditFixture, sinceMs = 0): Promise<string[]> {
  const found: string[] = [];
  for (let at = await audit.verifyNext('', sinceMs); at; at = await audit.verifyNext(at.file, sinceMs))
    found.push(...at.findings.map(({ kind, firstLine, lastLine }) => `${kind} ${firstLine}-${lastLine}`));
  return found;
}

/** Writes three blocks, each with two lines and a seal, and commits the chain head. */
async function written(): Promise<[AuditFixture, string]> {
  const member = new AuditFixture({ mode: 'always' });
  for (const name of 'abc') await block(member, `${name}-1`, `${name}-2`);
  expect(await findings(member)).toEqual([]);
  return [member, present(member.files[0], 'it has written')];
}

function edit(file: string, change: (lines: string[]) => string[]): void {
  writeFileSync(file, change(readFileSync(file, 'latin1').split(/(?<=\n)/)).join(''));
}

const forged = (lines: string[]) => lines.map((line) => line.replace('b-1', 'x-1'));

function resealed(lines: string[]): string[] {
  let sum = blockHash('');
  return lines.map((line) => {
    if (!line.startsWith('{"seal"')) return sum.update(line) && line;
    const hash = sum.digest('hex');
    sum = blockHash(hash);
    return sealLine(hash);
  });
}

describe.each(['running', 'stopped', 'killed'])('verify detects tampering done while the member was %s', (state) => {
  it.each<[string, (file: string) => void, RegExp]>([
    ['a changed line', (file) => edit(file, forged), /^changed 4-6$/],
    ['a removed line', (file) => edit(file, (lines) => lines.toSpliced(3, 1)), /^changed 4-5$/],
    ['a removed first block', (file) => edit(file, (lines) => lines.slice(3)), /^changed 1-3$/],
    ['a truncated tail', (file) => edit(file, (lines) => lines.slice(0, 6)), /^cut 7-9$/],
    ['a removed file', (file) => rmSync(file), /^missing 1-9$/],
    ['a rewritten chain', (file) => edit(file, (lines) => resealed(forged(lines))), /^(rewritten 1-9|changed 10-11)$/],
  ])('%s, even after new chain heads are committed', async (_what, tamper, expected) => {
    const [member, file] = await written();
    if (state === 'stopped') await member.audit.stop();
    tamper(file);
    if (state !== 'running') member.restart();
    for (const name of ['later', 'last']) {
      await block(member, name);
      expect((await findings(member)).join()).toMatch(expected);
      expect(member.text).toContain(name);
      await member.audit.stop();
      member.restart();
    }
    expect(await findings(member, Date.now() + 1_000)).toEqual([]);
  });
});

it('detects lines appended to a closed file, and a planted file', async () => {
  const [member, file] = await written();
  await member.audit.stop();
  edit(file, (lines) => resealed([...lines, ...lines.slice(0, 3)]));
  writeFileSync(path.join(member.directory, '20200101T000000.000Z.jsonl'), '');
  member.restart();
  expect(await findings(member)).toEqual(['unknown 0-0', 'added 10-12']);
});

it.each([
  ['nothing', ''],
  ['a torn line', '{"time":"20'],
  ['a hole before a seal', `${'\0'.repeat(4_096)}"}\n${sealLine('1'.repeat(64))}`],
])('does not mistake a crash that leaves %s for tampering, and protects the preceding lines', async (_what, tail) => {
  const [member, file] = await written();
  await block(member, 'd-1');
  appendFileSync(file, tail);
  member.restart();
  expect(await findings(member)).toEqual([]);
  expect((await member.summaries()).at(-1)).toMatch(/audit recover .* 2 lines after line 9/);
  edit(file, (lines) => lines.slice(0, 9));
  expect(await findings(member)).toEqual(['cut 10-11']);
});

it('writes times, revisions and arbitrary text as ASCII-only JSON', () => {
  const [time, text] = [new TimeField(), 'ä"\\\n\u001b😀'];
  for (const revision of [1, 999, 1_000, 1_007, 2_000, 1_999, 2 ** 40]) {
    const line =
      time.at(1e12 + revision) +
      entryText(new Actor('n1', { ...ann, user: text }), { action: 'a', detail: text }, 'ok', revision);
    expect(line).toMatch(/^[ -~]+\n$/);
    expect(JSON.parse(line)).toMatchObject({
      time: new Date(1e12 + revision).toISOString(),
      user: text,
      detail: text,
      revision,
    });
  }
});

it('reads a seal across any chunk boundary', async () => {
  const [, file] = await written();
  for (const before of [-1, 0, 1, 40, 75, 76, 77]) {
    edit(file, () => resealed([`${'x'.repeat(chunkBytes - before - 1)}\n`, '{"seal"', 'y\n', '{"seal"']));
    const seen = [];
    for await (const { isValid, lines } of blocksOf(file)) seen.push(isValid && lines);
    expect(seen).toEqual([2, 4]);
  }
});

it('rotates files, keeps them private, and does not let a planted file hide a removal', async () => {
  const member = new AuditFixture({ mode: 'always', fileBytes: 100 });
  for (const name of 'abcdef') await block(member, name);
  expect(await findings(member)).toEqual([]);
  expect((await member.entries()).map(({ name }) => name)).toEqual(['e', 'f']);
  expect(member.replica.machine.auth.auditHeads.size).toBe(2);
  expect([member.directory, ...member.files].map((each) => statSync(each).mode & 0o777)).toEqual([0o700, 0o600, 0o600]);
  rmSync(present(member.files[0], 'two are kept'));
  for (const day of '12')
    writeFileSync(path.join(member.directory, `2999010${day}T000000.000Z.jsonl`), 'x'.repeat(999));
  expect(await findings(member)).toEqual(['missing 1-2', 'unknown 0-0', 'unknown 0-0']);
});

describe("a user's flood", () => {
  const start = () => new AuditFixture({ mode: 'always', fileBytes: 8_000, files: 2 });
  const note = ({ audit }: AuditFixture, name: string) =>
    audit.note({ user: 'bob', via: 'password' }, { action: 'key put', name }, 'ok', 7);
  const namesOf = async (member: AuditFixture, who: string) => (await member.entries({ who })).map(({ name }) => name);
  async function flood(member: AuditFixture, files: number): Promise<void> {
    for (let file = 0; file < files; file++) {
      await block(member, ...Array.from({ length: 100 }, (_, n) => `flood-${n}`));
      await findings(member);
    }
  }

  it("does not rotate out other users' entries, which stay tamper-evident", async () => {
    const member = start();
    note(member, 'first');
    await flood(member, 3);
    note(member, 'second');
    await flood(member, 3);
    await member.audit.stop();
    member.restart();
    note(member, 'third');
    await flood(member, 1);
    expect(await namesOf(member, 'bob')).toEqual(['first', 'second', 'third']);
    expect((await namesOf(member, 'ann')).length).toBeLessThanOrEqual(200);
    expect(await findings(member)).toEqual([]);
    expect(member.replica.machine.auth.auditHeads.size).toBe(member.files.length);
    const excerpt = present(member.files[0], 'the excerpt sorts first');
    edit(excerpt, (lines) => lines.slice(1));
    expect(await findings(member)).toEqual(['changed 1-2']);
    rmSync(excerpt);
    expect(await findings(member)).toEqual(['missing 1-3']);
  });

  it('does not make forged entries look genuine', async () => {
    const member = start();
    note(member, 'b-1');
    await flood(member, 1);
    edit(present(member.files[0], 'it has written'), (lines) => resealed(forged(lines)));
    await flood(member, 3);
    expect(await namesOf(member, 'bob')).toEqual([]);
  });

  it('keeps the excerpt if the member is killed before the cluster knows it', async () => {
    const member = start();
    note(member, 'first');
    await flood(member, 2);
    const submit = vi.spyOn(member.replica, 'submit').mockImplementation((_command, _id, _deadline, done) => {
      done(new QuorateError('MEMBER_STOPPING', 'killed'), undefined);
      return { cancel() {} };
    });
    await block(member, 'next file');
    await findings(member).catch(() => {});
    expect(member.files.filter((file) => file.endsWith('.kept'))).toHaveLength(1);
    submit.mockRestore();
    member.restart();
    expect(await findings(member)).toEqual([]);
    await flood(member, 3);
    expect(await namesOf(member, 'bob')).toEqual(['first']);
  });
});

it('commits the chain head every minute if it changed, and drops heads from other clusters', async () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  onTestFinished(() => void vi.useRealTimers());
  const [member] = await written();
  const { replica, audit } = member;
  const { auth } = replica.machine;
  const before = [auth.revision, replica.machine.revision, replica.submitted.length + 1];
  audit.start();
  await findings(member);
  replica.apply({ kind: 'auditHeads', member: 99 as MemberId, heads: [emptyHead('x')], oldest: '', gone: [] });
  expect(auth.auditHeads.size).toBe(2);
  await block(member, 'd');
  vi.advanceTimersByTime(60_000);
  await until('the head has moved', () => auth.auditHeads.all().every(({ head }) => head.lines === 11));
  expect([auth.revision, replica.machine.revision, replica.submitted.length]).toEqual(before);
});

it('accepts chain heads only from members', async () => {
  const { replica } = new AuditFixture();
  const command = { kind: 'auditHeads', member: replica.memberId, heads: [], oldest: 'z', gone: [] } as const;
  const outcome = await new Promise((resolve) =>
    replica.submit(command, '', performance.now() + 9_000, (_error, it) => resolve(it)),
  );
  expect(outcome).toMatchObject({ result: { reason: 'PERMISSION_DENIED' } });
});

it('lists each line once across pages, chunks and files', async () => {
  const member = new AuditFixture({ mode: 'always', fileBytes: 200_000 });
  const names = Array.from({ length: 4_000 }, (_, at) => `key-${at}`);
  for (const at of [0, 2_500]) await block(member, ...names.slice(at, at + 2_500));
  const seen: string[] = [];
  let pageToken = '';
  do {
    const page = await member.audit.list({ ...everything, limit: 9_999, pageToken });
    expect(page.entries.length).toBeLessThanOrEqual(limits.auditPageEntries);
    seen.push(...page.entries.map(({ name }) => name));
    pageToken = page.nextPageToken;
  } while (pageToken !== '');
  expect(seen.reverse()).toEqual(names);
  await expect(member.entries({ pageToken: '../x:1' })).rejects.toMatchObject({ reason: 'INVALID_PAGE_TOKEN' });
});

it('filters by name, including ranges that contain the name, and by time', async () => {
  const member = new AuditFixture({ mode: 'always' });
  await block(member, 'a/1', 'a/*', 'a c', 'b/%C3%A4', 'ab');
  const named = async (what: string) => (await member.entries({ what })).map(({ name }) => name);
  expect(await named('a/*')).toEqual(['a/1', 'a/*', 'a c']);
  expect(await named('b/ä')).toEqual(['a c', 'b/%C3%A4']);
  await expect(named('*/1')).rejects.toMatchObject({ reason: 'INVALID_FIELD' });
  expect(await member.entries({ sinceMs: Date.now() + 1 })).toEqual([]);
});

it('survives a disk error and records the gap', async () => {
  const member = new AuditFixture({ mode: 'always' });
  writeFileSync(member.directory, 'in the way');
  await block(member, 'a', 'b');
  await expect(member.entries()).rejects.toMatchObject({ reason: 'AUDIT_UNREADABLE' });
  rmSync(member.directory);
  await block(member, 'c');
  expect(await member.summaries()).toEqual([
    'ann: key put c ok',
    expect.stringContaining('audit gap 2 lines were lost'),
  ]);
  expect(await findings(member)).toEqual([]);
});

it('bounds its buffer while the disk is stuck, and warns once', async () => {
  const warn = vi.fn();
  const append = vi.fn(() => new Promise<void>(() => {}));
  const lines = new LineBuffer({ append }, new Actor('n1', ann), { ...silentLog, warn });
  const entry = 'x'.repeat(limits.auditBufferBytes / 16);
  for (let count = 0; count < 100; count++) {
    lines.add(entry);
    await new Promise(setImmediate);
  }
  expect([append.mock.calls.length, lines.lost, warn.mock.calls.length]).toEqual([1, 100 - 1 - 16, 1]);
});

it('aggregates a flood of denials into a few counted lines, and still records named users', () => {
  const lines: { count?: number }[] = [];
  const denials = new DeniedRequests((text) => lines.push(JSON.parse(`{${text}`)));
  const flood = (): void => {
    lines.length = 0;
    for (let at = 0; at < 3_000; at++)
      denials.add(
        new Actor('n1', { via: 'anonymous', from: `a${at % 99}` }),
        { action: 'key put', name: `k${at}` },
        'LOGIN_REQUIRED',
      );
    denials.add(new Actor('n1', ann), { action: 'key put', name: 'hers' }, 'PERMISSION_DENIED');
    denials.endMinute();
    expect(lines.reduce((sum, { count = 1 }) => sum + count, 0)).toBe(3_001);
  };
  flood();
  flood();
  expect(lines.length).toBeLessThan(20);
  expect(lines).toContainEqual(expect.objectContaining({ name: 'hers' }));
});
