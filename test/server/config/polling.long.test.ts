/** Consumers that poll over HTTP. */
import { expect, it, vi } from 'vitest';
import { present } from '../../../src/base/assert.js';
import { limits } from '../../../src/base/limits.js';
import { silentLog } from '../../../src/base/log.js';
import { replaySince } from '../../../src/core/machine/replay-levels.js';
import { type PollCall, Pollers } from '../../../src/server/config/polling/pollers.js';
import { step } from '../../core/machine/release-builders.js';
import type { FakeReplica } from '../../support/fake-replica.js';
import { HttpApi } from '../../support/http-api.js';
import { overrideLimit } from '../../support/override-limit.js';
import { until } from '../../support/until.js';
import { startAnalysisApi } from './analysis-api.js';
import { HttpConsumer } from './http-consumer.js';
import { withOldRelease } from './old-release.js';

const name = 'prod/limit';
const wait = { wait: '1m' };
const oneStep = { steps: [{ count: 1, forMs: 20_000 }] };

/** Three consumers of one document, whose stable value is 1. */
async function fleet(planted?: FakeReplica) {
  const api = await startAnalysisApi({}, planted);
  const { config } = api.client();
  if (!planted) await config.put(name, '1');
  const clock = { ms: 0 };
  vi.spyOn(api.replica.subscribers.all, 'now').mockImplementation(() => clock.ms);
  const all = ['a', 'b', 'c'].map((each) => new HttpConsumer(api.endpoint, name, each));
  const sync = (some = all) => Promise.all(some.map((each) => each.sync()));
  await sync();
  return {
    ...api,
    config,
    clock,
    all,
    sync,
    /** Each consumer receives its version, but does not confirm it yet. */
    async receive() {
      await Promise.all(all.map((each) => each.poll()));
      const canary = all.find(({ value }) => value !== '1');
      return { canary: present(canary, 'there is a canary'), others: all.filter((each) => each !== canary) };
    },
    blocked: (polls: number) => until('the polls block', () => api.replica.hub.size === polls),
    async judgeTimes(rounds: number) {
      for (let round = 0; round < rounds; round++) await api.judge(10_000);
    },
  };
}

it('wakes only the polls whose version changes, on a step, an abort and a promotion', async () => {
  const { config, all, blocked, sync } = await fleet();
  const polls = all.map((each) => each.poll(wait).then(() => each));
  await blocked(3);
  const aborted = await config.release(name, '2', { steps: [{ count: 1 }], manual: true });
  const canary = await Promise.race(polls);
  expect([aborted.chosen, aborted.of, canary.value, canary.tag]).toEqual([1, 3, '2', '"2"']);

  const back = canary.poll(wait);
  await blocked(3);
  await config.releases.move(aborted, 'BACK');
  expect([await back, canary.value, canary.tag]).toEqual([200, '1', '"1"']);

  await config.releases.move(await config.release(name, '3', { steps: [{ count: 1 }], manual: true }), 'FINISH');
  await Promise.all(polls);
  expect(all.filter((each) => each !== canary).map(({ value }) => value)).toEqual(['3', '3']);
  expect(await sync()).toEqual(['3', '3', '3']);
});

it('selects a polling consumer for a stored release that cannot list its canaries', async () => {
  const planted = withOldRelease(replaySince.canaryAccuracy - 1, 'limit', ['1', '2'], [step({ count: 1 })]);
  const { sync, judgeTimes } = await fleet(planted);
  await judgeTimes(1);
  expect((await sync()).sort()).toEqual(['1', '1', '2']);
});

it('selects by the attributes of a JSON identity, and serves the stable version to other readers', async () => {
  const { config, endpoint, sync } = await fleet();
  const beta = new HttpConsumer(endpoint, name, { service: 'prod/web', instance: 'w1', labels: { tier: 'beta' } });
  await beta.sync();
  await config.release(name, '2', { steps: [{ percent: 100, expressions: ['tier=beta'] }], manual: true });
  const plain = await fetch(`http://${endpoint}/api/v1/config/${name}`);
  expect([await beta.sync(), await plain.text(), ...(await sync())]).toEqual(['2', '1', '1', '1', '1']);
  expect((await config.consumers(name)).consumers[0]).toMatchObject({ name: 'prod/web/w1', version: 2, current: true });
});

