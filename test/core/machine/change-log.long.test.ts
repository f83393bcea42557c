import { describe, expect, it } from 'vitest';
import { KNOWN_LEVEL } from '../../../src/base/levels.js';
import { limits } from '../../../src/base/limits.js';
import { seededRandom } from '../../../src/base/random.js';
import type { Bounds } from '../../../src/core/machine/bounds.js';
import type { Command } from '../../../src/core/machine/commands/all.js';
import { replaySince } from '../../../src/core/machine/replay-levels.js';
import type { StateMachine } from '../../../src/core/machine/state-machine.js';
import { declineOf } from '../../../src/server/changes/decline.js';
import {
  compact,
  deregister,
  document,
  leaseId,
  publish,
  put,
  putService,
  register,
  rollback,
  setStatus,
} from './builders.js';
import { Driver, WALL } from './driver.js';
import { begin, move } from './release-builders.js';

class LogDriver extends Driver {
  override level: number = KNOWN_LEVEL;

  constructor(bounds: Partial<Bounds> = {}) {
    super(undefined, { ...limits, ...bounds });
  }

  /** Oldest first. */
  get entries() {
    return [...this.machine.changeLog.before()].reverse();
  }

  get actions(): string[] {
    return this.entries.map(({ kind, action }) => `${kind} ${action}`);
  }

  get decline() {
    return declineOf(this.machine.changeLog.pointsOf('prod', 'web'), WALL + this.clock);
  }

  all(...commands: Command[]): void {
    for (const command of commands) expect(this.run(command)).not.toMatchObject({ kind: 'error' });
  }

  /** Returns the instance's lease. */
  start(instance: string, fields: object = {}, ttlMs = 86_400_000) {
    return leaseId(this.ok(register(instance, fields, '', ttlMs), 'register').lease);
  }
}

const write = (name: string, value: string) => publish([document(name, value)]);
const ann = { operatorName: 'ann' };
const setWeight = (weight: number | undefined): Command => ({
  ...{ kind: 'setWeight', namespace: 'prod', service: 'web', instance: 'a' },
  ...{ weight, operatorName: 'ann', reason: 'slow', atMs: 1 },
});

