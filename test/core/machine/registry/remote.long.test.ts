/** What remote instances mean for self-preservation, the timeline and webhooks. */
import { describe, expect, it } from 'vitest';
import { present } from '../../../../src/base/assert.js';
import { MEMBER } from '../../../../src/base/ids.js';
import { seededRandom } from '../../../../src/base/random.js';
import type { Command } from '../../../../src/core/machine/commands/all.js';
import { currentVersion } from '../../../../src/core/machine/kv/range-query.js';
import { replaySince } from '../../../../src/core/machine/replay-levels.js';
import type { EvacuationStep } from '../../../../src/core/model/evacuation.js';
import { instanceKey } from '../../../../src/core/model/registry-keys.js';
import type { QueuedEvent } from '../../../../src/core/model/webhook-event.js';
import { describeEntry } from '../../../../src/server/changes/describe.js';
import { deregister, leaseId, putService, register, setHealth, setStatus } from '../builders.js';
import { batchFor, Driver } from '../driver.js';
import { createWebhook } from '../webhook-builders.js';

const day = 86_400_000;
const origin = { kind: 'region', name: 'eu' };

class Region extends Driver {
  constructor(level: number = replaySince.regions) {
    super();
    this.level = level;
    this.ok(createWebhook('all'), 'ok');
  }

  get service() {
    return this.machine.service('prod', 'web');
  }

  /** The timeline, oldest first. */
  get summaries(): string[] {
    return [...this.machine.changeLog.before()]
      .reverse()
      .map((each) => describeEntry(each, { allows: () => true }).summary);
  }

  /** Registers one instance per letter. By default, they expire after 5 s. */
  local(ids: string, ttlMs = 5_000): void {
    for (const id of ids) this.ok(register(id, {}, '', ttlMs), 'register');
  }

  remote(ids: string, fields: object = {}, ttlMs = day): void {
    for (const id of ids) this.ok(register(`eu.${id}`, { origin, ...fields }, '', ttlMs), 'register');
  }

  stored(id: string): { status: string; health: string; origin?: object } | undefined {
    const version = currentVersion(this.machine, instanceKey('prod', 'web', id));
    return version && JSON.parse(Buffer.from(version.value).toString());
  }

  step(step: EvacuationStep, revision = this.machine.evacuations.get('prod/w*')?.revision ?? 0): Command {
    const by = { operatorName: 'ann', reason: '' };
    return { kind: 'setEvacuation', step, patterns: ['prod/w*'], excluded: [], region: 'eu', revision, ...by };
  }

  all(...commands: Command[]): void {
    this.requests(commands.map((command) => ({ command, requestId: '' })));
  }

  evacuate(): void {
    for (const step of ['request', 'start'] as const) this.ok(this.step(step), 'ok');
  }

  byOwner(id: string, status: string): Command {
    return setStatus(id, status, { lease: leaseId(this.machine.leaseOf(instanceKey('prod', 'web', id)) ?? '') });
  }

  /** Confirms and returns the webhook's backlog. */
  events(): QueuedEvent[] {
    const { webhooks } = this.machine;
    const hook = () => present(webhooks.get('all'), 'the webhook exists');
    const events: QueuedEvent[] = [];
    for (let event = webhooks.backlogOf(hook()).head; event; event = webhooks.backlogOf(hook()).head) {
      events.push(event);
      const report = { report: 'delivered', id: hook().id, version: hook().version, sequence: event.sequence } as const;
      this.requests([{ command: { kind: 'webhookReport', ...report }, requestId: '', principal: MEMBER }]);
    }
    return events;
  }
}

