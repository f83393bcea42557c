/** What remote instances mean for self-preservation, the timeline and webhooks. */
import { describe, expect, it } from 'vitest';
import { present } from '../../../../src/base/assert.js';
import { MEMBER } from '../../../../src/base/ids.js';
import { since } from '../../../../src/base/levels.js';
import { seededRandom } from '../../../../src/base/random.js';
import type { Command } from '../../../../src/core/machine/commands/all.js';
import { current } from '../../../../src/core/machine/kv/range-query.js';
import { instanceKey } from '../../../../src/core/model/registry-keys.js';
import type { QueuedEvent } from '../../../../src/core/model/webhook-event.js';
import { describeEntry } from '../../../../src/server/changes/describe.js';
import { deregister, leaseId, putService, register, setStatus } from '../builders.js';
import { batchFor, Driver } from '../driver.js';
import { createWebhook } from '../webhook-builders.js';

const day = 86_400_000;
const origin = { kind: 'region', name: 'eu' };

class Region extends Driver {
  constructor(level: number = since.regions) {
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
    const region = new Region(since.regions - 1);
    region.remote('x');
    region.local('abc');
    region.advance(6_000);
    expect(region.service).toMatchObject({ listed: 4, suspects: 3 });
    expect(region.events()).toEqual([]);
    region.level = since.regions;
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

it.each([1, 2, 3, 4, 5])('agrees with a model and with a restarted member (seed %i)', (seed) => {
  const random = seededRandom(seed);
  const pick = <T>(items: readonly T[]) => present(items[Math.floor(random() * items.length)], 'there is a choice');
  const region = new Region();
  const ids = [...'abcdefg'];
  const stored = () => ids.flatMap((id) => current(region.machine, instanceKey('prod', 'web', id)) ?? []);
  let isFailedOver = false;
  for (let step = 0; step < 150; step++) {
    const id = pick(ids);
    // Any ID can change between local and remote.
    const fields = { origin: random() < 0.15 ? origin : undefined, status: pick(['UP', 'UP', 'UP', 'DRAINING']) };
    const command = random() < 0.8 ? register(id, fields, '', pick([5_000, 20_000])) : deregister(id);
    const batch = batchFor(region.machine, [{ command, requestId: '' }]);
    const { writes } = region.rebuilt().apply(batch, () => false);
    expect(region.apply(batch).writes).toEqual(writes);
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
