/** Which consumers a release selects, and what its analysis compares them with. */
import { expect, it, vi } from 'vitest';
import { z } from 'zod';
import { limits } from '../../../src/base/limits.js';
import type { ConnectOptions, QuorateClient } from '../../../src/client/index.js';
import { replaySince } from '../../../src/core/machine/replay-levels.js';
import { instanceKey } from '../../../src/core/model/registry-keys.js';
import { NO_RANK } from '../../../src/core/model/releases/release.js';
import { isDocumentSubscription } from '../../../src/replica/watch/subscriptions.js';
import { listCandidates } from '../../../src/server/releases/candidate-list.js';
import { rankOf } from '../../../src/server/releases/rank.js';
import { setHealth } from '../../core/machine/builders.js';
import { move, step } from '../../core/machine/release-builders.js';
import type { FakeReplica } from '../../support/fake-replica.js';
import { HttpApi } from '../../support/http-api.js';
import { until } from '../../support/until.js';
import { startAnalysisApi } from './analysis-api.js';
import { withOldRelease } from './old-release.js';

const name = 'prod/limit';
const anonymous = { service: '', instance: '', zone: '', version: '', labels: {}, holds: [] };
const names = (count: number, first = 0) => Array.from({ length: count }, (_, i) => `w${first + i}`);

/** Consumers of one document, whose stable value is 1. */
async function fleet(planted?: FakeReplica) {
  const api = await startAnalysisApi({}, planted);
  const { config } = api.client();
  if (!planted) await config.put(name, '1');
  const watches = () => [...api.replica.subscribers.all].filter(isDocumentSubscription);
  const setHealthOf = (id: string, health: 'PASSING' | 'FAILING') =>
    api.replica.apply(setHealth(id, health, api.replica.machine.leaseOf(instanceKey('prod', 'web', id)) ?? '', 'down'));
  const register = async ({ registry }: QuorateClient, id: string) => {
    const instance = { namespace: 'prod', service: 'web', id, address: '127.0.0.1', port: 1 };
    const registration = await registry.register({ ...instance, checks: [{ kind: 'tcp' }] }, { ttlMs: 3_600_000 });
    setHealthOf(id, 'PASSING');
    return registration;
  };
  const start = async (consumer: ConnectOptions['consumer'], instances: readonly string[] = []) => {
    const client = api.client({ consumer });
    const registrations = [];
    for (const id of instances) registrations.push(await register(client, id));
    const bound = client.config.bind('prod', { key: 'limit' }, z.coerce.number().min(1));
    await bound.ready();
    return { client, bound, registrations };
  };
  return {
    ...api,
    config,
    watches,
    setHealthOf,
    register,
    start,
    startNamed: (all: readonly string[]) => Promise.all(all.map((each) => start({ name: each }))),
    startInstances: (ids: readonly string[]) => Promise.all(ids.map((id) => start(undefined, [id]))),
    /** Waits until all consumers are up to date and returns the names of the canaries. */
    async canaries() {
      const { consumers } = await config.consumers(name, { waitMs: 60_000 });
      return consumers.flatMap((each) => (each.release > 0 ? [each.name] : [])).sort();
    },
    async stop(client: QuorateClient) {
      const goodbyes = () =>
        [...api.replica.subscribers.all.ended]
          .filter(isDocumentSubscription)
          .filter(({ subject }) => subject.reports?.leaving);
      const before = goodbyes().length;
      await client.close();
      await until('the member has its goodbye', () => goodbyes().length > before);
    },
    async judgeTimes(rounds: number) {
      for (let round = 0; round < rounds; round++) await api.judge(10_000);
    },
  };
}

it('caps a count when the consumers scale out', async () => {
  const { config, startNamed, canaries, judgeTimes } = await fleet();
  await startNamed(names(2));
  const release = await config.release(name, '2', { steps: [{ count: 1 }, { count: 3 }], manual: true });
  const first = await canaries();
  await startNamed(names(38, 2));
  await judgeTimes(2);
  expect([first.length, await canaries()]).toEqual([1, first]);
  await config.releases.move(release, 'NEXT');
  expect(await canaries()).toHaveLength(3);
  expect(await canaries()).toContain(first[0]);
});

