/** A release advances on evidence, and says so if it has none. */
import { describe, expect, it } from 'vitest';
import { until } from '../../support/until.js';
import { startAnalysisApi } from './analysis-api.js';
import { name, pollingFleet } from './polling-fleet.js';

const onlyService = (id: string) => ({ name: `reader-${id}`, service: 'prod/web' });

describe('a canary', () => {
  it('is healthy only once its checks had time to fail', async () => {
    const { analyzeFor, canary } = await (await pollingFleet()).release();
    const canaries = (health: string) => [{ name: `prod/web/${canary.id}`, health }];
    expect((await analyzeFor(40)).judgement).toMatchObject({ unverified: true, canaries: canaries('unknown') });
    expect((await analyzeFor(10)).judgement).toMatchObject({ unverified: false, canaries: canaries('healthy') });
    expect(await analyzeFor(20)).toMatchObject({ state: 'FOR_ALL' });
  });

  it('with fast checks is not healthy before its first report of errors is due', async () => {
    const { release } = await pollingFleet({ checkTimes: { intervalMs: 1_000, timeoutMs: 1_000 } });
    const { analyzeFor } = await release();
    expect((await analyzeFor(20)).judgement).toMatchObject({ unverified: true, canaries: [{ health: 'unknown' }] });
    expect((await analyzeFor(10)).judgement).toMatchObject({ unverified: false, canaries: [{ health: 'healthy' }] });
  });

  it.each([
    ['its instance', undefined],
    ['its service, under the instance ID', (id: string) => ({ name: id, service: 'prod/web' })],
    ['only the instance ID', (id: string) => ({ name: id })],
  ])('that names %s fails by reporting DOWN', async (_, identityOf) => {
    const { release, having } = await pollingFleet({ isChecked: false, identityOf });
    const { analyzeFor, canary } = await release();
    await analyzeFor(10);
    canary.setStatus('DOWN');
    const { state, why, judgement } = await analyzeFor(20);
    expect([state, why, having()]).toEqual(['TAKEN_BACK', expect.stringContaining('reports DOWN'), []]);
    expect(judgement?.history?.map(({ canaries, control }) => [canaries.failing, control.failing])).toEqual([
      [0, 0],
      [1, 0],
      [0, 1],
    ]);
  });

  it('that an operator takes out of service is replaced', async () => {
    const { release, having } = await pollingFleet();
    const { analyzeFor, canary } = await release();
    canary.setStatus('DOWN', 'ann');
    await analyzeFor(100);
    expect(having()).toHaveLength(2);
    expect(await analyzeFor(70)).toMatchObject({ state: 'FOR_ALL' });
  });

  it('that drains itself keeps its slot and proves nothing', async () => {
    const { release, having } = await pollingFleet();
    const { analyzeFor, canary } = await release();
    canary.setStatus('DRAINING');
    expect([(await analyzeFor(120)).judgement?.verdict, having()]).toEqual(['UNSURE', [canary]]);
  });

  it('whose check flaps between two rounds never passes', async () => {
    const { analyzeFor, canary } = await (await pollingFleet()).release();
    for (let flap = 0; flap < 6; flap++) {
      canary.check('FAILING');
      canary.check('PASSING');
      expect(await analyzeFor(20)).toMatchObject({ state: 'RUNNING' });
    }
  });

  it('of a later step counts only once it has the version', async () => {
    const { release, programs, polling } = await pollingFleet();
    const { analyzeFor, canary } = await release({ steps: [1, 3].map((count) => ({ count, forMs: 60_000 })) });
    for (const each of programs) if (each !== canary) polling.delete(each.poller);
    expect(await analyzeFor(200)).toMatchObject({
      state: 'RUNNING',
      judgement: { why: 'no result from 2 of 3 canaries of prod/web yet' },
    });
    for (const { poller } of programs) polling.add(poller);
    expect(await analyzeFor(60)).toMatchObject({ state: 'FOR_ALL' });
  });

  it('that never confirms the version does not pass', async () => {
    const { client, analyzer, replica } = await startAnalysisApi();
    const { config } = client();
    await config.put(name, 'old');
    const events = client({ consumer: { name: 'w' } })
      .config.watch({ namespace: 'prod', keys: ['limit'] })
      [Symbol.asyncIterator]();
    await events.next();
    const release = await config.release(name, 'new');
    await events.next();
    replica.advance(5_000);
    await analyzer.round();
    expect((await config.releases.get(release)).judgement).toMatchObject({ verdict: 'UNSURE' });
  });

  it('is not replaced forever if each one shuts down', async () => {
    const { release, having, polling } = await pollingFleet({ size: 6 });
    const { analyzeFor } = await release();
    for (let turn = 0; turn < 5; turn++) {
      await analyzeFor(turn === 0 ? 10 : 120);
      await having()[0]?.leave();
    }
    expect([polling.size, (await analyzeFor(10)).judgement?.why]).toEqual([
      3,
      expect.stringContaining('keep shutting down'),
    ]);
  });
});

