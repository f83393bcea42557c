/** Proposals whose layers or dependents change while they wait or are in effect. */
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { QuorateError } from '../../../src/base/errors.js';
import { silentLog } from '../../../src/base/log.js';
import type { ConfigClient, ProposeOptions } from '../../../src/client/index.js';
import type { Alarm } from '../../../src/replica/monitor/alarms.js';
import { mergeAndCheck } from '../../../src/server/config/merge-and-check.js';
import { ProposalSchedule } from '../../../src/server/config/proposal-schedule.js';
import { password, startMember } from '../secrets/fixture.js';
import { configMember, outcomeText } from './config-member.js';

const { api, client, overtakenBy, quorate } = configMember();
const [layer, app, other] = ['base/all', 'prod/app', 'prod/other'];
const hourMs = 3_600_000;
let config: ConfigClient;
let schedule: ProposalSchedule;
let aheadMs: number;
let alarms: readonly Alarm[];
let merge: typeof mergeAndCheck;
let hasClocks: boolean;
const logError = vi.fn();

beforeEach(async () => {
  config = client().config;
  await config.publish([
    { name: layer, put: { a: 1 } },
    { name: app, put: { b: 1 }, layers: [layer] },
  ]);
  const { replica } = api();
  [aheadMs, alarms] = [0, []];
  [merge, hasClocks] = [mergeAndCheck, true];
  logError.mockClear();
  schedule = new ProposalSchedule({
    replica: Object.assign(replica, { leadsSinceMs: 0 }),
    audit: { note: vi.fn() },
    log: { ...silentLog, error: logError },
    queryClocks: async () => new Map(hasClocks ? replica.members.map(({ name }) => [name, Date.now() + aheadMs]) : []),
    merge: (...args) => merge(...args),
    now: () => performance.now() + aheadMs,
    alarms: {
      set(_kind, raised) {
        alarms = raised;
      },
    },
  });
});

function twoHoursPass(): Promise<void> {
  aheadMs += 2 * hourMs;
  return schedule.round();
}

const json = async (name = app) => (await config.get(name))?.json();
const editApp = (own: object) => config.put(app, own, { part: 'own' });
const propose = async (options: ProposeOptions) =>
  (await config.proposals.propose([{ name: layer, put: { a: 2 } }], options)).id;

describe('a temporary change of a layer', () => {
  let id: number;
  beforeEach(async () => {
    id = await propose({ until: '+1h' });
  });

  it('is undone on time after a dependent was edited, and the edit stays', async () => {
    await editApp({ b: 2 });
    expect(await config.proposals.get(id)).toMatchObject({ state: 'TEMPORARY', why: '' });
    await twoHoursPass();
    expect([await json(layer), await json()]).toEqual([{ a: 1 }, { a: 1, b: 2 }]);
    expect((await config.get(app))?.revision).toBe((await config.get(layer))?.revision);
    expect((await config.proposals.get(id)).state).toBe('EXPIRED');
  });

  it('is undone in newly added dependents, and does not restore a deleted one', async () => {
    await config.put(other, { c: 1 }, { layers: [layer] });
    await config.put('dev/top', { d: 1 }, { layers: [other] });
    await config.delete(app);
    await twoHoursPass();
    expect([await json('dev/top'), await json()]).toEqual([{ a: 1, c: 1, d: 1 }, undefined]);
  });

  it('does not touch a document that has dropped the layer', async () => {
    await config.put(app, { mine: 1 }, { part: 'whole' });
    await twoHoursPass();
    expect([await json(layer), await json()]).toEqual([{ a: 1 }, { mine: 1 }]);
  });

  it('is merged again when an edit races with its withdrawal', async () => {
    overtakenBy(() => editApp({ b: 3 }));
    expect((await config.proposals.withdraw(id)).state).toBe('EXPIRED');
    expect(await json()).toEqual({ a: 1, b: 3 });
  });

  it.each([
    ['promote', 2],
    ['abort', 1],
  ])('raises an alarm while a dependent is in a release, and is undone after "%s"', async (verb, b) => {
    await config.release(app, { b: 2 }, { part: 'own', steps: [{ count: 1 }] });
    await twoHoursPass();
    const reason = expect.stringMatching(/overdue: prod\/app is in release \d+/);
    expect(await config.proposals.get(id)).toMatchObject({ state: 'TEMPORARY', why: reason });
    expect(await outcomeText(config.proposals.withdraw(id))).toMatch(/^UNDO_BLOCKED/);
    const { revision } = api().replica.machine;
    await twoHoursPass();
    expect(api().replica.machine.revision).toBe(revision);
    expect(alarms).toMatchObject([{ kind: 'undo', message: expect.stringContaining(`proposal ${id} is overdue`) }]);
    expect(logError).toHaveBeenCalledOnce();
    expect((await quorate(`config ${verb} ${app}`)).code).toBe(0);
    await twoHoursPass();
    expect([await json(), alarms]).toEqual([{ a: 1, b }, []]);
  });

  it.each([
    [
      'the member is short of memory',
      () => (merge = () => Promise.reject(new QuorateError('OVERLOADED', 'no memory'))),
    ],
    ['too few members report their clocks', () => (hasClocks = false)],
  ])('raises an alarm while %s, and is undone afterwards', async (_cause, obstruct) => {
    await schedule.round();
    obstruct();
    await twoHoursPass();
    expect(alarms).toEqual([]);
    aheadMs += 5_000;
    await schedule.round();
    expect(alarms).toMatchObject([{ kind: 'undo', message: expect.stringContaining(`proposal ${id} is overdue`) }]);
    [merge, hasClocks] = [mergeAndCheck, true];
    await twoHoursPass();
    expect([await json(), alarms]).toEqual([{ a: 1, b: 1 }, []]);
  });

  it('raises an alarm while an attempt hangs', async () => {
    let proceed: (() => void) | undefined;
    merge = (...args) => new Promise<void>((resolve) => (proceed = resolve)).then(() => mergeAndCheck(...args));
    const attempt = twoHoursPass();
    await expect.poll(() => proceed).toBeDefined();
    for (let round = 0; round < 2; round++) {
      aheadMs += 5_000;
      if (schedule.isDue) await schedule.round();
    }
    expect(alarms).toHaveLength(1);
    proceed?.();
    await attempt;
    expect([await json(), alarms]).toEqual([{ a: 1, b: 1 }, []]);
  });

  it('does not violate a schema, and records why without quoting the dependent or its schema', async () => {
    await editApp({ b: 2 });
    await config.schemas.put(app, { properties: { a: { enum: [2, 'hidden'] } } });
    await twoHoursPass();
    const { why } = await config.proposals.get(id);
    expect(why).toContain('prod/app would no longer match its schema');
    expect(why).not.toContain('hidden');
    await config.schemas.delete(app);
    await twoHoursPass();
    expect(await json()).toEqual({ a: 1, b: 2 });
  });

  it('does not overwrite a newer version of the layer, and logs an error', async () => {
    await config.put(layer, { a: 3 });
    await twoHoursPass();
    expect([await json(), alarms]).toEqual([{ a: 3, b: 1 }, []]);
    expect(logError).toHaveBeenCalledWith(expect.anything(), expect.stringContaining('the change was not reverted'));
  });

  it('overlaps with a temporary change of a dependent, and both are undone', async () => {
    const overrides = [{ name: app, put: { b: 9 }, part: 'own' as const }];
    await config.proposals.propose(overrides, { until: '+3h' });
    await twoHoursPass();
    expect(await json()).toEqual({ a: 1, b: 9 });
    expect(await outcomeText(config.proposals.propose(overrides, { until: '+9h' }))).toContain('has a temporary value');
    await twoHoursPass();
    expect(await json()).toEqual({ a: 1, b: 1 });
  });
});