it('keeps a percentage step near its target, and refills a step without restarting its timer', async () => {
  const { config, startNamed, canaries, judgeTimes } = await fleet();
  await startNamed(names(2));
  const release = await config.release(name, '2', { steps: [{ percent: 25 }, { count: 30 }] });
  await startNamed(names(38, 2));
  await judgeTimes(1);
  expect((await canaries()).length).toSatisfy((count: number) => count >= 9 && count <= 14);
  await config.releases.move(release, 'BACK');

  const next = await config.release(name, '3', { steps: [{ count: 50 }] });
  await canaries();
  await judgeTimes(3);
  await startNamed(names(15, 40));
  await judgeTimes(2);
  expect(await canaries()).toHaveLength(50);
  expect((await config.releases.get(next)).judgement?.goodMs).toBe(40_000);
});

it('keeps the slot of a canary that restarts, and gives it back to one that returns late', async () => {
  const { config, startNamed, start, stop, canaries, judgeTimes } = await fleet();
  const all = await startNamed(names(4));
  const release = await config.release(name, '2', { steps: [{ count: 1, forMs: 20_000 }] });
  const [canary = ''] = await canaries();
  await judgeTimes(1);
  await Promise.all(all.filter(({ bound }) => bound.current === 2).map(({ client }) => stop(client)));
  await judgeTimes(8);
  const restarted = await start({ name: canary });
  await judgeTimes(1);
  expect([restarted.bound.current, await canaries()]).toEqual([2, [canary]]);

  await stop(restarted.client);
  await judgeTimes(10);
  expect(await canaries()).toEqual([expect.not.stringMatching(canary)]);
  expect((await start({ name: canary })).bound.current).toBe(2);
  await judgeTimes(1);
  expect(await canaries()).toEqual([canary]);
  await judgeTimes(3);
  expect((await config.releases.get(release)).state).toBe('FOR_ALL');
});

it('waits ten minutes for a canary if its member has lost the record of how it disconnected', async () => {
  const { config, replica, startNamed, stop, canaries, judgeTimes } = await fleet();
  const all = await startNamed(names(3));
  await config.release(name, '2', { steps: [{ count: 1, forMs: 20_000 }] });
  await canaries();
  await Promise.all(all.filter(({ bound }) => bound.current === 2).map(({ client }) => stop(client)));
  // As after a restart of the member.
  vi.spyOn(replica.subscribers.all, 'ended', 'get').mockReturnValue([]);
  await judgeTimes(59);
  expect(await canaries()).toEqual([]);
  await judgeTimes(2);
  expect(await canaries()).toHaveLength(1);
});

it('warns in a dry run if no consumer matches', async () => {
  const { quorate, startNamed } = await fleet();
  await startNamed(names(2));
  const { output } = await quorate('config', 'release', name, '2', '--to', '1', '--by', 'zon', '--dry-run');
  expect(output).toContain('warning: no consumer matches the first step');
});

it('withdraws the release from a replaced canary that is still running', async () => {
  const { config, replica, startNamed, canaries } = await fleet();
  const all = await startNamed(names(2));
  const { namespace, id } = await config.release(name, '2', { steps: [{ count: 1 }, { count: 1 }], manual: true });
  await canaries();
  const values = () => all.map(({ bound }) => bound.current);
  const swapped = values().reverse();
  const { salt = '', admissions = [] } = replica.machine.releases.get(namespace, id) ?? {};
  const added = [...names(2), 'w9'].map((each) => rankOf(salt, { ...anonymous, name: each }) ?? 0);
  const removed = admissions[0]?.pins?.added ?? [];
  const pins = { added: added.filter((rank) => !removed.includes(rank)), removed };
  replica.apply({ ...move(id, 'NEXT'), limit: NO_RANK, pins });
  await until('they have swapped', () => values().join() === swapped.join());
  expect(replica.machine.releases.get(namespace, id)?.admissions[1]?.pins?.added).toHaveLength(1);
});

