import { expect, it, onTestFinished, vi } from 'vitest';
import { z } from 'zod';
import type { ReleaseOptions } from '../../../src/client/index.js';
import { instanceKey } from '../../../src/core/model/registry-keys.js';
import type { Release } from '../../../src/core/model/releases/release.js';
import { KEYED_HASH } from '../../../src/core/model/secret.js';
import { examineAll } from '../../../src/server/releases/consumer-health.js';
import type { ReleaseConsumer } from '../../../src/server/releases/consumer-list.js';
import { decide } from '../../../src/server/releases/decision.js';
import { measure } from '../../../src/server/releases/measure.js';
import { Observations } from '../../../src/server/releases/observations.js';
import { deregister, register, setHealth } from '../../core/machine/builders.js';
import { ReleaseDriver } from '../../core/machine/release-builders.js';
import { HttpApi } from '../../support/http-api.js';
import { until } from '../../support/until.js';
import { Users } from '../../support/users.js';
import { startAnalysisApi } from './analysis-api.js';

const name = 'prod/limits.json';

/** Starts health-checked instances of prod/web, each of which watches the document. */
async function fleet(size: number) {
  const api = await startAnalysisApi();
  const { config, registry } = api.client();
  await config.put(name, { limit: 1 });
  const say = (id: string, health: 'PASSING' | 'FAILING') =>
    api.replica.apply(
      setHealth(id, health, api.replica.machine.leaseOf(instanceKey('prod', 'web', id)) ?? '', 'NOT_SERVING'),
    );
  const start = async (id: string) => {
    await registry.grant(
      { namespace: 'prod', service: 'web', id, address: '127.0.0.1', port: 1, checks: [{ kind: 'tcp' }] },
      { ttlMs: 3_600_000 },
    );
    say(id, 'PASSING');
    const client = api.client({ consumer: { service: 'prod/web', instance: id } });
    const bound = client.config.bind('prod', { key: 'limits.json' }, z.object({ limit: z.number() }));
    await bound.ready();
    return { id, client, bound };
  };
  const all = await Promise.all(Array.from({ length: size }, (_, i) => start(`w${i}`)));
  const having = (count: number) =>
    until(`${count} have it`, () => {
      const found = all.filter(({ bound }) => bound.current.limit === 2);
      return found.length === count && found;
    });
  const judgeFor = async (ms: number) => {
    for (let passed = 0; passed <= ms; passed += 10_000) await api.judge(10_000);
  };
  return { ...api, config, all, say, having, judgeFor };
}

it('a release advances automatically from one canary to a percentage to all consumers', async () => {
  const { quorate, having, judgeFor, audited } = await fleet(4);
  const command = quorate(...`config release ${name} {"limit":2} --to 1,60% --for 1m --follow`.split(' '));
  for (const count of [1, 3]) {
    await having(count);
    await judgeFor(60_000);
  }
  await having(4);
  expect(audited).toEqual(['config next', 'config finish']);
  const story =
    /started: prod\/limits.json version 2\n {2}step 1: to 1 consumer for 60 s \(now on 1 of 4 consumers\)\n {2}step 2: to 60% for 60 s\n {2}then promoted.*\n.*\nrelease \d+: promoted/;
  expect(await command).toEqual({ code: 0, output: expect.stringMatching(story) });
});

it('a release does not advance while its analysis throws, and resumes afterwards', async () => {
  const { config, replica, having, judgeFor, audited } = await fleet(4);
  await config.release(name, { limit: 2 }, { steps: [{ count: 1, forMs: 60_000 }] });
  await having(1);
  const add = vi.spyOn(Observations.prototype, 'record').mockImplementation(() => {
    throw new TypeError('a bug');
  });
  onTestFinished(() => add.mockRestore());
  await judgeFor(600_000);
  expect([audited, replica.faults.failingTasks]).toEqual([[], ['canary-analysis']]);
  add.mockRestore();
  await until('the analysis has recovered', async () => {
    await judgeFor(0);
    return replica.faults.failingTasks.length === 0;
  });
  // The time without an analysis does not count as healthy time.
  expect(audited).toEqual([]);
  await judgeFor(60_000);
  await having(4);
});

it('a release is rolled back when its canary fails, and is repeated only when forced', async () => {
  const { config, quorate, having, judgeFor, say, audited } = await fleet(4);
  await config.release(name, { limit: 2 }, { steps: [{ expressions: ['instance=w2'] }] });
  expect(await having(1)).toMatchObject([{ id: 'w2' }]);
  say('w2', 'FAILING');
  await judgeFor(10_000);
  await having(0);
  expect(audited).toEqual(['config hold', 'config back']);
  expect((await quorate('config', 'history', name)).output).toContain(
    'rolled back after 20 s: 1 of 1 canaries of prod/web failed, compared with 0 of 3 consumers on the stable version (prod/web/w2: NOT_SERVING)',
  );
  await expect(config.rollback(name, 2)).rejects.toMatchObject({ reason: 'TAKEN_BACK' });
  expect(await quorate('config', 'rollback', name, '--to', '2', '--again')).toMatchObject({ code: 0 });
  expect((await quorate('config', 'diff', name)).output).toMatch(/version 1.*\n.*version 3/);
});