it('counts a version as applied once the next poll confirms it', async () => {
  const { config, all, endpoint, sync, quorate } = await fleet();
  const published = config.put(name, '2', { waitMs: 60_000 });
  await Promise.all(all.map((each) => each.poll(wait)));
  expect(await config.consumers(name)).toMatchObject({ total: 3, current: 0, versions: [{ version: 1 }] });
  await sync();
  expect((await published).uptake).toMatchObject({ total: 3, current: 3, versions: [{ version: 2, consumers: 3 }] });
  expect((await quorate('config', 'consumers', name)).output).toContain('3 of 3');
  const listed = await new HttpApi(endpoint).call('GET /subscribers/documents/{namespace}/{key...}', {
    namespace: 'prod',
    key: 'limit',
  });
  expect(listed.subscribers.map(({ consumer, version }) => `${consumer} ${version}`).sort()).toEqual([
    'a 2',
    'b 2',
    'c 2',
  ]);
});

it('lists a consumer until its TTL ends or it leaves, and never for HEAD', async () => {
  const { config, all, clock, endpoint } = await fleet();
  const names = async () => (await config.consumers(name)).consumers.map((each) => each.name);
  await fetch(`http://${endpoint}/api/v1/config/${name}?consumer=head`, { method: 'HEAD' });
  await all[0]?.poll({ ttl: '2m' });
  await all[1]?.poll({ leaving: '' });
  clock.ms += limits.pollerTtlMs - 1;
  expect(await names()).toEqual(['a', 'c']);
  clock.ms += 1;
  expect(await names()).toEqual(['a']);
  clock.ms += 90_000;
  expect(await names()).toEqual([]);
});

it('rolls back a release that the canary rejects, whatever text the reason has', async () => {
  const { config, receive, judgeTimes } = await fleet();
  const release = await config.release(name, '0', oneStep);
  const { canary } = await receive();
  expect(await canary.poll({ rejected: `too\r\n\u001b low ${'x'.repeat(1_000)}`, using: '"1"' })).toBe(304);
  const { refused, consumers } = await config.consumers(name);
  expect([refused, consumers[0]?.version, consumers[0]?.refusal.length]).toEqual([1, 1, limits.labelLength]);
  await judgeTimes(1);
  expect(await config.releases.get(release)).toMatchObject({
    state: 'TAKEN_BACK',
    why: expect.stringContaining(`${canary.consumer}: too low x`),
  });
  expect(await canary.sync()).toBe('1');
  expect(await config.consumers(name)).toMatchObject({ current: 3, refused: 0 });
});

it('lets a consumer block on, confirm and reject a deletion', async () => {
  const { config, receive, judgeTimes, blocked } = await fleet();
  await config.releases.begin([{ name, delete: true }], oneStep);
  const { canary } = await receive();
  expect([canary.value, canary.tag, await canary.poll()]).toEqual([undefined, '"2"', 304]);
  expect((await config.consumers(name)).current).toBe(3);
  const restored = canary.poll({ ...wait, rejected: '' });
  await blocked(1);
  await judgeTimes(1);
  expect([await restored, canary.value]).toEqual([200, '1']);
});

it('promotes a release only after the canary has confirmed it', async () => {
  const { config, receive, judgeTimes } = await fleet();
  const release = await config.release(name, '2', oneStep);
  const { canary } = await receive();
  await judgeTimes(4);
  expect(await config.releases.get(release)).toMatchObject({ state: 'RUNNING', judgement: { verdict: 'UNSURE' } });
  await canary.poll();
  await judgeTimes(4);
  expect((await config.releases.get(release)).state).toBe('FOR_ALL');
});

it('rolls back a release whose canary is killed during a poll', async () => {
  const { config, receive, judgeTimes, blocked, clock } = await fleet();
  const release = await config.release(name, '2', oneStep);
  const { canary } = await receive();
  void canary.poll(wait);
  await blocked(1);
  canary.hangUp();
  await blocked(0);
  await judgeTimes(4);
  expect((await config.releases.get(release)).state).toBe('RUNNING');
  clock.ms += limits.consumerGoneMs;
  await judgeTimes(2);
  expect((await config.releases.get(release)).state).toBe('TAKEN_BACK');
});

it('replaces a canary that leaves', async () => {
  const { config, receive, judgeTimes, sync } = await fleet();
  await config.release(name, '2', oneStep);
  const { canary, others } = await receive();
  await canary.poll({ leaving: 'true' });
  await judgeTimes(10);
  expect((await sync(others)).sort()).toEqual(['1', '2']);
});

it('replaces a canary that expires without having received the release', async () => {
  const { config, endpoint, clock, judgeTimes } = await fleet();
  await config.release(name, '2', oneStep);
  clock.ms += limits.pollerTtlMs;
  const late = new HttpConsumer(endpoint, name, 'late');
  await late.sync();
  await judgeTimes(10);
  expect(await late.sync()).toBe('2');
});