describe('without attribution', () => {
  it('a release is suspended while the service is worse, even if another instance recovers', async () => {
    const { release, start, having } = await pollingFleet({ identityOf: onlyService });
    const sick = await start('sick', 'FAILING');
    const { analyzeFor, canary } = await release({ steps: [{ expressions: ['@name=reader-w0'], forMs: 60_000 }] });
    canary.check('FAILING');
    sick.check('PASSING');
    expect((await analyzeFor(120)).judgement?.why).toMatch(
      /^suspended.*prod\/web became degraded during the step: 1 of 5/,
    );
    expect(having()).toEqual([]);
    canary.check('PASSING');
    expect(await analyzeFor(90)).toMatchObject({ state: 'FOR_ALL' });
  });

  it.each([
    ['expires', 'RUNNING'],
    ['deregisters', 'FOR_ALL'],
  ])('an instance that %s leaves the release %s', async (how, state) => {
    const { release, registry } = await pollingFleet({ identityOf: onlyService, isChecked: false });
    const other = { namespace: 'prod', service: 'web', id: 'other', address: '127.0.0.1', port: 1 };
    await registry.grant(other, { ttlMs: 15_000 });
    const { analyzeFor } = await release();
    if (how === 'deregisters') await registry.deregister(other);
    expect(await analyzeFor(120)).toMatchObject({ state });
  });
});

it('a release without a health signal starts with one short warning', async () => {
  const { quorate } = await pollingFleet({ isChecked: false });
  expect((await quorate('config', 'release', name, 'new')).output.match(/warning: .*/g)).toEqual([
    'warning: the release is unverified for 4 consumers without a health signal (docs/guides/canary-releases.md)',
  ]);
});

it('a release without a health signal is announced as unverified, and advances on time', async () => {
  const { release, quorate, endpoint } = await pollingFleet({ isChecked: false });
  const { output } = await quorate('config', 'release', name, 'new', '--dry-run');
  expect(output).toMatch(/unverified for 4 consumers.*"quorate service set prod\/web --check/s);
  const { analyzeFor } = await release();
  await analyzeFor(60);
  const listed = async () => (await quorate('config', 'releases', name)).output;
  expect(await listed()).toContain('unverified: no requests, metrics or health check in prod/web');
  expect(await listed()).not.toContain('healthy');
  expect(await (await fetch(`http://${endpoint}/metrics`)).text()).toContain(
    'quorate_releases_open{quorate_namespace="prod",status="unverified"} 1',
  );
  await analyzeFor(10);
  expect(await listed()).toContain('promoted, unverified');
});

it('exports rejections and unhealthy instances', async () => {
  const { programs, endpoint } = await pollingFleet();
  programs[0]?.check('FAILING');
  await programs[1]?.poller.poll({ rejected: 'too small' });
  const page = await until('the index is loaded', async () => {
    const text = await (await fetch(`http://${endpoint}/metrics`)).text();
    return text.includes('quorate_service_unhealthy_instances{') && text;
  });
  expect(page).toContain('quorate_service_unhealthy_ratio{quorate_namespace="prod",quorate_service="web"} 0.25');
  expect(page).toContain('quorate_config_rejecting_consumers{quorate_namespace="prod"} 1');
});

describe('bake time', () => {
  it.each([undefined, onlyService])('restores the previous version if the fleet gets worse', async (identityOf) => {
    const { release, having, programs } = await pollingFleet({ identityOf });
    const { analyzeFor } = await release({ bakeMs: 120_000 });
    expect([(await analyzeFor(130)).state, having().length]).toEqual(['RUNNING', 4]);
    for (const each of programs) each.check('FAILING');
    expect([(await analyzeFor(10)).suspended, having().length]).toEqual([true, 0]);
    for (const each of programs) each.check('PASSING');
    expect([(await analyzeFor(10)).state, having().length]).toEqual(['TAKEN_BACK', 0]);
  });

  it('outlasts a new instance that is not listening yet', async () => {
    const { release, start } = await pollingFleet({ size: 2 });
    const { analyzeFor } = await release({ bakeMs: 60_000 });
    await analyzeFor(80);
    const added = await start('added', 'FAILING');
    expect(await analyzeFor(60)).toMatchObject({ state: 'RUNNING' });
    added.check('PASSING');
    expect(await analyzeFor(70)).toMatchObject({ state: 'FOR_ALL' });
  });

  it('needs canary analysis', async () => {
    const { config } = (await startAnalysisApi()).client();
    await expect(config.release(name, 'new', { bakeMs: 60_000, manual: true })).rejects.toThrow(
      'requires canary analysis',
    );
  });
});