it.each([
  ['hangs', 'open', 60_000, 'RUNNING'],
  ['has just been killed', 'refused', 0, 'RUNNING'],
  ['was cut off a moment ago', 'none', 5_000, 'RUNNING'],
  ['is dead', 'refused', 5_000, 'TAKEN_BACK'],
  ['has long been cut off', 'none', 16_000, 'TAKEN_BACK'],
] as const)(
  'a failure counts without a member only after its clients have moved: a member that %s',
  async (_what, connection, agoMs, state) => {
    const { config, replica, having, judgeFor, say } = await fleet(2);
    const release = await config.release(name, { limit: 2 });
    const [{ id = '' } = {}] = await having(1);
    Object.assign(replica, { members: [...replica.members, { ...replica.members[0], id: 9, name: 'n9' }] });
    vi.spyOn(replica.peerQueries, 'linkTo').mockImplementation(() => ({ connection, lostAtMs: Date.now() - agoMs }));
    say(id, 'FAILING');
    await judgeFor(10_000);
    await having(0);
    const reason = expect.stringContaining(
      state === 'RUNNING' ? 'no response from n9' : '1 of 1 canaries of prod/web failed',
    );
    expect(await config.releases.get(release)).toMatchObject({ state, judgement: { why: reason } });
    expect((await config.consumers(name)).silentMembers).toEqual(state === 'RUNNING' ? ['n9'] : []);
  },
);

it('a release waits for an operator when 70% of the service fails for an unrelated reason', async () => {
  const { config, all, having, judgeFor, say } = await fleet(10);
  const release = await config.release(name, { limit: 2 });
  for (const { id } of [...new Set([...(await having(1)), ...all])].slice(0, 7)) say(id, 'FAILING');
  await judgeFor(900_000);
  await having(0);
  expect(await config.releases.get(release)).toMatchObject({ state: 'RUNNING', judgement: { verdict: 'UNSURE' } });
  await judgeFor(0);
  expect(await release.ended()).toMatchObject({
    state: 'WAITING',
    why: expect.stringMatching(/^canary analysis is inconclusive: suspended .* on the stable version failed too/),
  });
  await expect(config.releases.advance(release)).rejects.toThrow('is suspended');
  expect(await config.releases.resume(release)).toMatchObject({ state: 'RUNNING', step: 1 });
  await having(1);
});

it('a release selects another consumer when its only canary has left', async () => {
  const { config, having, judge } = await fleet(3);
  const release = await config.release(name, { limit: 2 }, { manual: true });
  await (await having(1))[0]?.client.close();
  await until('the limit is raised', () =>
    judge().then(async () => (await config.releases.get(release)).why === 'the step has selected new canaries'),
  );
  await having(2);
});

it('rejects invalid steps with an explanation', async () => {
  const { config } = await fleet(1);
  const wrong: [ReleaseOptions, string][] = [
    [{ steps: [{ count: 1 }, { percent: 120 }] }, 'steps[1].percent must be between 1 and 100 (got 120)'],
    [{ steps: [{ percent: 0 }] }, 'steps[0].percent must be between 1 and 100 (got 0)'],
    [{ steps: [{ count: 0 }] }, 'steps[0].count must be at least 1 (got 0)'],
    [
      { steps: [{ forMs: 20_000 }] },
      'steps[0] lasts 20 s, too short for a health check of prod/web to fail; use at least 47 s',
    ],
    [{ steps: [{ forMs: 60_000 }], manual: true }, 'disabled for a manual release'],
    [{ steps: [{ services: ['web'] }] }, 'must have the form namespace/service'],
    [{ steps: [{ expressions: ['a b'] }] }, 'steps[0].who.expressions "a b" must be'],
    [{ steps: Array(11).fill({}) }, 'steps has 11 entries, but the limit is 10'],
    [JSON.parse('{"steps": [{"percentage": 5}]}'), 'only the fields count, percent'],
  ];
  for (const [options, sentence] of wrong) await expect(config.release(name, '2', options)).rejects.toThrow(sentence);
});