describe('entries', () => {
  it('name the version that a publication, rollback or deletion replaces, and outlive a compaction', () => {
    const driver = new LogDriver();
    driver.all(write('prod/a', 'first value'), write('prod/a', 'second value'), rollback('prod/a', 1));
    driver.all(write('prod/a', 'delete'), write('prod/a', 'again'), put('raw', 'key'));
    driver.all({ kind: 'configForget', namespace: 'prod', key: 'a', version: 2 }, compact(driver.machine.revision));
    expect(
      driver.entries.map((each) =>
        each.kind !== 'document' ? each.kind : [each.action, each.previousVersion, each.version],
      ),
    ).toEqual([
      ['published', undefined, 1],
      ['published', 1, 2],
      ['rolled_back', 2, 3],
      ['deleted', 3, 4],
      ['published', undefined, 5],
      'history',
    ]);
    expect(driver.entries[2]).toMatchObject({ author: 'bob', reason: 'back', rollbackTo: 1, atMs: WALL, revision: 4 });
    expect(JSON.stringify(driver.entries)).not.toContain('value');
  });

  it('follow a release, and skip an aborted version as the one that was replaced', () => {
    const driver = new LogDriver();
    driver.all(write('prod/a', '1'), begin({ a: '2' }));
    driver.all(move(driver.machine.revision, 'BACK'), write('prod/a', '3'), begin({ a: '4' }));
    const id = driver.machine.revision;
    driver.all(move(id, 'HOLD'), move(id, 'RESUME'), move(id, 'NEXT'), move(id, 'FINISH'));
    expect(driver.entries.slice(1)).toMatchObject([
      { action: 'started', author: 'ann', reason: 'why', documents: [{ key: 'a', version: 2, previousVersion: 1 }] },
      { action: 'aborted', author: 'bob', reason: 'why not' },
      { action: 'published', version: 3, previousVersion: 1 },
      ...['started', 'paused', 'resumed', 'advanced', 'promoted'].map((action) => ({ action, release: id })),
      { action: 'published', version: 4, previousVersion: 3, release: id },
    ]);
  });

  it('say who set or cleared settings, overrides and drains, and ignore repeated writes', () => {
    const driver = new LogDriver();
    for (const id of ['a', 'b']) driver.start(id);
    const settings = { ...putService({ policy: 'random' }), author: 'ann', comment: 'uneven load' };
    driver.all(settings, settings, setWeight(5), setWeight(5), setWeight(undefined));
    for (const status of ['DRAINING', 'DRAINING', 'UP', 'DOWN', 'UP']) driver.all(setStatus('a', status, ann, 'disk'));
    driver.all(setStatus('a', 'DRAINING'), setStatus('a', 'UP'));
    expect(driver.entries).toMatchObject([
      { kind: 'settings', author: 'ann', reason: 'uneven load', after: '{"policy":"random"}', version: 1 },
      { action: 'weight_set', instance: 'a', after: 5, author: 'ann', reason: 'slow' },
      { action: 'weight_cleared', before: 5, author: 'ann' },
      ...['started', 'ended', 'set', 'cleared'].map((action) => ({ action, author: 'ann', reason: 'disk' })),
      { kind: 'drain', action: 'started' },
      { kind: 'drain', action: 'ended' },
    ]);
  });

  it('have one deployment and one drain for a rolling update, and none for a restart', () => {
    const driver = new LogDriver();
    const leases = ['a', 'b', 'c'].map((id) => [id, driver.start(id, { version: '1' })] as const);
    for (const [id, lease] of leases) {
      driver.all(setStatus(id, 'DRAINING', { lease }), deregister(id));
      driver.start(id, { version: '2' });
    }
    driver.start('canary', { version: '3' });
    driver.all(deregister('canary'));
    driver.start('canary', { version: '3' });
    expect(driver.entries.filter(({ kind }) => kind !== 'instance')).toMatchObject([
      { kind: 'deployment', version: '1' },
      { action: 'self_drained', count: 3 },
      { kind: 'deployment', version: '2', previousVersion: '1' },
      { kind: 'deployment', version: '3', previousVersion: '2' },
    ]);
  });

  it('record an outage from expired leases, without blaming the last caller', () => {
    const driver = new LogDriver();
    driver.start('a', {}, 5_000);
    driver.clock = 6_000;
    driver.all(put('unrelated', '1'));
    driver.clock = 9_000;
    driver.start('a');
    expect(driver.entries).toMatchObject([
      { action: 'down', automatic: true, instances: 0, atMs: WALL + 6_000 },
      { action: 'recovered', downSinceMs: WALL + 6_000 },
    ]);
  });

  it("tell a freeze from the namespace's other settings", () => {
    const driver = new LogDriver();
    const freeze = { reason: 'incident', author: 'ann', sinceMs: WALL, untilMs: WALL + 1_000 };
    const changes: object[] = [{ freeze }, { checkForm: true }, { checkForm: true }, { freeze: undefined }];
    for (const change of changes) driver.all({ kind: 'putNamespace', namespace: 'prod', change });
    expect(driver.actions).toEqual(['freeze started', 'policy changed', 'freeze ended']);
    expect(driver.entries[0]).toMatchObject({ author: 'ann', reason: 'incident', untilMs: freeze.untilMs });
  });

  it('start with the feature level', () => {
    const driver = new LogDriver();
    driver.level = replaySince.changeLog - 1;
    driver.all(write('prod/a', '1'));
    driver.start('a', { version: '1' });
    driver.level = replaySince.changeLog;
    driver.all(deregister('a'));
    expect(driver.actions).toEqual(['outage down']);
  });
});

describe('a full log', () => {
  const flap = (driver: LogDriver, times: number) => {
    for (let i = 0; i < times; i++) driver.all(register('a', { status: i % 2 ? 'DOWN' : 'UP' }, ''));
  };

  it('gives a flapping service a hundredth of the room', () => {
    const driver = new LogDriver({ changeLogEntries: 500, usablePoints: 500 });
    for (let i = 0; i < 490; i++) driver.all(write(`prod/doc${i}`, '1'));
    driver.all(putService({}));
    flap(driver, 600);
    const others = driver.entries.filter(({ kind }) => kind !== 'outage');
    expect([others.length, driver.entries.length, driver.entries.at(-1)?.action]).toEqual([491, 496, 'down']);
    expect(driver.machine.changeLog.pointsOf('prod', 'web')).toHaveLength(5);
  });

  it('evicts from the busiest directory of the busiest namespace, and first whatever is a month old', () => {
    const driver = new LogDriver({ changeLogEntries: 100 });
    const countOf = (prefix: string) =>
      driver.entries.filter((each) => 'key' in each && `${each.namespace}/${each.key}`.startsWith(prefix)).length;
    for (let i = 0; i < 20; i++) driver.all(write('quiet/a', `${i}`), write('prod/billing/a', `${i}`));
    for (let i = 0; i < 300; i++) driver.all(write(`prod/import/${i}`, '1'));
    expect(['quiet/', 'prod/billing/', 'prod/import/'].map(countOf)).toEqual([20, 20, 60]);
    driver.clock = 31 * 86_400_000;
    for (let i = 0; i < 100; i++) driver.all(write(`prod/new/${i}`, '1'));
    expect(countOf('prod/new/')).toBe(100);
    expect([...driver.storage.records()].filter((each) => each.kind === 'named')).toHaveLength(100);
  });
});

