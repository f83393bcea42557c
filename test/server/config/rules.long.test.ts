/** The four rules of canary analysis, as a user sees them. The fleet simulator checks them in combination. */
import { expect, it } from 'vitest';
import { z } from 'zod';
import type { CanaryOptions, Release } from '../../../src/client/index.js';
import { replaySince } from '../../../src/core/machine/replay-levels.js';
import { instanceKey } from '../../../src/core/model/registry-keys.js';
import { step } from '../../core/machine/release-builders.js';
import type { FakeReplica } from '../../support/fake-replica.js';
import { overrideLimit } from '../../support/override-limit.js';
import { startAnalysisApi } from './analysis-api.js';
import { withOldRelease } from './old-release.js';

interface Program {
  readonly service: string;
  readonly id: string;
  readonly a: string;
  readonly b: string;
}

/** Programs that read the documents `a` and `b`, and fail their checks whenever `fails` says so. */
async function fleet(sizes: Record<string, number>, fails: (program: Program) => boolean, planted?: FakeReplica) {
  const api = await startAnalysisApi({}, planted);
  const { config, registry } = api.client();
  for (const key of planted ? ['b'] : ['a', 'b']) await config.put(`prod/${key}`, 'old');
  const start = async (service: string, id: string) => {
    const checks = [{ kind: 'tcp', intervalMs: 1_000, timeoutMs: 1_000 } as const];
    await registry.grant(
      { namespace: 'prod', service, id, address: '127.0.0.1', port: 1, checks },
      { ttlMs: 3_600_000 },
    );
    const client = api.client({ consumer: { service: `prod/${service}`, instance: id } });
    const [a, b] = ['a', 'b'].map((key) => client.config.bind('prod', { key }, z.string()));
    await Promise.all([a?.ready(), b?.ready()]);
    return (): Program => ({ service, id, a: a?.current ?? '', b: b?.current ?? '' });
  };
  const ids = Object.entries(sizes).flatMap(([service, size]) =>
    Array.from({ length: size }, (_, at) => [service, `${service}${at}`] as const),
  );
  const started = await Promise.all(ids.map(([service, id]) => start(service, id)));
  const programs = () => started.map((read) => read());
  const reported = new Map<string, string>();
  const reached = new Set<string>();
  const probe = async () => {
    await Promise.all(['a', 'b'].map((key) => config.consumers(`prod/${key}`, { waitMs: 60_000 })));
    for (const program of programs()) {
      const { service, id, a } = program;
      if (a !== 'old') reached.add(id);
      const health = fails(program) ? 'FAILING' : 'PASSING';
      if (reported.get(id) === health) continue;
      reported.set(id, health);
      const lease = api.replica.machine.leaseOf(instanceKey('prod', service, id));
      const result = { health, reason: 'HTTP 503', atMs: api.replica.machine.revision } as const;
      if (lease) api.replica.apply({ kind: 'setHealth', namespace: 'prod', service, instance: id, lease, ...result });
    }
  };
  await probe();
  return {
    ...api,
    config,
    reached,
    having: () => programs().flatMap(({ id, a }) => (a === 'old' ? [] : id)),
    release: (key: string, options: CanaryOptions = {}) =>
      config.release(`prod/${key}`, 'new', { steps: [{ count: 1, forMs: 30_000 }], ...options }),
    async runFor(seconds: number, ...releases: Release[]) {
      for (let passed = 0; passed < seconds; passed += 10) await probe().then(() => api.judge(10_000));
      await probe();
      return Promise.all(releases.map((each) => config.releases.get(each)));
    },
  };
}

const first = (id: string) => [{ expressions: [`instance=${id}`], forMs: 30_000 }];