it('the release API is idempotent, paginates, and enforces the permissions of the documents', async () => {
  const { replica, endpoint } = await startAnalysisApi();
  const users = new Users(replica).enable();
  const as = (grant: string) => new HttpApi(endpoint).as(users.with(grant).secret);
  const [ofAll, ofOne, ofOthers] = [as('config write prod/*'), as('config write prod/a'), as('config write prod/z')];
  const namespace = 'prod';
  const begin = async (...keys: string[]) => {
    const changes = keys.map((key) => ({ key, value: { text: '1' } }));
    return (await ofAll.call('POST /releases/{namespace}', { namespace, changes, requestId: keys.join() })).release;
  };
  const [first, second] = [await begin('a', 'b'), await begin('c')];
  expect(await begin('a', 'b')).toEqual(first);
  const page = (beforeId?: number) => ofAll.call('GET /releases/{namespace}', { namespace, limit: 1, beforeId });
  expect(await page()).toMatchObject({ releases: [second], nextBeforeId: second.id });
  expect(await page(second.id)).toEqual({ revision: second.id, releases: [first] });
  const both = { namespace, changes: [{ key: 'd', value: { text: '' }, delete: true as const }] };
  await expect(ofAll.call('POST /releases/{namespace}', both)).rejects.toMatchObject({ reason: 'INVALID_FIELD' });

  const named = { namespace, id: String(first.id) };
  const move = (who: HttpApi, to: 'FINISH' | 'BACK') =>
    who.call('POST /releases/{namespace}/{id}/move', { ...named, move: to });
  expect((await ofOthers.call('GET /releases/{namespace}', { namespace })).releases).toEqual([]);
  expect((await ofOthers.call('GET /releases', {})).releases).toEqual([]);
  expect((await ofOne.call('GET /releases', {})).releases).toMatchObject([{ id: first.id, key: 'a', documents: 1 }]);
  await expect(move(ofOthers, 'BACK')).rejects.toMatchObject({ reason: 'RELEASE_NOT_FOUND' });
  await expect(move(ofOne, 'FINISH')).rejects.toMatchObject({ reason: 'PERMISSION_DENIED' });
  expect(await move(ofOne, 'BACK')).toMatchObject({ state: 'TAKEN_BACK', versions: [{ key: 'a' }] });
});

it('shows the text of a rejection only to callers who may read all documents of the release', async () => {
  const { replica, client, judge } = await startAnalysisApi();
  const users = new Users(replica).enable();
  const ofAll = client({ token: users.with('config write prod').secret, consumer: { name: 'w' } }).config;
  const ofOne = client({ token: users.with('config write prod/a').secret }).config;
  await ofAll.bind('prod', { key: 'b' }, z.undefined({ error: ({ input }) => `${input} is wrong` })).ready();
  const release = await ofAll.releases.begin([
    { name: 'prod/a', put: '1' },
    { name: 'prod/b', put: 'private' },
  ]);
  await until('the consumer has rejected it', async () => (await ofAll.consumers('prod/b')).refused === 1);
  await judge();
  expect((await ofAll.releases.get(release)).why).toContain('private is wrong');
  const reason = '1 of 1 canaries rejected the release';
  expect(await ofOne.releases.get(release)).toMatchObject({ why: reason, judgement: { why: reason } });
  await expect(ofOne.put('prod/a', '1')).rejects.toThrow(`(${reason})`);
});

async function decisionOf(driver: ReleaseDriver, release: Release, consumer: ReleaseConsumer) {
  const consumers = await examineAll(driver, release, [consumer]);
  const round = { release, consumers, isReliable: true, observations: new Observations(), prometheus: undefined };
  const measured = await measure(driver, round, undefined);
  return decide(driver.machine, release, measured, { doubt: '' }, { incident: undefined });
}

const registered = (status: string) => register('w', { namespace: 'prod', service: 'web', id: 'w', status }, '');
const [up, drained] = [registered('UP'), registered('DRAINING')];

it.each([
  ['has crashed', [up, deregister('w')], false, 1_000, { failing: 1 }],
  ['has crashed and is back', [up, up], true, 1_000, { failing: 1 }],
  ['was drained and stopped', [drained, deregister('w')], false, 60_000, { consumers: 0 }],
  ['was drained and is back', [drained, deregister('w'), up, up], true, 60_000, { consumers: 1, failing: 0 }],
  ['may be moving', [up], false, 14_000, { unchecked: 1 }],
  ['has no instance and stays away', [], false, 15_000, { failing: 1 }],
])('counts a consumer that disconnected uncleanly and %s', async (_what, commands, live, brokenMs, counts) => {
  const driver = new ReleaseDriver();
  const release = driver.release(driver.begin({ a: '1' }));
  for (const command of commands) driver.run(command);
  const decision = await decisionOf(driver, release, {
    name: 'w',
    service: 'prod/web',
    instance: 'w',
    has: true,
    live,
    brokenMs,
    calls: 0,
    errors: 0,
  });
  expect(decision.chosen).toMatchObject(counts);
});

it('keeps the rejection reason for a secret out of the log', async () => {
  const driver = new ReleaseDriver();
  const release = driver.release(driver.begin({ a: '1' }));
  const version = driver.machine.configVersion('prod', 'a', 1);
  vi.spyOn(driver.machine, 'configVersion').mockReturnValue(version && { ...version, sha256: `${KEYED_HASH}00` });
  const decision = await decisionOf(driver, release, {
    name: 'w',
    service: '',
    instance: '',
    has: true,
    live: true,
    refusal: 'hunter2 is short',
    calls: 0,
    errors: 0,
  });
  expect(decision.why).toContain('w: (secret)');
  expect(JSON.stringify(decision)).not.toContain('hunter2');
});