describe('self-preservation', () => {
  it('ends in the entry that makes a remote instance healthy', () => {
    const region = new Region();
    region.local('abc');
    region.advance(6_000);
    region.remote('x', { status: 'STARTING' });
    expect(region.service).toMatchObject({ listed: 4, suspects: 3 });
    region.run(region.byOwner('eu.x', 'UP'));
    expect(region.service).toMatchObject({ listed: 1, suspects: 0 });
  });

  it.each([undefined, true] as const)('does not start beside a healthy remote instance (partition: %s)', (isCut) => {
    const region = new Region();
    region.partitioned = isCut;
    region.local('abcd');
    region.remote('x');
    region.advance(6_000);
    expect(region.service).toMatchObject({ listed: 1, suspects: 0 });
  });

  it('neither keeps nor remembers remote instances', () => {
    const region = new Region();
    region.local('a', day);
    region.remote('wxyz', {}, 5_000);
    region.advance(6_000);
    expect(region.service).toMatchObject({ listed: 1, suspects: 0, ended: 0 });
  });

  it('does not count remote instances as survivors', () => {
    const region = new Region();
    region.local('abc');
    region.remote('uvwxyz', { status: 'DRAINING' });
    region.advance(6_000);
    region.advance(60_000);
    expect(region.service).toMatchObject({ suspects: 3 });
  });

  it('treats a remote instance like any other before its feature level', () => {
    const region = new Region(replaySince.regions - 1);
    region.remote('x');
    region.local('abc');
    region.advance(6_000);
    expect(region.service).toMatchObject({ listed: 4, suspects: 3 });
    expect(region.events()).toEqual([]);
    region.level = replaySince.regions;
    region.run(deregister('eu.x'));
    expect(region.events()).toMatchObject([{ type: 'service.failback' }]);
  });
});

describe('a failover', () => {
  it('is reported once, and leaves the outage open until a local instance is healthy', () => {
    const region = new Region();
    region.local('abc');
    region.advance(6_000);
    region.remote('xy', { version: '2' });
    region.remote('z', { version: '3' });
    region.run(region.byOwner('eu.z', 'DRAINING'));
    expect(region.machine.changeLog.countsOf('prod', 'web')).toEqual({ usable: 0, failing: 0, instances: 0 });
    region.advance(60_000);
    region.local('d');
    for (const id of 'xyz') region.run(deregister(`eu.${id}`));
    expect(region.events()).toMatchObject([
      { type: 'service.down' },
      { type: 'service.failover', data: { namespace: 'prod', service: 'web', region: 'eu', usable: 0 } },
      { type: 'service.recovered', data: { instances: 1 } },
      { type: 'service.failback', data: { region: 'eu', usable: 1 } },
    ]);
    expect(region.summaries).toEqual([
      'prod/web has no usable instance (3 registered)',
      'prod/web failed over to region eu',
      'prod/web recovered after 54s',
      'prod/web failed back from region eu',
    ]);
  });

  it('does not claim a recovery when the remote instances expire', () => {
    const region = new Region();
    region.remote('x', {}, 5_000);
    region.advance(6_000);
    expect(region.summaries.at(-1)).toBe('prod/web lost its instances in region eu, and has no usable local one');
  });

  it('is not caused by a pod', () => {
    const region = new Region();
    region.remote('x', { origin: { kind: 'kubernetes', name: 'eu' } });
    region.run(deregister('eu.x'));
    expect(region.events()).toMatchObject([{ type: 'service.down' }]);
  });

  it('lets an operator drain every local instance, and the sync every remote one, despite a minimum', () => {
    const region = new Region();
    region.run(putService({ minUsable: 2 }));
    region.local('ab');
    const drain = (id: string) => region.run(setStatus(id, 'DRAINING', { operatorName: 'ann' }));
    expect(drain('a')).toMatchObject({ reason: 'BELOW_MIN_USABLE' });
    region.remote('xy');
    for (const result of [drain('a'), drain('b'), region.run(region.byOwner('eu.x', 'DRAINING'))])
      expect(result).not.toMatchObject({ kind: 'error' });
  });
});