it('does not warn about the workers of one instance', async () => {
  const { start, quorate } = await fleet();
  for (let n = 0; n < 3; n++) await start({ service: 'prod/web', instance: 'a' });
  const { output } = await quorate('config', 'release', name, '0', '--to', '1', '--dry-run');
  expect(output).toContain('prod/web/a (3 processes)');
  expect(output).not.toContain('share the consumer name');
});

it('counts processes that share a name, and warns before it starts', async () => {
  const { config, startNamed, quorate, judge } = await fleet();
  const [first] = await startNamed(['web', 'web', 'web']);
  await first?.client.config.view({ namespace: 'prod' }).ready();
  const warning = 'warning: 3 processes share the consumer name web';
  const preview = await quorate('config', 'release', name, '0', '--to', '1', '--dry-run');
  expect(preview.output).toContain('step 1, to 1 consumer: 3 of 3 processes\n  web (3 processes)\n');
  expect(preview.output).toContain(warning);
  const { output } = await quorate('config', 'release', name, '0', '--to', '1');
  expect(output).toContain('(now on 3 of 3 consumers)');
  expect(output).toContain(warning);
  await config.consumers(name, { waitMs: 60_000 });
  await judge();
  expect((await config.releases.list('prod').next()).value?.why).toContain('3 of 3 canaries rejected the release');
});

it.each([
  ['is named after its first instance', undefined],
  ['has a name of its own', { name: 'shop' }],
])('counts the health of every instance of a client that %s', async (_what, consumer) => {
  const { config, start, register, watches, setHealthOf, canaries, judgeTimes, quorate } = await fleet();
  const { client, registrations } = await start(consumer, ['w0', 'w1']);
  await register(client, 'w2');
  await register(client, 'w3');
  await registrations[1]?.close();
  const reported = () => watches()[0]?.subject.reports?.instances.map(({ instance }) => instance);
  await until('it has reported its instances', () => reported()?.join() === 'w0,w2,w3');
  expect((await quorate('config', 'release', name, '2')).output).toContain('has registered 3 instances of one service');
  await canaries();
  setHealthOf('w3', 'FAILING');
  await judgeTimes(1);
  setHealthOf('w3', 'PASSING');
  await judgeTimes(1);
  expect((await config.releases.list('prod').next()).value).toMatchObject({
    state: 'TAKEN_BACK',
    why: expect.stringMatching(/^1 of 1 canaries of prod\/web failed, .*: instance prod\/web\/w3: down/),
  });
});

it('selects a healthy canary, and rolls back although others were failing before', async () => {
  const { config, startInstances, setHealthOf, canaries, judgeTimes } = await fleet();
  await startInstances(names(8));
  for (const id of names(6, 2)) setHealthOf(id, 'FAILING');
  const release = await config.release(name, '2', { steps: [{ count: 1, forMs: 50_000 }] });
  const [canary = ''] = await canaries();
  expect(canary).toMatch(/w[01]$/);
  await judgeTimes(3);
  expect(await config.releases.get(release)).toMatchObject({ state: 'RUNNING', judgement: { verdict: 'GOOD' } });
  setHealthOf(canary.slice(-2), 'FAILING');
  await judgeTimes(2);
  expect((await config.releases.get(release)).state).toBe('TAKEN_BACK');
});