describe('a decline', () => {
  const fleet = () => {
    const driver = new LogDriver();
    return { driver, leases: ['a', 'b', 'c'].map((id) => driver.start(id)) };
  };

  it('starts at the first of several failures, and ends with the recovery', () => {
    const { driver } = fleet();
    for (const id of ['a', 'b']) {
      driver.clock += 60_000;
      driver.start(id, { status: 'DOWN' });
    }
    expect(driver.decline).toEqual({ sinceMs: WALL + 60_000, usableBefore: 3, revision: driver.machine.revision });
    for (const id of ['a', 'b']) driver.start(id);
    expect(driver.decline).toBeUndefined();
    driver.clock += 1_000;
    driver.start('c', { status: 'DOWN' });
    expect(driver.decline).toMatchObject({ sinceMs: WALL + 121_000 });
  });

  it('is not a scale-down or one drain, but a crash or the drain of most instances', () => {
    const { driver } = fleet();
    driver.start('d');
    driver.all(deregister('d'), setStatus('a', 'DRAINING', ann));
    expect(driver.decline).toBeUndefined();
    driver.all(setStatus('b', 'DRAINING', ann));
    expect(driver.decline).toBeDefined();

    const crashed = fleet().driver;
    crashed.start('d', {}, 5_000);
    crashed.advance(6_000);
    expect(crashed.decline).toMatchObject({ usableBefore: 4 });
    crashed.advance(2 * 3_600_000);
    expect(crashed.decline).toBeUndefined();
  });
});

it.each([1, 2])('keeps its size, and counts as a recount does (seed %i)', (seed) => {
  const random = seededRandom(seed);
  const pick = <T>(...items: T[]) => items[Math.floor(random() * items.length)] as T;
  const driver = new LogDriver({ changeLogEntries: 300, usablePoints: 300 });
  const commandOf = (): Command => {
    const [namespace, service, id] = [pick('prod', 'test'), pick('web', 'db', 'mail'), pick('a', 'b', 'c')];
    const name = `${namespace}/${pick('', 'x/', 'y/')}${id}`;
    const instance = { version: pick('', '1', '2', '3'), status: pick('UP', 'UP', 'DOWN', 'DRAINING') };
    return pick<Command>(
      ...[1, 2].map(() => ({ ...register(id, instance, '', pick(5_000, 60_000)), namespace, service })),
      { ...deregister(id), namespace, service } as Command,
      { ...setStatus(id, pick('UP', 'UP', 'DRAINING', 'DOWN'), pick<object>({}, ann)), namespace, service } as Command,
      { ...putService({ policy: pick('a', 'b'.repeat(900)) }), namespace, service } as Command,
      ...[1, 2, 3].map(() => write(name, pick('1', '2', '3', 'delete'))),
      rollback(name, pick(1, 2, 3)),
    );
  };
  const recount = (machine: StateMachine) => machine.changeLog.countsOf('prod', 'web');
  driver.advance(0);
  for (let step = 0; step < 1_000; step++) {
    const command = commandOf();
    driver.clock += pick(0, 300, 2_000);
    driver.run(command);
    if (step % 97 !== 0) continue;
    const restarted = driver.rebuilt();
    expect(driver.machine.changeLog.pointsOf('prod', 'web')[0] ?? recount(restarted)).toMatchObject(recount(restarted));
  }
  expect(driver.entries.length).toBeLessThanOrEqual(300);
  expect(driver.entries.at(-1)?.id).toBeGreaterThan(400);
});