it.each([
  [[{ count: 1 }], 2],
  [[{ count: 1 }, { percent: 25 }], 3],
  [[{ percent: 100, services: ['prod/web'] }], 11],
])('a value that breaks only the smaller service is rolled back: %j', async (sizes, count) => {
  const { release, runFor, reached, config } = await fleet(
    { web: 10, pay: 2 },
    ({ service, a }) => service === 'pay' && a === 'new',
  );
  const steps = sizes.map((each) => ({ ...each, forMs: 30_000 }));
  const preview = await config.releases.preview([{ name: 'prod/a', put: 'new' }], { steps });
  const [ended] = await runFor(70, await release('a', { steps }));
  expect(ended).toMatchObject({
    state: 'TAKEN_BACK',
    why: expect.stringContaining('1 of 1 canaries of prod/pay failed'),
  });
  expect([reached.size, [...reached].filter((id) => id.startsWith('pay')).length]).toEqual([count, 1]);
  const previewed = preview.steps.flatMap(({ consumers }) => consumers.map(({ name }) => name.split('/')[2]));
  expect(previewed.sort()).toEqual([...reached].sort());
});

it('a healthy result names the evidence of each service', async () => {
  const { release, runFor, quorate } = await fleet({ web: 3, pay: 2 }, () => false);
  const begun = await release('a');
  const [running] = await runFor(30, begun);
  expect(running?.judgement?.services).toEqual([
    { service: 'prod/pay', consumers: 2, canaries: 0, health: 'untried', evidence: [] },
    { service: 'prod/web', consumers: 3, canaries: 1, health: 'healthy', evidence: ['health check'] },
  ]);
  expect((await runFor(10, begun))[0]?.steps).toMatchObject([{ count: 1 }, { remainingServices: true }]);
  await runFor(40);
  expect((await quorate('config', 'releases', 'prod/a')).output).toContain(
    'promoted: only health checks passed in prod/pay, prod/web',
  );
});

it('a policy can demand more than a health check', async () => {
  const { release, runFor, quorate } = await fleet({ web: 2 }, () => false);
  await quorate('config', 'policy', 'put', 'prod', '--require-traffic');
  expect((await quorate('config', 'release', 'prod/a', 'new', '--dry-run')).output).toContain(
    'prod/web reported no requests',
  );
  const [waiting] = await runFor(90, await release('a'));
  expect(waiting).toMatchObject({
    state: 'RUNNING',
    judgement: { why: expect.stringContaining('have served 0 of 20 requests') },
  });
});

it('a canary that fails beside another instance is undone, and rolled back when it fails again', async () => {
  let hasBegun = false;
  const { release, runFor, having, quorate } = await fleet(
    { web: 4 },
    ({ id, a }) => a === 'new' || (hasBegun && id === 'web3'),
  );
  const begun = await release('a', { steps: first('web0') });
  hasBegun = true;
  expect([await runFor(20, begun), having()]).toMatchObject([[{ state: 'RUNNING', suspended: true }], []]);
  expect((await quorate('config', 'releases', 'prod/a')).output).toMatch(/suspended.*on the stable version failed too/);
  expect(await runFor(60, begun)).toMatchObject([
    { state: 'TAKEN_BACK', why: expect.stringMatching(/^the retry failed too: /) },
  ]);
});

it('two bad releases do not block each other', async () => {
  const { release, runFor } = await fleet({ web: 4 }, ({ a, b }) => a === 'new' || b === 'new');
  const both = [await release('a', { steps: first('web0') }), await release('b', { steps: first('web1') })];
  expect(await runFor(10, ...both)).toMatchObject([{ suspended: true }, { suspended: true }]);
  expect(await runFor(150, ...both)).toMatchObject([{ state: 'TAKEN_BACK' }, { state: 'TAKEN_BACK' }]);
});

it.each(['a', 'b'] as const)('of two releases on one canary, only the bad one (%s) is rolled back', async (bad) => {
  const { release, runFor } = await fleet({ web: 4 }, (program) => program[bad] === 'new');
  const both = [await release('a', { steps: first('web0') }), await release('b', { steps: first('web0') })];
  const states = (await runFor(240, ...both)).map(({ state }) => state);
  expect(states).toEqual(bad === 'a' ? ['TAKEN_BACK', 'FOR_ALL'] : ['FOR_ALL', 'TAKEN_BACK']);
});

