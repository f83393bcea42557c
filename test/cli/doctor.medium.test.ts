/** The production checks of `quorate doctor`. test/deploy/production.verify.ts follows the whole checklist. */
import { writeFileSync } from 'node:fs';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { z } from 'zod';
import { KNOWN_LEVEL } from '../../src/base/levels.js';
import { examineCluster } from '../../src/cli/doctor/cluster.js';
import { noteEndOfLife } from '../../src/cli/doctor/end-of-life.js';
import type { Finding } from '../../src/cli/doctor/findings.js';
import { examineProduction } from '../../src/cli/doctor/production.js';
import { checkQuorum, checkSafeguards } from '../../src/cli/doctor/safeguards.js';
import { connect, type MemberStatus } from '../../src/client/index.js';
import { type MemberView, memberViews } from '../../src/terminal/connect/member-views.js';
import { httpGet } from '../support/http-get.js';
import { workplace } from './workplace.js';

const { quorate, address, api } = workplace();
const servers = () => ({ endpoints: [address()], tls: undefined });
const hourMs = 3_600_000;

beforeEach(async () => {
  api().replica.level = KNOWN_LEVEL;
  api().replica.advance(1);
  await quorate('config put prod/web/limit 1');
});

async function findings(check: Finding['check'], flags = '--production'): Promise<Finding[]> {
  const { output, errors } = await quorate(`doctor --json --timeout 1m ${flags}`);
  expect(output, errors).not.toBe('');
  const all: Finding[] = JSON.parse(output).findings;
  return all.filter((each) => each.check === check);
}

const states = async (check: Finding['check'], flags?: string) =>
  (await findings(check, flags)).map(({ state }) => state);

/** Runs the commands in the advice. */
async function followAdvice(check: Finding['check'], flags = ''): Promise<void> {
  for (const { advice = '' } of await findings(check, `--production ${flags}`)) {
    const { code, errors } = await quorate(`${/quorate ([^"]+)/.exec(advice)?.[1]} ${flags}`);
    expect(code, errors).toBe(0);
  }
}

it('skips the checklist on loopback, unless --production makes it a gate', async () => {
  const plain = await quorate('doctor --timeout 1m');
  expect([plain.code, plain.output]).toEqual([0, expect.not.stringContaining('authentication')]);
  const { code, output } = await quorate('doctor --timeout 1m --production');
  expect(code).toBe(4);
  for (const check of ['auth', 'backups', 'certificates', 'monitoring', 'probes', 'quorum', 'quotas', 'releases'])
    expect(output).toMatch(new RegExp(`^warning +${check} [^]*^  ${check}: .*quorate `, 'm'));
});

it('checks a cluster with a remote member by default, and only warns', async () => {
  const remote = { name: 'far', address: 'far.example.com:7101', learner: true, status: undefined };
  const members = [...(await memberViews(servers(), 60_000, false)), remote];
  const found = await examineProduction(servers(), members, { timeoutMs: 60_000, isStrict: false });
  expect(found).toContainEqual(expect.objectContaining({ check: 'auth', state: 'warning' }));
  expect(found).toContainEqual(expect.objectContaining({ check: 'releases', state: 'ok' }));
  expect(found.filter(({ state }) => state === 'failure')).toEqual([]);
});

it('the advice on quotas fixes them', async () => {
  await quorate('quota set default-namespace --documents 5');
  expect(await states('quotas')).toEqual(['warning', 'warning']);
  await followAdvice('quotas');
  expect(await states('quotas')).toEqual(['ok']);
});

describe('Node.js past its end of life', () => {
  it.each([
    ['20.20.2', '2026-04-29', false],
    ['20.20.2', '2026-05-01', true],
    ['25.1.0', '2026-12-31', true],
    ['22.1.0', '2026-12-31', false],
    ['22.1.0', '2027-05-01', true],
    ['99.0.0', '2027-05-01', false],
    ['', '2027-05-01', false],
  ])('"%s" on %s: %s', (version, day, isNoted) => {
    expect(noteEndOfLife([], version, Date.parse(day))).toHaveLength(Number(isNoted));
  });

  it('is noted for the members and the CLI, and fails no check', async () => {
    const runOn = (value: string) => void Object.defineProperty(process.versions, 'node', { value });
    const actual = process.versions.node;
    onTestFinished(() => runOn(actual));
    runOn('99.0.0');
    const supported = await quorate('doctor --timeout 1m --production');
    runOn('21.7.3');
    const { output, errors } = await quorate('doctor --timeout 1m --production');
    for (const subject of ['n1', 'this machine'])
      expect(output).toMatch(new RegExp(`^note +versions +${subject} +Node.js 21.7.3 reached its end of life`, 'm'));
    expect(output).toMatch(/^Note: .*no security fixes.*\nWhat to do:/m);
    expect(errors).toMatch(/\d+ checks failed/);
    expect(errors).toBe(supported.errors);
  });
});