it.each([
  ['FOR_ALL', ['w0'], [], 'only health checks passed in prod/web'],
  ['RUNNING', ['w0'], ['w1'], expect.stringMatching(/^suspended until prod\/web\/w1 recovers/)],
  ['FOR_ALL', names(3), [], 'unverified: the canaries were already failing in prod/web'],
])(
  'compares health with the pre-step baseline if there is no control group: %s',
  async (state, before, after, reason) => {
    const { config, startInstances, setHealthOf, canaries, judgeTimes } = await fleet();
    await startInstances(names(3));
    for (const id of before) setHealthOf(id, 'FAILING');
    const release = await config.release(name, '2', { steps: [{ percent: 100, forMs: 50_000 }] });
    await canaries();
    for (const id of after) setHealthOf(id, 'FAILING');
    await judgeTimes(7);
    const judgement = { why: reason, ...(after.length === 0 && { before: { failing: before.length } }) };
    expect(await config.releases.get(release)).toMatchObject({ state, judgement });
  },
);

it.each([
  [true, 2, 100, 'failed, against 4 of 2000 on the stable version'],
  [undefined, 100, 105, 'requests served in '],
])(
  'compares errors with the pre-step baseline if there is no control group (suspended: %s)',
  async (suspended, before, after, reason) => {
    const { config, start, watches, canaries, judgeTimes } = await fleet();
    const { client, bound } = await start({ name: 'w' });
    const reports = watches()[0]?.subject.reports;
    bound.count({ calls: 1_000, errors: before });
    const release = await config.release(name, '2', { steps: [{ count: 1, forMs: 20_000 }] });
    await until('it has the release', () => bound.current === 2);
    // These calls are counted before the change is reported, and must not end up in the baseline.
    bound.count({ calls: 1_000, errors: after });
    await canaries();
    await judgeTimes(1);
    // A registration triggers a report, which saves waiting for the periodic one.
    await client.registry.register(
      { namespace: 'prod', service: 'other', id: 'o', address: '127.0.0.1', port: 1 },
      { ttlMs: 3_600_000 },
    );
    await until('it has reported', () => reports?.countsFrom(release.id, performance.now()).calls === 1_000);
    await judgeTimes(4);
    const found = await config.releases.get(release);
    expect([found.suspended, found.why]).toEqual([suspended, expect.stringContaining(reason)]);
  },
);

it.each(['zone', 'version', 'tier'])('selects whole groups by %s', async (by) => {
  const { config, start, canaries } = await fleet();
  const facts = (group: string) => ({ zone: group, version: group, labels: { tier: group } });
  await Promise.all(['a1', 'a2', 'b1', 'b2'].map((each) => start({ name: each, ...facts(each.slice(0, 1)) })));
  await start({ name: 'without' });
  expect(await config.release(name, '2', { steps: [{ count: 1, by }] })).toMatchObject({ chosen: 2, of: 4 });
  expect((await canaries()).join()).toMatch(/^(a1,a2|b1,b2)$/);
});

it('previews the consumers that each step will reach', async () => {
  const { config, replica, start, canaries } = await fleet();
  await Promise.all(names(12).map((each, i) => start({ name: each, zone: `z${i % 4}` })));
  const steps = [{ count: 1, zones: ['z3'] }, { percent: 25 }, { count: 5 }, { percent: 75, by: 'zone' }, {}];
  const firstCanaries = new Set<string | undefined>();
  for (const put of ['2', '3', '4']) {
    const { revision } = replica.machine;
    const preview = await config.releases.preview([{ name, put }], { steps, manual: true });
    expect(replica.machine.revision).toBe(revision);
    const release = await config.release(name, put, { steps, manual: true });
    const expected: string[] = [];
    for (const [i, { consumers, chosen }] of preview.steps.entries()) {
      if (i > 0) await config.releases.move(release, 'NEXT');
      expected.push(...consumers.map((each) => each.name));
      expect([await canaries(), chosen]).toEqual([expected.toSorted(), expected.length]);
    }
    firstCanaries.add(expected[0]);
    await config.releases.move(release, 'BACK');
  }
  expect(firstCanaries.size).toBeGreaterThan(1);
});