it.each([1, 2, 3, 4, 5])('agrees with a model (seed %i)', (seed) => {
  const random = seededRandom(seed);
  const pick = <T>(items: readonly T[]) => present(items[Math.floor(random() * items.length)], 'there is a choice');
  const region = new Region();
  const ids = [...'abcdefg'];
  const stored = () => ids.flatMap((id) => currentVersion(region.machine, instanceKey('prod', 'web', id)) ?? []);
  let isFailedOver = false;
  for (let step = 0; step < 150; step++) {
    const id = pick(ids);
    // Any ID can change between local and remote.
    const fields = { origin: random() < 0.15 ? origin : undefined, status: pick(['UP', 'UP', 'UP', 'DRAINING']) };
    const command = random() < 0.8 ? register(id, fields, '', pick([5_000, 20_000])) : deregister(id);
    region.apply(batchFor(region.machine, [{ command, requestId: '' }]));
    region.advance(random() < 0.1 ? 6_000 : 1);

    const all = stored().map(({ value }) => JSON.parse(Buffer.from(value).toString()) as Record<string, unknown>);
    const remote = all.filter((each) => each.origin);
    const held = all.filter((each) => each.lease);
    expect(region.service?.local ?? 0).toBe(all.length - remote.length);
    expect(held.filter((each) => each.origin || remote.some(({ status }) => status === 'UP'))).toEqual([]);
    for (const { type } of region.events().filter((each) => each.type.startsWith('service.fail'))) {
      expect(type).toBe(isFailedOver ? 'service.failback' : 'service.failover');
      isFailedOver = !isFailedOver;
    }
    expect(isFailedOver).toBe(remote.length > 0);
  }
});

describe('expired copies', () => {
  function withExpired(prepare: (region: Region) => void = () => {}): Region {
    const region = new Region(replaySince.heldCopies);
    region.remote('xy', {}, 5_000);
    prepare(region);
    region.advance(6_000);
    return region;
  }

  it('stay as SUSPECT for the hold, without starting self-preservation', () => {
    const region = withExpired();
    region.advance(605_000);
    expect(region.stored('eu.x')).toMatchObject({ health: 'SUSPECT' });
    expect(region.service).toMatchObject({ listed: 2, local: 0, suspects: 0 });
    region.advance(607_000);
    expect(region.service).toBeUndefined();
  });

  it('do not stay if they were drained or withdrawn', () => {
    const withdraw = setStatus('eu.y', 'DOWN', { operatorName: 'ann' });
    expect(withExpired((region) => region.all(region.byOwner('eu.x', 'DRAINING'), withdraw)).service).toBeUndefined();
  });

  it.each<[string, (region: Region) => void]>([
    ['a healthy local instance', (region) => region.local('a', day)],
    ['a confirmed copy', (region) => region.remote('z')],
    ['self-preservation turned off', (region) => region.run(putService({ guard: { off: true } }))],
  ])('go with %s', (_, change) => {
    const [before, after] = [withExpired(change), withExpired()];
    before.advance(6_001);
    change(after);
    expect([before.stored('eu.x'), after.stored('eu.x')]).toEqual([undefined, undefined]);
  });

  it('stay while the local instances are in panic mode', () => {
    const region = withExpired((each) => each.run(putService({ checks: [{ tcp: {} }] })));
    const check = (id: string, health: 'PASSING' | 'FAILING') =>
      region.run(setHealth(id, health, region.machine.leaseOf(instanceKey('prod', 'web', id)) ?? ''));
    region.local('abc', day);
    for (const id of 'abc') check(id, 'FAILING');
    check('a', 'PASSING');
    expect(region.service?.listed).toBe(5);
    check('b', 'PASSING');
    expect(region.service?.listed).toBe(3);
  });
});