it('notices a scrape', async () => {
  expect(await states('monitoring')).toEqual(['warning']);
  await httpGet(`http://${address()}/metrics`);
  expect(await states('monitoring')).toEqual(['ok']);
});

it('reports anonymous write access, and never passes a check that was denied', async () => {
  writeFileSync('password', 'a long password', { mode: 0o600 });
  const asRoot = '--user root --password-file password';
  for (const grant of ['service read prod', 'config write prod']) await quorate(`grant anonymous ${grant}`);
  await quorate('user add ann --new-password-file password');
  await quorate('auth enable --yes --new-password-file password');
  expect(await findings('auth', `--production ${asRoot}`)).toMatchObject([
    { found: expect.stringContaining('config write prod') },
  ]);
  expect(await findings('quotas', '--production --user ann --password-file password')).toMatchObject([
    { state: 'warning', found: expect.stringContaining('not checked') },
  ]);
  await followAdvice('auth', asRoot);
  expect(await states('auth', `--production ${asRoot}`)).toEqual(['ok']);
});

it('a service needs a mandatory release and a health signal', async () => {
  const client = connect({ endpoints: address(), consumer: { service: 'prod/web', instance: 'w1' } });
  onTestFinished(() => client.close());
  await client.config.bind('prod', { key: 'web/limit' }, z.unknown()).ready();
  const found = async () => (await findings('releases')).map(({ of, found }) => `${of}: ${found}`);
  const unguarded = ['prod/web: a change can reach all its consumers at once'];
  await expect.poll(found).toEqual(unguarded);
  await followAdvice('releases');
  expect(await found()).toEqual(['prod/web: its canaries have no health signal']);
  await quorate("config policy put 'prod/web/*' --to 1");
  expect(await found()).toEqual(unguarded);
});

it.each([
  ['ok', ['a:1', 'b:1', 'c:1']],
  ['ok', ['a:1', 'a:2', 'b:1', 'b:2', 'c:1']],
  ['warning', ['a:1']],
  ['warning', ['a:1', 'b:1']],
  ['warning', ['a:1', 'a:2', 'b:1']],
  ['warning', ['a:1', 'a:2', 'b:1', 'c:1']],
  ['warning', ['127.0.0.1:1', '127.0.0.2:1', '[::1]:1']],
])('the quorum check is %s for voters at %j', (state, addresses) => {
  const voters = addresses.map((address) => ({ name: address, address, status: undefined }));
  const learner = { name: 'far', address: 'far:1', status: undefined, learner: true };
  expect(checkQuorum([...voters, learner]).state).toBe(state);
});

describe("the members' safeguards", () => {
  type Safeguards = NonNullable<MemberStatus['safeguards']>;
  const now = 1_000 * hourMs;
  const good = {
    backupIntervalMs: hourMs,
    lastBackupMs: now - hourMs,
    lastScrapeMs: now,
    restrictsChecks: true,
    nodeVersion: '',
  };

  async function membersWith(...changes: Partial<Safeguards>[]): Promise<MemberView[]> {
    const views = await memberViews(servers(), 60_000, false);
    return changes.flatMap((change) =>
      views.map(({ status, ...view }) => ({
        ...view,
        status: status && { ...status, wallClockMs: now, safeguards: { ...good, ...change } },
      })),
    );
  }

  it.each<[Partial<Safeguards>[], string[]]>([
    [[{}, {}], []],
    [[{}, { backupIntervalMs: 0, lastBackupMs: 0 }], []],
    [[{ backupIntervalMs: 0, lastBackupMs: 0 }], ['backups']],
    [[{ lastBackupMs: 0 }], ['backups']],
    [[{ lastBackupMs: now - 3 * hourMs }], ['backups']],
    [[{}, { lastScrapeMs: now - hourMs }], ['monitoring']],
    [[{}, { restrictsChecks: false }], ['probes']],
  ])('%j warns about %j', async (changes, checks) => {
    const found = checkSafeguards(await membersWith(...changes));
    expect(found.filter(({ state }) => state !== 'ok').map(({ check }) => check)).toEqual(checks);
  });
});

it('names the CPU of a starved member, and not the mean of its late syncs', async () => {
  const cpu = { waitShare: 0.88, estimated: false, quotaCores: 0.1, throttledShare: 0.93 };
  const starved = (await memberViews(servers(), 60_000, false)).map((view) => ({
    ...view,
    status: view.status && { ...view.status, syncMeanMs: 47.5, recentSyncMs: 0.3, cpu },
  }));
  expect(examineCluster(starved).filter(({ check }) => check === 'cpu' || check === 'disk')).toMatchObject([
    { check: 'disk', state: 'ok', found: expect.stringContaining('fsync takes 0.3 ms') },
    { check: 'cpu', state: 'warning', found: expect.stringContaining('0.1 cores ran out in 93% of periods') },
  ]);
});