it('validates a preview like a release, unless checks are skipped', async () => {
  const { config, endpoint, startNamed } = await fleet();
  await startNamed(['w']);
  await expect(config.releases.preview([{ name, put: '2', ifVersion: 7 }])).rejects.toMatchObject({
    reason: 'VERSION_MISMATCH',
  });
  await config.release(name, '2');
  await expect(config.releases.preview([{ name, put: '3' }])).rejects.toMatchObject({ reason: 'RELEASE_RUNNING' });
  const request = { namespace: 'prod', changes: [{ key: 'limit', delete: true as const }], skipChecks: true };
  const { steps } = await new HttpApi(endpoint).call('POST /releases/{namespace}/preview', request);
  expect(steps[0]).toMatchObject({ chosen: 1, of: 1, consumers: [{ name: 'w', processes: 1 }] });
});

it('lists the candidates of a release with their labels, and selects them by name', async () => {
  const { config, endpoint, start, canaries } = await fleet();
  await start({ service: 'prod/web', instance: '1', zone: 'eu', labels: { tier: 'beta', '@name': 'job' } });
  await start({ service: 'prod/api', instance: '1', zone: 'eu' });
  await Promise.all([start({ name: 'job', zone: 'us' }), start({ name: 'job', zone: 'us' })]);
  const poll = (query: string) => fetch(`http://${endpoint}/api/v1/config/${name}?${query}`).then((r) => r.text());
  await Promise.all([poll('consumer=poller'), poll('consumer=gone&leaving=true')]);
  const list = (keys: string[], q?: string) =>
    new HttpApi(endpoint).call('POST /releases/{namespace}/candidates', { namespace: 'prod', keys, q });
  const counted = (value: string, consumers = 1) => ({ value, consumers });
  expect(await list(['limit', 'other'])).toMatchObject({
    total: 4,
    consumers: ['job', 'poller', 'prod/api/1', 'prod/web/1'].map((name) => ({ name })),
    services: { values: [counted('prod/api'), counted('prod/web')] },
    labels: [
      { name: 'tier', values: [counted('beta')] },
      { name: 'zone', values: [counted('eu', 2), counted('us')] },
    ],
  });
  expect((await list(['limit'], 'ZONE=eu web')).consumers).toEqual([
    { name: 'prod/web/1', labels: { zone: 'eu', tier: 'beta' } },
  ]);
  expect((await list(['other'])).total).toBe(0);
  for (const keys of [[], names(limits.changesPerPublish + 1)])
    await expect(list(keys)).rejects.toMatchObject({ reason: 'INVALID_FIELD' });

  await poll('consumer=poller&leaving=true');
  await config.release(name, '2', { steps: [{ expressions: ['@name in (job, prod/api/1)'] }], manual: true });
  expect([...new Set(await canaries())]).toEqual(['job', 'prod/api/1']);
});

it('bounds the list of candidates, and finds the rest with a filter', async () => {
  const rows = names(5_000).map((name, i) => ({
    consumer: { ...anonymous, name, labels: { host: name, [`label${i % 60}`]: 'on' } },
  }));
  const list = (search: string) => listCandidates([{ rows, truncated: false }], search, () => true);
  const all = await list('');
  expect([all.total, all.consumers.length, all.labels.length, all.unlistedLabels]).toEqual([5_000, 200, 50, 11]);
  expect((await list('host=')).labels).toMatchObject([{ name: 'host', unlisted: 4_950 }]);
  expect(await list('w4999')).toMatchObject({ matching: 1, labels: [{ values: [{ value: 'w4999' }] }] });
});

it('keeps the old rules for a release that began before the upgrade', async () => {
  const planted = withOldRelease(replaySince.canaryAccuracy - 1, 'limit', ['1', '2'], [step({ count: 1, by: 'zone' })]);
  const { config, replica, start, canaries, judgeTimes } = await fleet(planted);
  // Under the old rules, "zone" names a label, which these consumers lack.
  await Promise.all(['a', 'b'].map((each) => start({ name: each, zone: each })));
  await judgeTimes(3);
  expect(await canaries()).toEqual([]);
  expect(JSON.stringify(replica.machine.releases.open())).not.toContain('pin');
  expect((await config.releases.list('prod').next()).value?.judgement).not.toHaveProperty('before');
});
