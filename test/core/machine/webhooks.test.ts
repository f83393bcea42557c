import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { present } from '../../../src/base/assert.js';
import { MEMBER } from '../../../src/base/ids.js';
import { KNOWN_LEVEL } from '../../../src/base/levels.js';
import { limits } from '../../../src/base/limits.js';
import type { Bounds } from '../../../src/core/machine/bounds.js';
import type { Command } from '../../../src/core/machine/commands/all.js';
import type { WebhookUpdate } from '../../../src/core/machine/commands/change-webhook.js';
import type { WebhookReport } from '../../../src/core/machine/commands/webhook-report.js';
import { replaySince } from '../../../src/core/machine/replay-levels.js';
import type { StateMachine } from '../../../src/core/machine/state-machine.js';
import { KEYED_HASH } from '../../../src/core/model/secret.js';
import type { QueuedEvent } from '../../../src/core/model/webhook-event.js';
import {
  bytes,
  compact,
  deregister,
  document,
  grant,
  publish,
  put,
  register,
  rollback,
  setHealth,
  setStatus,
} from './builders.js';
import { batchFor, WALL } from './driver.js';
import { evidence, move, ReleaseDriver } from './release-builders.js';
import { createWebhook } from './webhook-builders.js';

let driver: ReleaseDriver;
function start(bounds: Partial<Bounds> = {}): void {
  driver = new ReleaseDriver(0, { ...limits, ...bounds });
  driver.ok(createWebhook('all'), 'ok');
}
beforeEach(() => start());

const stateOf = ({ webhooks }: StateMachine) => webhooks.all.map((each) => [each, webhooks.backlogOf(each)]);
afterEach(() => expect(stateOf(driver.rebuilt())).toEqual(stateOf(driver.machine)));

const hook = (name = 'all') => present(driver.machine.webhooks.get(name), 'the webhook exists');
const backlog = (name = 'all') => driver.machine.webhooks.backlogOf(hook(name));
const update = (settings: WebhookUpdate, name = 'all') =>
  driver.ok({ kind: 'changeWebhook', action: 'update', name, settings }, 'ok');
const report = (given: WebhookReport) =>
  driver.requests([{ command: { kind: 'webhookReport', ...given }, requestId: '', principal: MEMBER }]);
const publishOne = (name: string, value = 'x') => driver.ok(publish([document(name, value)]), 'configPublish');
const storedEvents = () =>
  [...driver.storage.records()].filter((each) => each.kind === 'named' && each.name.startsWith('webhook/event/'));

/** Confirms and returns all events in a backlog. */
function take(name = 'all'): QueuedEvent[] {
  const events: QueuedEvent[] = [];
  for (let event = backlog(name).head; event; event = backlog(name).head) {
    events.push(event);
    report({ report: 'delivered', id: hook(name).id, version: hook(name).version, sequence: event.sequence });
  }
  return events;
}
const types = (name = 'all') => take(name).map(({ type }) => type);