it('one failing canary among many is withdrawn alone, and tried again', async () => {
  let isDown = false;
  const { release, runFor, having } = await fleet({ web: 8 }, ({ id }) => isDown && id === 'web3');
  const begun = await release('a', { steps: [{ percent: 100, forMs: 60_000 }] });
  await runFor(20);
  isDown = true;
  await runFor(30);
  expect(having()).toHaveLength(7);
  isDown = false;
  await runFor(40);
  expect(having()).toHaveLength(8);
  expect(await runFor(80, begun)).toMatchObject([{ state: 'FOR_ALL' }]);
});

it('a fix advances while all other instances fail', async () => {
  const { release, runFor } = await fleet({ web: 4 }, ({ a }) => a === 'old');
  const steps = [{ count: 1 }, { percent: 50 }].map((each) => ({ ...each, forMs: 30_000 }));
  const [ended] = await runFor(90, await release('a', { steps }));
  expect(ended).toMatchObject({ state: 'FOR_ALL', why: 'canaries recovered and health checks passed in prod/web' });
});

it.each(['paused', 'waiting for approval'])('the analysis goes on while a release is %s', async (state) => {
  let isLate = false;
  const { config, release, runFor, having, quorate } = await fleet({ web: 2 }, ({ a }) => isLate && a === 'new');
  const begun = await release('a', { steps: [{ count: 1, forMs: 30_000, approval: state !== 'paused' }] });
  if (state === 'paused') await config.releases.move(begun, 'HOLD');
  expect(await runFor(120, begun)).toMatchObject([{ state: 'WAITING', judgement: { verdict: 'GOOD' } }]);
  expect((await quorate('config', 'releases', 'prod/a')).output).toContain(state);
  isLate = true;
  expect([await runFor(10, begun), having()]).toMatchObject([[{ suspended: true, judgement: { verdict: 'BAD' } }], []]);
  // Only a person ends a pause.
  expect(await runFor(90, begun)).toMatchObject([{ state: state === 'paused' ? 'WAITING' : 'TAKEN_BACK' }]);
});

it('an approval is allowed under a policy that forbids skipping the analysis', async () => {
  const { runFor, quorate, having } = await fleet({ web: 2 }, () => false);
  await quorate('config', 'policy', 'put', 'prod', '--require-signal', '--approve-after', '2');
  const following = quorate(...'config release prod/a new --to 1 --for 30s --follow'.split(' '));
  await expect.poll(having).toHaveLength(1);
  expect((await quorate('config', 'advance', 'prod/a')).output).toContain('requires a health signal');
  await runFor(60);
  expect(await quorate('config', 'advance', 'prod/a')).toMatchObject({ code: 0 });
  expect(await following).toMatchObject({ code: 0, output: expect.stringContaining(', then wait for approval') });
});

it.each([
  ['TAKEN_BACK', true],
  ['FOR_ALL', false],
])('a release that is open during an upgrade ends as %s', async (state, breaksPay) => {
  const fails = ({ service, a }: Program) => breaksPay && service === 'pay' && a === 'new';
  const planted = withOldRelease(replaySince.canaryRules - 1, 'a', ['old', 'new'], [step({ count: 1, forMs: 60_000 })]);
  const { config, runFor } = await fleet({ web: 3, pay: 2 }, fails, planted);
  const begun = (await config.releases.list('prod').next()).value ?? expect.unreachable();
  expect(await runFor(200, begun)).toMatchObject([{ state }]);
});