describe('an evacuation', () => {
  it('keeps the statuses that others have set, and is no outage', () => {
    const region = new Region(replaySince.evacuations);
    const byAnn = (id: string, status: string) => setStatus(id, status, { operatorName: 'ann' });
    const statuses = () => [...'abcde'].map((id) => region.stored(id)?.status);
    region.local('abcde', day);
    region.all(byAnn('b', 'DOWN'), byAnn('c', 'DOWN'), setStatus('d', 'DOWN'));
    region.remote('x');
    region.evacuate();
    region.all(byAnn('c', 'UP'), setStatus('e', 'DRAINING'), region.byOwner('a', 'UP'));
    expect(statuses()).toEqual(['DRAINING', 'DOWN', 'DRAINING', 'DOWN', 'DRAINING']);
    region.run(region.step('end'));
    expect(statuses()).toEqual(['UP', 'DOWN', 'UP', 'DOWN', 'DRAINING']);
    expect(region.events()).toMatchObject([{ type: 'service.failover' }]);
  });

  it('gives way to the healthy local instances once the copies expire, and resumes with new ones', () => {
    const region = new Region(replaySince.evacuationFallback);
    const statuses = () => [...'abc', 'eu.x'].map((id) => region.stored(id)?.status);
    region.local('abc', day);
    region.remote('x', {}, 5_000);
    region.evacuate();
    region.all(setStatus('b', 'DRAINING', { operatorName: 'ann' }), setStatus('c', 'DOWN', { operatorName: 'ann' }));
    expect(region.machine.hasSuspendedEvacuation()).toBe(false);
    region.advance(6_000);
    expect(statuses().slice(0, 3)).toEqual(['UP', 'DRAINING', 'DOWN']);
    expect(region.machine.hasSuspendedEvacuation()).toBe(true);
    region.advance(6_001);
    expect(region.stored('eu.x')).toBeUndefined();
    region.remote('x');
    expect(statuses()).toEqual(['DRAINING', 'DRAINING', 'DOWN', 'UP']);
    expect(region.machine.hasSuspendedEvacuation()).toBe(false);
  });

  it('gives way as soon as the feature level allows it, also on a restarted member', () => {
    const region = new Region(replaySince.evacuations);
    region.local('a', day);
    region.remote('x', {}, 5_000);
    region.evacuate();
    region.advance(6_000);
    expect(region.stored('a')?.status).toBe('DRAINING');
    const batch = { ...batchFor(region.machine, []), level: replaySince.evacuationFallback };
    const { writes } = region.rebuilt().apply(batch, () => false);
    expect(region.apply(batch).writes).toEqual(writes);
    expect(region.stored('a')?.status).toBe('UP');
  });

  it('withdraws a large service in several revisions, and a new instance in its first', () => {
    const region = new Region(replaySince.evacuations);
    const ids = Array.from({ length: 2_500 }, (_, n) => `i${n}`);
    region.all(...ids.map((id) => register(id, {}, '', day)));
    region.remote('x');
    region.evacuate();
    while (region.machine.status().backlog) region.advance(1);
    expect(ids.filter((id) => region.stored(id)?.status !== 'DRAINING')).toEqual([]);
    const { revision } = region.machine;
    region.local('a');
    expect([region.machine.revision, region.stored('a')?.status]).toEqual([revision + 1, 'DRAINING']);
  });

  it('starts only the request that was checked, and forgets an abandoned one', () => {
    const region = new Region(replaySince.evacuations);
    region.run(region.step('request'));
    region.all(region.step('request'), region.step('start'));
    expect([...region.machine.evacuations.values()]).toMatchObject([{ started: false }]);
    region.advance(121_000);
    expect(region.machine.evacuations.size).toBe(0);
  });

  const runs = [1, 2, 3].flatMap((seed) =>
    [replaySince.evacuations, replaySince.evacuationFallback].map((level) => ({ seed, level })),
  );
  it.each(runs)('applies exactly while a copy serves (seed $seed, level $level)', ({ seed, level }) => {
    const random = seededRandom(seed);
    const pick = <T>(items: readonly T[]) => present(items[Math.floor(random() * items.length)], 'there is a choice');
    const region = new Region(level);
    const ids = [...'abcde'];
    for (let step = 0; step < 200; step++) {
      const local = register(pick(ids), { status: 'UP' }, '', pick([5_000, day]));
      const remote = register(pick(ids), { origin, status: pick(['UP', 'UP', 'DRAINING']) }, '', 5_000);
      const evacuation = region.step(pick(['request', 'request', 'start', 'start', 'cancel', 'end']));
      const command = pick([local, local, remote, deregister(pick(ids)), evacuation, evacuation]);
      region.apply(batchFor(region.machine, [{ command, requestId: '' }]));
      region.advance(region.machine.clock + (random() < 0.15 ? pick([6_000, 6_000, 700_000]) : 1));

      const all = ids.flatMap((id) => region.stored(id) ?? []);
      const hasCopy = all.some(
        (each) =>
          each.origin && each.status === 'UP' && (each.health !== 'SUSPECT' || level < replaySince.evacuationFallback),
      );
      const wanted = hasCopy && region.machine.evacuations.get('prod/w*')?.started ? 'DRAINING' : 'UP';
      expect(all.filter((each) => !each.origin && each.status !== wanted)).toEqual([]);
    }
  });
});
