/** Who gets a release unwatched, and the protection table. */
import { expect, it, onTestFinished, vi } from 'vitest';
import type { ConnectOptions, QuorateClient } from '../../../src/client/index.js';
import { bakeOnlyLabel } from '../../../src/core/model/consumer.js';
import { failure, inEmptyFolder, manifest, startSite, write } from '../../programs/apply/fixture.js';
import { HttpApi } from '../../support/http-api.js';
import { PollingProcess } from '../../support/polling-process.js';
import { until } from '../../support/until.js';
import { startAnalysisApi } from './analysis-api.js';

const change = [{ name: 'prod/web/limit', put: '2' }];
const configMap = { name: 'ConfigMap:eu1/shop/web', labels: { [bakeOnlyLabel]: 'shop' } };

async function follow(client: QuorateClient, prefix = 'web/', namespace = 'prod') {
  await client.config.view({ namespace, prefix }).ready();
}

/** The member runs no health checks, so nothing connects to the address. */
function register({ registry }: QuorateClient, path: string, isChecked = false) {
  const [namespace = '', service = ''] = path.split('/');
  const checks = isChecked ? [{ kind: 'tcp' } as const] : [];
  return registry.register(
    { namespace, service, id: 'a', address: '127.0.0.1', port: 1, checks },
    { ttlMs: 3_600_000 },
  );
}

async function start() {
  const api = await startAnalysisApi();
  const { config } = api.client({ consumer: false });
  for (const name of ['prod/web/limit', 'prod/pay/limit']) await config.put(name, '1');
  return {
    ...api,
    config,
    reader: (consumer: ConnectOptions['consumer'], prefix?: string) => follow(api.client({ consumer }), prefix),
    async poll(query: string) {
      const stop = new AbortController();
      onTestFinished(() => stop.abort());
      const before = api.replica.hub.size;
      const url = `http://${api.endpoint}/api/v1/config/prod/web/limit?wait=60s${query}`;
      fetch(url, { headers: { 'if-none-match': '"1"' }, signal: stop.signal }).catch(() => {});
      await until('the poll is waiting', () => api.replica.hub.size > before);
    },
  };
}

it('names the readers that a release reaches unwatched', async () => {
  const { config, client, reader, poll, quorate, endpoint } = await start();
  const unwatched = async (options = {}) => (await config.releases.preview(change, options)).unwatched;
  await reader({ name: 'w1' });
  await reader(false, 'pay/');
  await poll('&consumer=w2');
  expect(await unwatched()).toEqual([]);

  await poll('');
  await reader(false);
  await reader(configMap);
  const anonymous = { kind: 'anonymous', count: 2, names: expect.arrayContaining(['127.0.0.1']) };
  const all = expect.arrayContaining([anonymous, { kind: 'sync', count: 1, names: [configMap.name] }]);
  expect(await unwatched()).toEqual(all);
  expect(await unwatched({ bakeMs: 60_000 })).toEqual(all);
  await register(client({ consumer: false }), 'shop/web');
  expect(await unwatched({ bakeMs: 60_000 })).toEqual([anonymous]);

  const request = { namespace: 'prod', changes: [{ key: 'web/limit', value: { text: '2' } }] };
  expect(await new HttpApi(endpoint).call('POST /releases/{namespace}/preview', request)).toMatchObject({
    unwatched: all,
  });
  const { consumers } = await new HttpApi(endpoint).call('POST /releases/{namespace}/candidates', {
    namespace: 'prod',
    keys: ['web/limit'],
  });
  expect(consumers.map(({ name }) => name)).toEqual(['w1', 'w2']);
  for (const flags of [['--dry-run'], []]) {
    const { output } = await quorate('config', 'release', 'prod/web/limit', '2', ...flags);
    expect(output).toMatch(/2 readers without a consumer identity \(.*127.0.0.1.*\) will get the value unwatched/);
    expect(output).toContain(`1 synced ConfigMap or Secret (${configMap.name})`);
  }
});

it('leads a service from no protection to all of it, one step at a time', async () => {
  const { config, client, replica } = await start();
  const web = client();
  await register(web, 'prod/web');
  const row = async () => (await config.policies.protection()).rows[0];
  expect(await row()).toMatchObject({ name: 'prod/web', readers: 0, nextStep: expect.stringContaining('identity') });
  await follow(web);
  expect(await row()).toMatchObject({
    documents: ['prod/web/limit'],
    withoutPolicy: 1,
    signals: [],
    nextStep: expect.stringContaining('quorate config policy put prod --require-release'),
  });
  await config.policies.put('prod/web/*', {});
  expect(await row()).toMatchObject({
    policies: ['prod/web/*'],
    nextStep: 'add --require-release to the policy prod/web/*',
  });
  await config.policies.put('prod/web/*', { requireRelease: true });
  expect((await row())?.nextStep).toContain('quorate service set prod/web --check');
  await web.registry.putService('prod', 'web', { checks: [{ kind: 'tcp' }] });
  expect(await row()).toMatchObject({
    signals: ['health check'],
    nextStep: expect.stringContaining('report requests'),
  });
  // Outside a release, the client would send its counts only after 10 s.
  const report = { revision: 0, heldBack: [], tookMs: 0, instances: [], leaving: false, isAutomatic: false };
  for (const { name } of replica.subscribers.all)
    replica.subscribers.all.report(name, undefined, { ...report, calls: 10, errors: 0 });
  expect((await row())?.nextStep).toContain('--require-traffic');
  await config.policies.put('prod/web/*', { requireRelease: true, requireTraffic: true, bakeMs: 60_000 });
  expect(await row()).toMatchObject({ readers: 1, signals: ['requests', 'health check'], nextStep: '' });
});

