import { beforeEach, describe, expect, it } from 'vitest';
import type { BacklogView } from '../../../src/core/machine/webhooks/backlogs.js';
import { type AlarmData, alarmName, type QueuedEvent } from '../../../src/core/model/webhook-event.js';
import { AlarmReporter } from '../../../src/server/webhooks/alarm-reporter.js';
import { problemOf } from '../../../src/server/webhooks/problem.js';
import { createWebhook, webhook } from '../../core/machine/webhook-builders.js';
import { FakeReplica } from '../../support/fake-replica.js';

describe("the leader's report of alarms", () => {
  let replica: FakeReplica;
  let reporter: AlarmReporter;
  let now = 0;
  let responses: Record<string, AlarmData[]>;
  beforeEach(() => {
    // With a fraction, rounding errors would move the exact deadlines below.
    now = Math.ceil(performance.now());
    replica = new FakeReplica();
    replica.submit(createWebhook('hook'), '', now + 60_000, () => {});
    reporter = new AlarmReporter({
      replica,
      now: () => now,
      queryAlarms: async () => new Map(Object.entries(responses)),
    });
  });

  const alarm = (kind: string, member: string) => ({ kind, member, message: '', sinceMs: 0 });
  async function activeAfter(ms: number, given: typeof responses): Promise<string[]> {
    now += ms;
    responses = given;
    await reporter.round();
    return replica.machine.webhooks.activeAlarms().map(alarmName);
  }

  it("has its own view, plus the others' local alarms, but not the alarm about webhooks", async () => {
    const n1 = [alarm('disk', 'n3'), alarm('webhook', 'n1')];
    const n2 = [alarm('nospace', 'n2'), alarm('fault', 'n2')];
    expect(await activeAfter(0, { n1, n2 })).toEqual(['disk/n3', 'fault/n2']);
    expect(await activeAfter(1_000, { n1: [], n2: [] })).toHaveLength(2);
    expect(await activeAfter(2_000, { n1: [], n2: [] })).toEqual([]);
  });

  it('keeps the local alarm of a member that does not respond', async () => {
    await activeAfter(0, { n1: [], n2: [alarm('snapshot', 'n2')] });
    for (let i = 0; i < 3; i++) expect(await activeAfter(100_000, { n1: [] })).toEqual(['snapshot/n2']);
  });

  it('has a member that stays silent, once across a change of leader, but not one that restarts quickly', async () => {
    const all = replica.followers();
    const withSilent = (ms: number, ...ids: number[]) => {
      replica.followers = () => all.filter(({ id }) => !ids.includes(id));
      return activeAfter(ms, { n1: [] });
    };
    for (const ms of [0, 29_000]) expect(await withSilent(ms, 2, 3)).toEqual([]);
    await withSilent(500, 3);
    expect(await withSilent(500, 2, 3)).toEqual(['unreachable/n3']);
    reporter.reset();
    for (const ms of [0, 29_000, 1_000, 60_000]) expect(await withSilent(ms, 3)).toEqual(['unreachable/n3']);
    expect(await withSilent(3_000)).toEqual([]);
  });

  it('gives a new leader time to detect a problem again', async () => {
    await activeAfter(0, { n1: [alarm('clock', 'n2')] });
    reporter.reset();
    for (const ms of [0, 30_000]) expect(await activeAfter(ms, { n1: [] })).toEqual(['clock/n2']);
    expect(await activeAfter(30_000, { n1: [] })).toEqual([]);
  });
});

const failure = { sinceMs: 0, attempts: 1, error: 'no', isGone: false };
it.each<[string | undefined, Partial<BacklogView['progress']>, ageMs: number, paused: boolean]>([
  [undefined, { failure }, 0, false],
  ['failing', { failure: { ...failure, attempts: 3 } }, 0, false],
  ['failing', { failure: { ...failure, isGone: true } }, 0, true],
  ['slow', {}, 60_000, false],
  [undefined, {}, 60_000, true],
  ['dropping', { overflowedAtMs: 0 }, 60_000, true],
  [undefined, { overflowedAtMs: 0 }, 3_600_000, true],
])('the problem of a webhook is %s with %j after %i ms (paused: %s)', (state, change, ageMs, paused) => {
  const progress = { id: 1, through: 0, delivered: 0, dropped: 0, failedAttempts: 0, ...change };
  const data = { kind: 'disk', member: 'n1', message: '', sinceMs: 0 };
  const head: QueuedEvent = { type: 'alarm.raised', data, sequence: 1, atMs: 0, to: [1] };
  expect(problemOf(webhook({ paused }), { progress, head, length: 1 }, ageMs)?.state).toBe(state);
});