it.each([
  ['consumer=', 'consumer must have a name'],
  ['consumer={', 'consumer must be a name or a JSON object'],
  ['consumer={"nmae":"a"}', 'unknown field'],
  ['consumer={"name":"a","labels":{"x":1}}', 'consumer.labels.x'],
  ['consumer=a%0Ab', 'control characters'],
  ['rejected=bad', 'requires the consumer parameter'],
  ['consumer=x&rejected=bad', 'requires If-None-Match'],
  ['consumer=x&using=1', 'requires the rejected parameter'],
  ['consumer=x&ttl=11m', 'ttl must be'],
  ['consumer=x&wait=soon', 'wait must be'],
])('rejects ?%s and lists nothing', async (query, message) => {
  const { config, endpoint } = await fleet();
  const response = await fetch(`http://${endpoint}/api/v1/config/${name}?${query}`);
  expect([response.status, await response.text()]).toEqual([400, expect.stringContaining(message)]);
  expect((await config.consumers(name)).total).toBe(3);
});

it.each(['1', 'null', '"1", "2"', '*'])('rejects If-None-Match: %s instead of ignoring it', async (tag) => {
  const { endpoint } = await fleet();
  expect(await new HttpConsumer(endpoint, name, 'x', { 'if-none-match': tag }).poll({ wait: '30s' })).toBe(400);
});

it("accepts a weak ETag from a proxy, and Python's spelling of a boolean", async () => {
  const { config, endpoint } = await fleet();
  const consumer = new HttpConsumer(endpoint, name, 'x');
  await consumer.poll();
  consumer.tag = `W/${consumer.tag}`;
  expect(await consumer.poll({ leaving: 'False' })).toBe(304);
  expect((await config.consumers(name)).total).toBe(4);
  await consumer.poll({ leaving: 'True' });
  expect((await config.consumers(name)).total).toBe(3);
});

it('does not let a link on another site act as a consumer', async () => {
  const { endpoint } = await fleet();
  expect(await new HttpConsumer(endpoint, name, 'x', { referer: 'http://other.example/' }).poll()).toBe(403);
});

/** Returns true if the member lists the consumer. */
function track(pollers: Pollers, name: string, userName?: string, address = ''): boolean {
  const call: PollCall = { caller: { userName, origin: { address } }, onEnd: undefined };
  const consumer = { name, service: '', instance: '', zone: '', version: '', labels: {}, holds: [] };
  const scope = { namespace: 'prod', selection: 'all', selects: () => true };
  const poller = pollers.track(call, { ...scope, consumer, cursor: undefined, ttlMs: 30_000 });
  call.onEnd?.(false);
  return poller !== undefined;
}

function trackMany(pollers: Pollers, prefix: string, count: number, userName?: string, address?: string): number {
  return Array.from({ length: count }, (_, i) => track(pollers, `${prefix}${i}`, userName, address)).filter(Boolean)
    .length;
}

it('limits invented identities, keeps listing the known ones, and makes room as they expire', async () => {
  const { replica } = await startAnalysisApi();
  let nowMs = 0;
  const pollers = new Pollers(replica, () => nowMs, silentLog);
  expect(trackMany(pollers, 'w', 20_000)).toSatisfy((count: number) => count >= 10_000 && count < 12_000);
  expect([track(pollers, 'w0'), track(pollers, 'newcomer')]).toEqual([true, false]);
  nowMs += 30_000;
  expect([track(pollers, 'newcomer'), [...pollers].length]).toEqual([true, 1]);
});

it.each([
  ['user', ['ann', 'host'], ['bob', 'host']],
  ['anonymous host', [undefined, 'host 1'], [undefined, 'host 2']],
] as const)("keeps an equal share for another %s's consumers", async (_, flooder, neighbor) => {
  const { replica } = await startAnalysisApi();
  const warn = vi.fn();
  const pollers = new Pollers(replica, () => 0, { ...silentLog, warn });
  const listed = (prefix: string) => [...pollers].filter(({ request }) => request.consumer.name[0] === prefix).length;
  const capacity = trackMany(pollers, 'f', 12_000, ...flooder);
  expect(trackMany(pollers, 'n', 100, ...neighbor)).toBe(100);
  trackMany(pollers, 'f', 12_000, ...flooder);
  expect(listed('n')).toBe(100);
  trackMany(pollers, 'n', 12_000, ...neighbor);
  for (const prefix of ['f', 'n']) expect(Math.abs(listed(prefix) - capacity / 2)).toBeLessThan(20);
  expect(warn).toHaveBeenCalledExactlyOnceWith(expect.anything(), expect.stringContaining(flooder[0] ?? flooder[1]));
});

it('serves a consumer that it has no room to list', async () => {
  const { endpoint, config } = await fleet();
  overrideLimit('pollerBytes', 0);
  const unlisted = new HttpConsumer(endpoint, name, 'unlisted');
  expect(await unlisted.sync()).toBe('1');
  const polling = unlisted.poll(wait);
  await config.put(name, '2');
  expect([await polling, unlisted.value]).toEqual([200, '2']);
});