it('advises no health check for an instance without a port', async () => {
  const { config, client } = await start();
  await config.policies.put('prod/*', { requireRelease: true });
  const worker = client();
  await worker.registry.register({ namespace: 'prod', service: 'mail', id: 'a', address: '127.0.0.1', port: 0 });
  await follow(worker);
  expect((await config.policies.protection()).rows[0]?.nextStep).toMatch(/^count its work as requests, or/);
});

it('lists jobs between their runs, and what each worker reports', async () => {
  const { config, endpoint, replica, quorate } = await start();
  await config.policies.put('prod/*', { requireRelease: true });
  const run = async (consumer: string | object, document: string, report: Parameters<PollingProcess['poll']>[0]) => {
    const process = new PollingProcess(endpoint, consumer, { documents: [document] });
    await process.sync();
    await process.poll(report);
  };
  const clock = vi.spyOn(replica.subscribers.all, 'now');
  for (const pid of [1, 2, 3]) {
    clock.mockReturnValue(pid * 20_000);
    await run('report', 'prod/web/limit', { exit: { cause: 'orderly' }, leaving: true });
    await run('silent', 'prod/web/limit', { leaving: true });
    await run(`host-${pid}`, 'prod/pay/limit', { exit: { cause: 'orderly' }, leaving: true });
  }
  const outcomes = { calls: 1, refused: 0, hung: 0, durations: [1] };
  for (const [name, report] of Object.entries({ idle: {}, new: { calls: 1, outcomes }, old: { calls: 1 } }))
    await run({ name, service: `prod/${name}` }, 'prod/web/limit', report);
  const lines = (await quorate('config', 'protection')).output.trim().split('\n').slice(1);
  expect(lines).toEqual(
    [
      /^prod \(unnamed jobs\) .* prod\/pay\/limit .* nothing +set QUORATE_CONSUMER/,
      /^prod\/idle .* nothing +count its work/,
      /^prod\/new .* requests \(failed, refused, hung, duration\) +add --require-traffic/,
      /^prod\/old .* requests \(only failed\)/,
      /^report \(job\) +1 +prod\/web\/limit .* job runs/,
      /^silent \(job\) .* nothing +report how each run ends/,
    ].map((pattern) => expect.stringMatching(pattern)),
  );
});

it('lists every kind of reader, in the CLI and over HTTP', async () => {
  const { config, client, reader, quorate, endpoint } = await start();
  const pay = client();
  await register(pay, 'shop/pay', true);
  await follow(pay, '');
  await register(client({ consumer: false }), 'shop/db');
  for (const consumer of [false, { name: 'w1' }, configMap] as const) await reader(consumer);
  await config.policies.put('prod/pay/*', { requireRelease: true });
  const { output } = await quorate('config', 'protection');
  expect(output.split('\n').map((line) => line.split(/ {2,}/).slice(0, 5).join('|'))).toEqual([
    'SERVICE|READERS|DOCUMENTS|POLICY|SIGNALS',
    `${configMap.name}|1|prod/web/limit|none|nothing`,
    'prod (no identity)|1|prod/web/limit|none|nothing',
    'prod (no service)|1|prod/web/limit|none|nothing',
    'shop/pay|1|prod/pay/limit, prod/web/limit|prod/pay/*, none for 1|only a health check',
    'shop/db|0|-|-|-',
    '',
  ]);
  const protection = await new HttpApi(endpoint).call('GET /protection', { namespace: 'prod' });
  expect(protection).toEqual(await config.policies.protection('prod'));
  expect(protection.rows).toHaveLength(4);
});

it('shows only what the caller may read, and warns in a plan', async () => {
  inEmptyFolder();
  const site = await startSite();
  const policy = 'policies: {prod/*: {steps: [{count: 1}]}}';
  write({ ...manifest(policy), 'documents/prod/web/limit': '1', 'documents/prod/pay/limit': '1' });
  await site.converge();
  await follow(site.client, '');
  await site.client.registry.grant(
    { namespace: 'prod', service: 'db', id: 'a', address: '127.0.0.1', port: 1 },
    { ttlMs: 60_000 },
  );
  expect((await site.userWith('config read prod/web/*').config.policies.protection()).rows).toMatchObject([
    { kind: 'anonymous', documents: ['prod/web/limit'], documentCount: 1 },
  ]);
  expect((await site.userWith('config read dev').config.policies.protection()).rows).toEqual([]);
  write({ 'documents/prod/web/limit': '2' });
  expect(await site.quorate('plan shop')).toMatchObject(
    failure(7, 'prod/web/limit: 1 reader without a consumer identity'),
  );
});