it('a temporary layer is deleted once it has no dependents', async () => {
  await config.proposals.propose([{ name: 'base/new', put: { n: 1 } }], { until: '+1h' });
  await config.put(other, {}, { layers: ['base/new'] });
  await twoHoursPass();
  expect(alarms).toHaveLength(1);
  await config.delete(other);
  await twoHoursPass();
  expect([await json('base/new'), alarms]).toEqual([undefined, []]);
});

describe('a scheduled change', () => {
  it('of a layer is merged into the dependents that exist at publication time', async () => {
    const id = await propose({ at: '+1h', until: '+3h' });
    await editApp({ b: 2 });
    await config.put(other, { c: 1 }, { layers: [layer] });
    await twoHoursPass();
    expect([await json(), await json(other)]).toEqual([
      { a: 2, b: 2 },
      { a: 2, c: 1 },
    ]);
    expect((await config.proposals.get(id)).changes).toHaveLength(3);
    await twoHoursPass();
    expect(await json(other)).toEqual({ a: 1, c: 1 });
  });

  it("of a dependent uses the layer's value at publication time", async () => {
    await config.proposals.propose([{ name: app, put: { b: 2 }, part: 'own' }], { at: '+1h' });
    await config.put(layer, { a: 3 });
    await twoHoursPass();
    expect(await json()).toEqual({ a: 3, b: 2 });
  });

  it('becomes outdated if a new dependent would violate its schema', async () => {
    const id = await propose({ at: '+1h' });
    await config.put(other, {}, { layers: [layer] });
    await config.schemas.put(other, { properties: { a: { const: 1 } } });
    await twoHoursPass();
    expect([(await config.proposals.get(id)).state, await json()]).toEqual(['OUTDATED', { a: 1, b: 1 }]);
  });
});

it('an approval publishes a layer and a secret although another team has edited a dependent', async () => {
  const root = await startMember();
  await root.config.put(layer, { a: 1 });
  await root.config.put(app, { b: 1 }, { layers: [layer] });
  await root.config.putNamespace('base', { approvals: 1 });
  const [ann, bob] = [root.userWith('config write base'), root.userWith('config approve base')];
  const changes = [
    { name: layer, put: { a: 2 } },
    { name: 'base/password', put: password, secret: true },
  ];
  const { id } = await ann.config.proposals.propose(changes, { until: '+1h' });
  await root.config.put(app, { b: 2 }, { part: 'own' });
  expect((await bob.config.proposals.approve(id)).state).toBe('TEMPORARY');
  expect((await root.config.get(app))?.json()).toEqual({ a: 2, b: 2 });
  expect((await root.config.get('base/password'))?.text()).toBe(password);
  await root.config.put(app, { b: 3 }, { part: 'own' });
  await ann.config.proposals.withdraw(id);
  expect((await root.config.get(app))?.json()).toEqual({ a: 1, b: 3 });
});
