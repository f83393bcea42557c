import { beforeEach, expect, it } from 'vitest';
import type { Command } from '../../../src/core/machine/commands/all.js';
import { replaySince } from '../../../src/core/machine/replay-levels.js';
import type { ProposalTerms } from '../../../src/core/model/proposal.js';
import { isSuspended } from '../../../src/core/model/releases/release.js';
import { publish, putService, rollback } from './builders.js';
import { WALL } from './driver.js';
import { begin, changes, evidence, move, ReleaseDriver } from './release-builders.js';

const untilMs = WALL + 3_600_000;
const freeze: Command = {
  kind: 'putNamespace',
  namespace: 'prod',
  change: {},
  freeze: { reason: 'incident', author: 'ann', untilMs },
};
let driver: ReleaseDriver;

function propose(text: string, terms: Partial<ProposalTerms> = {}): Command {
  return {
    ...publish(changes({ a: text })),
    kind: 'propose',
    terms: { atMs: 0, untilMs: 0, approvals: 0, override: '', ...terms },
    replaces: 0,
  };
}

function due(id: number): Command {
  return { kind: 'proposalMove', move: 'due', id, names: [], nowMs: WALL + driver.clock };
}

const stableText = (key: string) => Buffer.from(driver.machine.config('prod', key)?.value ?? []).toString();

beforeEach(() => {
  driver = new ReleaseDriver();
  for (const a of ['1', '2']) driver.run(publish(changes({ a })));
});

it.each<[string, Command]>([
  ['a put', publish(changes({ b: 'x' }))],
  ['a deletion', publish(changes({ a: null }))],
  ['a release', begin({ a: 'x' })],
  ['a proposal that needs no approval', propose('x')],
  ['a temporary change', propose('x', { untilMs: 2 * untilMs })],
  ['a schema', { kind: 'putSchema', namespace: 'prod', pattern: '*', text: '{}' }],
  ['a purge', { kind: 'configPurge', namespace: 'prod', documents: [] }],
  ['service settings', putService({})],
])('stops %s until its end', (_what, command) => {
  driver.run(freeze);
  const { revision } = driver.machine;
  driver.clock = untilMs - WALL - 1;
  expect(driver.rejected(command)).toMatchObject({ reason: 'NAMESPACE_FROZEN', metadata: { namespace: 'prod' } });
  expect(driver.machine.revision).toBe(revision);
  driver.clock++;
  expect(driver.run(command).kind).not.toBe('error');
});

it('allows rollbacks and overrides, but not a rollback to a version that was never stable', () => {
  driver.run(move(driver.begin({ a: 'aborted' }), 'BACK'));
  driver.run(freeze);
  expect(driver.rejected(rollback('prod/a', 3)).reason).toBe('NAMESPACE_FROZEN');
  driver.ok(rollback('prod/a', 1), 'configPublish');
  driver.ok(propose('fix', { override: 'fire' }), 'configPublish');
  expect(stableText('a')).toBe('fix');
  expect(driver.rebuilt().rules.freezeOf('prod', WALL)).toEqual({
    reason: 'incident',
    author: 'ann',
    sinceMs: WALL,
    untilMs,
  });
});

it('holds a healthy release, which advances after the freeze', () => {
  const id = driver.begin({ a: 'new' });
  driver.run(freeze);
  for (const to of ['NEXT', 'FINISH'] as const) expect(driver.rejected(move(id, to)).reason).toBe('NAMESPACE_FROZEN');
  for (let round = 0; round < 20; round++) expect(driver.analyze(id, evidence()).admissions).toHaveLength(1);
  driver.run({ ...freeze, freeze: null });
  expect(driver.analyze(id, evidence()).admissions).toHaveLength(2);
});

it('lets canary analysis roll back, and people pause and abort but not resume', () => {
  const [bad, paused] = [driver.begin({ a: 'new' }), driver.begin({ b: 'new' })];
  driver.run(freeze);
  expect(driver.analyze(bad, evidence({ refused: 1 })).state).toBe('TAKEN_BACK');
  driver.ok(move(paused, 'HOLD'), 'configPublish');
  expect(driver.rejected(move(paused, 'RESUME')).reason).toBe('NAMESPACE_FROZEN');
  driver.ok(move(paused, 'BACK'), 'configPublish');
});

it.each([
  [replaySince.frozenRetries, true],
  [replaySince.frozenRetries - 1, false],
])('at feature level %i, stops a retry that was decided before it: %s', (level, staysSuspended) => {
  driver = Object.assign(new ReleaseDriver(), { level });
  const id = driver.begin({ a: 'new' });
  const { chosen, rest } = evidence();
  const found = { verdict: 'UNSURE', why: '', chosen, rest, canaries: [], values: [], leastMs: 0 } as const;
  const act = (kind: 'suspend' | 'resume') =>
    driver.analyze(id, evidence(), { decision: { ...found, action: { kind } } });
  act('suspend');
  driver.run(freeze);
  expect(isSuspended(act('resume'))).toBe(staysSuspended);
});

it('postpones a scheduled change, and publishes it after the freeze', () => {
  driver.run(freeze);
  const { revision: id } = driver.outcome(propose('later', { atMs: WALL + 5 }));
  driver.clock = 5;
  const { revision } = driver.outcome(due(id));
  expect(driver.outcome(due(id)).revision).toBe(revision);
  expect(driver.machine.proposals.get(id)).toMatchObject({ state: 'WAITING', why: '["heldByFreeze","prod"]' });
  driver.clock = untilMs - WALL;
  driver.run(due(id));
  expect(driver.machine.proposals.get(id)).toMatchObject({ state: 'PUBLISHED', why: '' });
  expect(stableText('a')).toBe('later');
});

it('still reverts a temporary change on time', () => {
  const { revision: id } = driver.outcome(propose('temporary', { untilMs: WALL + 5 }));
  driver.run(freeze);
  driver.clock = 5;
  driver.run(due(id));
  expect(stableText('a')).toBe('2');
});

it.each([19, 20])('checks validity, the policy, the freeze and the quota in this order at level %i', (level) => {
  driver = new ReleaseDriver();
  driver.level = level;
  const rules = {
    steps: [],
    conditions: [],
    bakeMs: 0,
    requireRelease: true,
    requireSignal: false,
    protectInUse: false,
  };
  driver.run({ ...freeze, policy: { pattern: 'guarded', rules } });
  driver.run({ kind: 'putQuota', scope: 'namespace', name: 'prod', limits: { documents: 0 }, unset: [] });
  const commands = [
    putService({}, 7),
    rollback('prod/a', 1),
    publish(changes({ guarded: 'x' })),
    publish(changes({ a: 'x' })),
  ];
  expect(commands.map((command) => driver.rejected(command).reason)).toEqual([
    'VERSION_MISMATCH',
    'VERSION_NOT_FOUND',
    'RELEASE_REQUIRED',
    'NAMESPACE_FROZEN',
  ]);
});

it.each([
  [19, 25, undefined, 'configPublish'],
  [20, 23, undefined, 'configPublish'],
  [20, 25, undefined, 'error'],
  [20, 25, 'fire', 'configPublish'],
])('at level %i, undoing a creation after %i hours with override %s results in %s', (level, hours, override, kind) => {
  driver = new ReleaseDriver();
  driver.level = level;
  driver.run({ ...publish(changes({ a: '1' })), publishedAtMs: WALL - hours * 3_600_000 });
  driver.run(freeze);
  const undo = publish(changes({ a: null }).map((change) => ({ ...change, restores: 0 })));
  expect(driver.run({ ...undo, override }).kind).toBe(kind);
});
