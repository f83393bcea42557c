/** One team's load evicts only its own entries from the replicated tables that all teams share. */
import { describe, expect, it } from 'vitest';
import { present } from '../../../src/base/assert.js';
import { MEMBER } from '../../../src/base/ids.js';
import { limits } from '../../../src/base/limits.js';
import type { CommandRequest } from '../../../src/core/machine/batch.js';
import type { Bounds } from '../../../src/core/machine/bounds.js';
import type { Command } from '../../../src/core/machine/commands/all.js';
import type { AuthChange } from '../../../src/core/machine/commands/change-auth.js';
import { replaySince } from '../../../src/core/machine/replay-levels.js';
import type { QueuedEvent } from '../../../src/core/model/webhook-event.js';
import { bulk, deregister, document, publish, put, register } from './builders.js';
import { batchFor, Driver } from './driver.js';
import { createWebhook } from './webhook-builders.js';

/** Applies every request to a restarted copy as well, which must write the same records. */
function start(bounds: Partial<Bounds>, level: number = replaySince.fairEviction, hasUsers = true) {
  const driver = new Driver(0, { ...limits, ...bounds });
  driver.level = level;
  driver.advance(0);
  const apply = (request: CommandRequest) => {
    const restarted = driver.rebuilt();
    const batch = batchFor(driver.machine, [request]);
    const copied = restarted.apply(batch, () => true);
    expect(driver.apply(batch).writes).toEqual(copied.writes);
    return present(copied.outcomes[0], 'the request has an outcome').outcome;
  };
  const change = (change: AuthChange) => driver.ok({ kind: 'changeAuth', change }, 'ok');
  if (hasUsers) {
    for (const user of ['quiet', 'noisy']) change({ action: 'addUser', user, roles: ['root'], passwordHash: 'none' });
    change({ action: 'enable', signingKey: 'key', admin: { user: 'root', passwordHash: 'none' } });
  }
  const as =
    (user: string) =>
    (command: Command, requestId = '') =>
      apply({ command, requestId, principal: driver.machine.auth.users.get(user)?.id ?? MEMBER });
  return { driver, quiet: as('quiet'), noisy: as('noisy'), member: as('') };
}

const flood = Array.from({ length: 12 }, (_, n) => `flood-${n}`);

describe.each([
  [replaySince.fairEviction, true],
  [replaySince.fairEviction - 1, false],
])('at feature level %i, a flood', (level, isFair) => {
  const verb = isFair ? 'spares' : 'evicts';

  it.each([{ requestsKept: 4 }, { requestResultBytes: 5_000 }])(
    `${verb} other users' request IDs beyond %j`,
    (bounds) => {
      const { driver, quiet, noisy } = start(bounds, level);
      const first = quiet(put('quiet', '1'), 'id');
      for (const id of flood) noisy(put('noisy', 'x'.repeat(1_000), { prevKv: true }), id);
      expect(quiet(put('quiet', '1'), 'id').revision === first.revision).toBe(isFair);
      expect(driver.storage.requests.size).toBeLessThanOrEqual(4);
      driver.advance(limits.requestRetentionMs);
      expect(driver.storage.requests.size).toBe(0);
    },
  );

  it(`${verb} other users' bulk streams`, () => {
    const { driver, quiet, noisy } = start({ bulkStreamsKept: 4 }, level);
    quiet(bulk('stream', 1, [put('quiet', '1')]));
    for (const name of flood) noisy(bulk(name, 1, [put('noisy', '1')]));
    const expected = isFair ? { kind: 'bulk' } : { reason: 'STREAM_EXPIRED' };
    expect(quiet(bulk('stream', 2, [put('quiet', '2')])).result).toMatchObject(expected);
    expect(driver.storage.streams.size).toBe(4);
  });

  it.each([{ webhookBacklogEvents: 5 }, { webhookBacklogBytes: 1_100 }])(
    `${verb} other webhook events beyond %j`,
    (bounds) => {
      const { driver, member } = start(bounds, level, false);
      member(createWebhook('shared'));
      member(createWebhook('own', { events: ['config.published'], namespaces: ['prod'] }));
      member(publish([document('quiet/a', 'x')]));
      member(register('i', {}, ''));
      member(deregister('i'));
      for (const name of flood) member(publish([document(`prod/${name}`, 'x')]));
      const others = isFair ? ['config.published quiet', 'service.down prod'] : [];
      const { progress } = driver.machine.webhooks.backlogOf(
        present(driver.machine.webhooks.get('shared'), 'it exists'),
      );
      const events = deliverAll('shared', driver, member);
      expect(events.map(({ type, data }) => `${type} ${'namespace' in data && data.namespace}`)).toEqual([
        ...others,
        ...Array(5 - others.length).fill('config.published prod'),
      ]);
      expect(progress.dropped).toBe(flood.length + 2 - events.length);
      // The other webhook still gets the events that only the shared one dropped.
      expect(deliverAll('own', driver, member)).toMatchObject(
        flood.slice(-5).map((key) => ({ data: { documents: [{ key }] } })),
      );
      expect(
        [...driver.storage.records()].filter((each) => each.kind === 'named' && each.name.includes('event/')),
      ).toEqual([]);
    },
  );

  it(`${verb} the outages of other namespaces`, () => {
    const { driver, member } = start({ webhookOutages: 4 }, level, false);
    member(createWebhook('hook', { events: ['service.recovered'] }));
    const of = (namespace: string, service: string, command: Command) =>
      member({ ...command, namespace, service } as Command);
    for (const [namespace, service] of [['quiet', 'web'] as const, ...flood.map((name) => ['noisy', name] as const)]) {
      of(namespace, service, register('i', {}, ''));
      of(namespace, service, deregister('i'));
    }
    of('quiet', 'web', register('i', {}, ''));
    expect(deliverAll('hook', driver, member)).toHaveLength(isFair ? 1 : 0);
  });
});

it('evicts the oldest request ID while authentication is disabled, whatever the IDs look like', () => {
  const { driver, member } = start({ requestsKept: 3 }, replaySince.fairEviction, false);
  for (const id of ['9:a', 'b', 'c', '8:d']) member(put('key', id), id);
  expect([...driver.storage.requests.keys()]).toEqual(['b', 'c', '8:d']);
});

function deliverAll(name: string, { machine }: Driver, member: (command: Command) => unknown): QueuedEvent[] {
  const webhook = present(machine.webhooks.get(name), 'the webhook exists');
  const events: QueuedEvent[] = [];
  for (;;) {
    const { head } = machine.webhooks.backlogOf(webhook);
    if (!head) return events;
    events.push(head);
    member({
      kind: 'webhookReport',
      report: 'delivered',
      id: webhook.id,
      version: webhook.version,
      sequence: head.sequence,
    });
  }
}