it.each([
  ['TAKEN_BACK', true],
  ['FOR_ALL', false],
])('a stored release that cannot list its canaries ends as %s', async (state, isBad) => {
  const planted = withOldRelease(
    replaySince.canaryAccuracy - 1,
    'a',
    ['old', 'new'],
    [step({ count: 1, forMs: 30_000 })],
  );
  const { config, runFor } = await fleet({ web: 3 }, ({ a }) => isBad && a === 'new', planted);
  const begun = (await config.releases.list('prod').next()).value ?? expect.unreachable();
  expect(await runFor(70, begun)).toMatchObject([{ state }]);
});

it('a release reaches its bake time although no reader can be a canary before', async () => {
  const { client, release, runFor } = await fleet({}, () => false);
  const { config } = client({ consumer: { name: 'ConfigMap', labels: { 'quorate/bake-only': 'prod' } } });
  const bound = config.bind('prod', { key: 'a' }, z.string());
  await bound.ready();
  const begun = await release('a', { bakeMs: 60_000 });
  expect([await runFor(30, begun), bound.current]).toMatchObject([[{ judgement: { unverified: true } }], 'old']);
  expect([await runFor(20, begun), bound.current]).toMatchObject([[{ state: 'RUNNING', step: 2 }], 'new']);
});

it('a release waits while its consumers are too many to list', async () => {
  const { release, runFor } = await fleet({ web: 4 }, () => false);
  const begun = await release('a', { steps: [{ percent: 100, forMs: 30_000 }] });
  overrideLimit('consumersPerRelease', 2);
  expect(await runFor(60, begun)).toMatchObject([
    { state: 'RUNNING', judgement: { verdict: 'UNSURE', why: expect.stringContaining('too many to analyze') } },
  ]);
});

it("a consumer's error text is a field of its own", async () => {
  const { release, runFor } = await fleet({ web: 2 }, ({ a }) => a === 'new');
  const [ended] = await runFor(20, await release('a', { steps: first('web0') }));
  expect(ended?.judgement?.detail).toBe('prod/web/web0: HTTP 503');
});

it('a release tolerates what it names, and what the policies of all its documents do', async () => {
  const { config, release, replica } = await fleet({}, () => false);
  await expect(release('a', { tolerate: ['errors'] as never })).rejects.toThrow('refusals or slowdown');
  await config.policies.put('prod/a', { tolerate: ['refusals'] });
  expect(await release('a', { tolerate: ['slowdown'] })).toMatchObject({ tolerate: ['refusals', 'slowdown'] });
  const versions = [{ key: 'a' }, { key: 'b' }];
  expect(replica.machine.rules.policyOfRelease({ namespace: 'prod', versions }).tolerate).toEqual([]);
});

it('an inconclusive release leaves its canaries, and can still be advanced', async () => {
  const { config, release, runFor, judge, having } = await fleet({ web: 2 }, () => false);
  const begun = await release('a', { steps: [{ count: 1 }, { percent: 100 }] });
  overrideLimit('consumersPerRelease', 1);
  for (let round = 0; round < 92; round++) await judge(10_000);
  expect([await runFor(10, begun), having()]).toMatchObject([[{ state: 'WAITING', suspended: true }], []]);
  await config.releases.advance(begun);
  expect(await runFor(10, begun)).toMatchObject([{ state: 'RUNNING', step: 2 }]);
  expect(having()).toHaveLength(2);
});

it('resuming a paused release starts its step over', async () => {
  const { release, runFor, quorate } = await fleet({ web: 2 }, () => false);
  const begun = await release('a');
  expect((await quorate('config', 'resume', 'prod/a')).output).toContain('neither paused nor suspended');
  await quorate('config', 'pause', 'prod/a');
  await runFor(60);
  expect(await quorate('config', 'resume', 'prod/a')).toMatchObject({ code: 0 });
  expect(await runFor(30, begun)).toMatchObject([{ state: 'RUNNING' }]);
  expect(await runFor(10, begun)).toMatchObject([{ state: 'FOR_ALL' }]);
});
