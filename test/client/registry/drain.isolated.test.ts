/** How long a drain takes when members fail, in virtual time. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { Drained, DrainOptions } from '../../../src/client/index.js';
import { defaultTuning } from '../../../src/client/options.js';
import { type DrainRequest, type DrainResponseIn, registryService } from '../../../src/wire/proto/gen/quorate.js';
import { until } from '../../support/until.js';
import { freezeTime, untilWithin } from '../../support/virtual-time.js';
import { type FakeCall, FakeCluster } from '../fake-server.js';

const { hedgeAfterMs, sweepMs } = defaultTuning;
const lagging = { subscribers: 1, missing: ['slow'] };
const complete = { subscribers: 1, acknowledged: 1 };

let cluster: FakeCluster;
let received: { member: number; request: DrainRequest; call: FakeCall<DrainResponseIn> }[];

beforeEach(async () => {
  cluster = await FakeCluster.start(2);
  received = [];
  for (const [at, member] of cluster.members.entries())
    member.onUnary(registryService.drain, (request, call) => void received.push({ member: at, request, call }));
  freezeTime();
});
afterEach(() => cluster.stop());

function drain(options?: DrainOptions): { drained?: Drained; error?: unknown } {
  const outcome: { drained?: Drained; error?: unknown } = {};
  const { registry } = cluster.client({}, { hedgeAfterMs, sweepMs, pingMs: 600_000, backoffCapMs: 500 });
  registry.drain({ namespace: 'prod', service: 'web', id: 'a' }, options).then(
    (drained) => (outcome.drained = drained),
    (error: unknown) => (outcome.error = error),
  );
  return outcome;
}

const arrival = (nth: number) => until(`request ${nth} arrives`, () => received[nth]);

/** Responds as a member does at the end of the requested wait. */
async function respondAfterWait(nth: number, response: DrainResponseIn, commitMs = 0): Promise<void> {
  const { request, call } = await arrival(nth);
  vi.advanceTimersByTime(commitMs + request.waitMs);
  call.respond(response);
}

it.each([undefined, { waitMs: 60_000 }])('gives up after 10 s if no member responds (%o)', async (options) => {
  const outcome = drain(options);
  await arrival(0);
  await untilWithin(10_000 + sweepMs, 'it fails', () => outcome.error !== undefined);
  expect(outcome.error).toMatchObject({ reason: 'DEADLINE_EXCEEDED' });
});

it('gives up after 10 s if every member refuses connections', async () => {
  for (const member of cluster.members) member.kill();
  const outcome = drain();
  await untilWithin(10_000 + sweepMs, 'it fails', () => outcome.error !== undefined);
  // On a slow host, virtual time passes before a connection is refused.
  expect(outcome.error).toMatchObject({ reason: expect.stringMatching(/UNREACHABLE|DEADLINE_EXCEEDED/) });
});

it.each([undefined, { timeoutMs: 60_000 }])('leaves a paused member as fast as a put (%o)', async (options) => {
  const outcome = drain(options);
  await arrival(0);
  await untilWithin(hedgeAfterMs + sweepMs, 'it fails over', () => received.length === 2);
  (await arrival(1)).call.respond(complete);
  expect(await until('it ends', () => outcome.drained)).toMatchObject(complete);
  expect(received.map(({ member }) => member)).toEqual([0, 1]);
});

it('keeps all of its time once it is acknowledged, on one member and as one write', async () => {
  const outcome = drain();
  await respondAfterWait(0, lagging);
  await respondAfterWait(1, lagging);
  expect(await until('it ends', () => outcome.drained)).toMatchObject(lagging);
  expect(received.reduce((sum, { request }) => sum + request.waitMs, 0)).toBe(30_000);
  expect(new Set(received.map(({ member, request }) => `${member} ${request.requestId}`)).size).toBe(1);
});

/** Starts a drain whose commit is slow, and returns once the member's part is over. */
async function afterSlowCommit(options?: DrainOptions) {
  const outcome = drain(options);
  await respondAfterWait(0, { remainingMs: 5_000 }, 1_200);
  const { call } = await arrival(1);
  // The member counts from the timestamp of the first request.
  vi.advanceTimersByTime(3_800);
  const timers = vi.spyOn(globalThis, 'setTimeout');
  call.respond({});
  await until('it waits on', () => outcome.drained ?? timers.mock.calls.some(([, ms]) => ms === 1_200));
  timers.mockRestore();
  return outcome;
}

it('counts the lifetime of caches from the commit, however slow that was', async () => {
  const outcome = await afterSlowCommit();
  expect(outcome.drained).toBeUndefined();
  await untilWithin(1_200, 'it ends', () => outcome.drained !== undefined);
});

it('does not report success if it is aborted while caches may still list the instance', async () => {
  const controller = new AbortController();
  const outcome = await afterSlowCommit({ signal: controller.signal });
  controller.abort();
  expect(await until('it ends', () => outcome.error ?? outcome.drained)).toMatchObject({ reason: 'CANCELLED' });
});

it('does not report a rejection once the instance is DRAINING', async () => {
  const outcome = drain();
  await respondAfterWait(0, lagging);
  (await arrival(1)).call.reject('OVERLOADED', undefined, { retryAfterMs: '60000' });
  expect(await until('it fails', () => outcome.error)).toMatchObject({ reason: 'OUTCOME_UNKNOWN' });
});