describe('events', () => {
  it('report a publication once per namespace, and neither raw keys nor redactions', () => {
    const { revision } = driver.outcome(
      publish([document('prod/a', '1'), document('dev/b', '2'), document('prod/c', '3')]),
    );
    driver.run(put('raw', 'value'));
    const documents = (...keys: string[]) => keys.map((key) => ({ key, version: 1, deleted: false, secret: false }));
    expect(take().map(({ data }) => data)).toEqual([
      { namespace: 'prod', revision, documents: documents('a', 'c'), author: 'ann', comment: 'why' },
      { namespace: 'dev', revision, documents: documents('b'), author: 'ann', comment: 'why' },
    ]);
    publishOne('prod/a', 'delete');
    driver.ok(rollback('prod/a', 1), 'configPublish');
    driver.ok({ kind: 'configForget', namespace: 'prod', key: 'a', version: 1 }, 'configPublish');
    expect(take()).toMatchObject([
      { data: { documents: [{ version: 2, deleted: true }] } },
      { data: { documents: [{ version: 3, deleted: false }], author: 'bob' } },
    ]);
  });

  it('contain no value, no hash, and no error text of a consumer', () => {
    const content = { value: bytes('hunter2'), contentType: '', sha256: `${KEYED_HASH}abcdef` };
    driver.ok(publish([{ ...document('prod/password', ''), content }]), 'configPublish');
    driver.analyze(driver.begin({ a: 'hunter2' }), { ...evidence({ refused: 1 }), refusal: 'bad value hunter2' });
    const events = take();
    expect(events).toMatchObject([
      { data: { documents: [{ key: 'password', secret: true }] } },
      { type: 'release.started' },
      { type: 'release.rolled_back', data: { automatic: true, reason: '["canariesRejected",1,1]' } },
    ]);
    expect(JSON.stringify(events)).not.toMatch(/hunter2|abcdef/);
  });

  it('follow a release, whose documents are published only by its promotion', () => {
    const id = driver.begin({ a: '1' });
    for (const to of ['HOLD', 'HOLD', 'NEXT', 'FINISH'] as const) driver.ok(move(id, to), 'configPublish');
    driver.ok(move(driver.begin({ a: '2' }), 'BACK'), 'configPublish');
    expect(types().join(' ')).toBe(
      'release.started release.paused release.advanced release.promoted config.published release.started release.aborted',
    );
  });

  it('follow a proposal', () => {
    const propose = (atMs: number, untilMs = 0) =>
      driver.outcome({
        ...publish([document('prod/a', 'proposed')]),
        kind: 'propose',
        terms: { atMs, untilMs, approvals: 0, override: '' },
        replaces: 0,
      }).revision;
    const due = (id: number, nowMs: number) => driver.run({ kind: 'proposalMove', move: 'due', id, names: [], nowMs });

    const temporary = propose(5, 10);
    due(temporary, 5);
    due(temporary, 10);
    expect(types().join(' ')).toBe(
      'proposal.created proposal.published config.published proposal.reverted config.published',
    );

    const [outdated, kept] = [propose(5), propose(0, 10)];
    publishOne('prod/a');
    take();
    due(outdated, 5);
    due(kept, 10);
    driver.run({ kind: 'proposalMove', move: 'withdraw', id: outdated, names: [], author: 'bob', reason: 'late' });
    expect(take()).toMatchObject([
      { type: 'proposal.outdated', data: { id: outdated, reason: '' } },
      { type: 'proposal.kept', data: { id: kept } },
      { type: 'proposal.withdrawn', data: { reason: '["withdrawn","bob","late"]' } },
    ]);
  });

  it('report an alarm once, however often leaders report it', () => {
    const alarm = { kind: 'disk', member: 'n1', message: 'low', sinceMs: 1 };
    for (const cleared of [[], [], ['disk/n1']]) report({ report: 'alarms', raised: [alarm], cleared });
    report({ report: 'alarms', raised: [], cleared: ['disk/n1'] });
    expect(types()).toEqual(['alarm.raised', 'alarm.cleared']);
  });

  it('are filtered by type and namespace', () => {
    driver.run(createWebhook('prod', { namespaces: ['prod'] }));
    driver.run(createWebhook('picky', { events: ['release.started', 'alarm.*'], namespaces: ['prod'] }));
    publishOne('dev/a');
    driver.run(move(driver.begin({ a: '1' }), 'BACK'));
    report({ report: 'alarms', raised: [{ kind: 'disk', member: 'n1', message: '', sinceMs: 1 }], cleared: [] });
    expect(types('prod')).toEqual(['release.started', 'release.aborted']);
    expect(types('picky')).toEqual(['release.started', 'alarm.raised']);
    expect(types()).toHaveLength(4);
    expect(storedEvents()).toEqual([]);
  });
});

describe('a service', () => {
  const checked = { checks: [{ tcp: {} }] };

  it.each<[string, Command]>([
    ['deregisters', deregister('b')],
    ['drains', setStatus('b', 'DRAINING')],
    ['fails its check', setHealth('b', 'FAILING', '2')],
  ])('is down when its last healthy instance %s, and recovers with a new one', (_how, loss) => {
    driver.run(grant('2', 5_000));
    driver.ok(register('a', {}, ''), 'register');
    driver.ok(register('b', checked, '2'), 'register');
    driver.run(setHealth('b', 'PASSING', '2'));
    driver.run(deregister('a'));
    expect(types()).toEqual([]);
    driver.run(loss);
    driver.clock = 1_000;
    driver.run(register('c', {}, ''));
    const [down, recovered] = take();
    expect(down).toMatchObject({ type: 'service.down', data: { namespace: 'prod', service: 'web' } });
    expect(recovered).toMatchObject({ type: 'service.recovered', data: { downSinceMs: down?.atMs } });
  });

  it('is down when all its leases expire, even if self-preservation keeps the instances listed', () => {
    for (let i = 0; i < 20; i++) driver.run(register(`i${i}`, {}, ''));
    driver.advance(6_000);
    expect(driver.machine.service('prod', 'web')?.suspects).toBe(20);
    expect(types()).toEqual(['service.down']);
  });

  it('goes down at a plausible time in an entry without one', () => {
    start({ expiriesPerEntry: 1 });
    for (const id of ['a', 'b']) driver.run(register(id, {}, ''));
    driver.advance(6_000);
    expect(types()).toEqual([]);
    driver.apply(batchFor(driver.machine, []));
    expect(take()).toMatchObject([{ type: 'service.down', atMs: WALL + 6_000 }]);
  });

  it('is watched again after a change of the filter', () => {
    driver.run(register('a', {}, ''));
    update({ namespaces: ['dev'] });
    driver.run(register('b', {}, ''));
    driver.run(deregister('a'));
    update({ namespaces: ['*'] });
    driver.run(deregister('b'));
    expect(types()).toEqual(['service.down']);
  });

  it('that has been down the longest is forgotten at the limit', () => {
    start({ webhookOutages: 2 });
    const of = (service: string, command: Command) => driver.run({ ...command, service } as Command);
    for (const service of ['c', 'b', 'a']) {
      of(service, register('i', {}, ''));
      of(service, deregister('i'));
    }
    take();
    for (const service of ['a', 'b', 'c']) of(service, register('i', {}, ''));
    expect(take()).toMatchObject([{ data: { service: 'a' } }, { data: { service: 'b' } }]);
  });
});

describe('a backlog', () => {
  it('survives compaction, and its bookkeeping creates no revision and is never rejected for space', () => {
    publishOne('prod/a');
    publishOne('prod/a', 'y');
    driver.run(compact(0));
    const { revision } = driver.machine;
    expect(take()).toHaveLength(2);
    expect(driver.machine.revision).toBe(revision);
    expect(driver.machine.growthOf({ kind: 'webhookReport', report: 'alarms', raised: [], cleared: [] }).kind).toBe(
      'none',
    );
  });

  it.each([{ webhookBacklogEvents: 3 }, { webhookBacklogBytes: 750 }])(
    'drops and counts its oldest events beyond %j, and no others',
    (bounds) => {
      start(bounds);
      driver.run(createWebhook('quick'));
      for (let i = 1; i <= 5; i++) {
        publishOne(`prod/${i}`);
        expect(take('quick')).toHaveLength(1);
      }
      expect(backlog()).toMatchObject({
        length: 3,
        progress: { dropped: 2 },
        head: { data: { documents: [{ key: '3' }] } },
      });
      expect(backlog('quick').progress).toMatchObject({ delivered: 5, dropped: 0 });
      expect(storedEvents()).toHaveLength(3);
    },
  );

  it('ignores a repeated confirmation, and reports about an earlier webhook or earlier settings', () => {
    for (const name of ['prod/a', 'prod/b']) publishOne(name);
    const { id, version } = hook();
    const oldest = () => backlog().head?.sequence ?? 0;
    const sequence = oldest();
    for (let i = 0; i < 2; i++) report({ report: 'delivered', id, version, sequence });
    update({ url: 'http://127.0.0.1:2/' });
    report({ report: 'failed', id, version, error: 'gone', isGone: true });
    expect([hook().paused, backlog().length, backlog().progress.failure]).toEqual([false, 1, undefined]);

    driver.run({ kind: 'changeWebhook', action: 'delete', name: 'all' });
    expect(storedEvents()).toEqual([]);
    driver.run(createWebhook('all'));
    publishOne('prod/c');
    report({ report: 'delivered', id, version, sequence: oldest() });
    expect(backlog().length).toBe(1);
  });

  it('is paused by a 410, keeps collecting, and can be skipped', () => {
    publishOne('prod/a');
    report({ report: 'failed', id: hook().id, version: hook().version, error: 'gone', isGone: true });
    for (const name of ['prod/b', 'prod/c']) publishOne(name);
    expect(hook().paused).toBe(true);
    const lengths = [false, true].map((all) => {
      driver.run({ kind: 'changeWebhook', action: 'skip', name: 'all', all });
      return backlog().length;
    });
    expect([...lengths, backlog().progress.dropped]).toEqual([2, 0, 3]);
  });

  it.each([
    { change: { url: 'http://127.0.0.1:2/new' }, paused: false, isGone: undefined },
    { change: { paused: false }, paused: false, isGone: undefined },
    { change: { paused: true }, paused: true, isGone: undefined },
    { change: { events: ['config.*'] }, paused: true, isGone: true },
  ])('is not left paused without an alarm by accident after a 410 and $change', ({ change, paused, isGone }) => {
    publishOne('prod/a');
    report({ report: 'failed', id: hook().id, version: hook().version, error: 'gone', isGone: true });
    update(change);
    expect([hook().paused, backlog().progress.failure?.isGone]).toEqual([paused, isGone]);
  });

  it("keeps an administrator's pause when the URL changes", () => {
    update({ paused: true });
    update({ url: 'http://127.0.0.1:2/new' });
    expect(hook().paused).toBe(true);
  });
});

it('writes nothing for webhooks once the last one is deleted', () => {
  driver.run({ kind: 'changeWebhook', action: 'delete', name: 'all' });
  publishOne('prod/a');
  expect(driver.last?.writes.filter((each) => each.kind === 'named' && each.name.startsWith('webhook/'))).toEqual([]);
});

it('rejects what it cannot apply', () => {
  start({ webhooks: 1 });
  const reasons = [
    createWebhook('all'),
    createWebhook('second'),
    { kind: 'changeWebhook', action: 'delete', name: 'other' } as const,
    { kind: 'webhookReport', report: 'alarms', raised: [], cleared: [] } as const,
  ].map((command) => driver.rejected(command).reason);
  expect(reasons).toEqual(['WEBHOOK_EXISTS', 'TOO_MANY_WEBHOOKS', 'WEBHOOK_NOT_FOUND', 'PERMISSION_DENIED']);
  driver = Object.assign(new ReleaseDriver(), { level: replaySince.webhooks - 1 });
  expect(driver.rejected(createWebhook('early')).reason).toBe('LEVEL_NOT_KNOWN');
  driver.level = KNOWN_LEVEL;
  driver.ok(createWebhook('early'), 'ok');
});
