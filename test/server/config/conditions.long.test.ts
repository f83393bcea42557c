import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { cohortOf } from '../../../src/server/releases/cohort.js';
import type { ExaminedConsumer } from '../../../src/server/releases/consumer-health.js';
import { checkMetrics } from '../../../src/server/releases/metrics/check.js';
import { Prometheus } from '../../../src/server/releases/metrics/prometheus.js';
import { queriesFor } from '../../../src/server/releases/metrics/queries.js';
import { until } from '../../../src/testing/index.js';
import { expand, parseCondition, withRangesUpTo } from '../../../src/validation/metric-condition.js';
import { hasPrometheus, startPrometheus } from '../../support/prometheus.js';
import { name, pollingFleet } from './polling-fleet.js';

async function serve(listener: RequestListener): Promise<string> {
  const server = createServer(listener);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

function answer(more: object = {}): RequestListener {
  const body = { status: 'success', data: { resultType: 'scalar', result: [0, '1'] }, ...more };
  return (_, response) => response.end(JSON.stringify(body));
}

it('rejects a condition if no Prometheus is configured', async () => {
  const { quorate } = await pollingFleet();
  const { output } = await quorate('config', 'release', name, 'new', '--condition', 'up > 0');
  expect(output).toContain('--condition needs Prometheus: an administrator must set releases.prometheus.url');
});

it.each<[string, RequestListener]>([
  ['HTTP 401', (_, response) => response.writeHead(401).end('no')],
  ['HTTP 302', (_, response) => response.writeHead(302, { location: '/' }).end()],
  ['not a numeric query result', (_, response) => response.end('<html>')],
  ['too large', (_, response) => response.end(' '.repeat(2 ** 21))],
  ['closed without a response', ({ socket }) => socket.destroy()],
  [
    'request to Prometheus failed',
    (_, response) => response.writeHead(101, { connection: 'upgrade', upgrade: 'x' }).end(),
  ],
  ['warns: one store did not answer', answer({ warnings: ['PromQL info: a hint', 'one store did not answer'] })],
  ['the result is partial', answer({ isPartial: true })],
  ['did not respond', (_, response) => response.write('{')],
])('a query fails with "%s"', async (reason, listener) => {
  const result = await new Prometheus({ url: await serve(listener) }).query('up');
  expect(result).toEqual({ kind: 'failed', why: expect.stringContaining(reason) });
});

it("a hold has Prometheus' error text in a field of its own", async () => {
  const error = 'store (eu) is down';
  const url = await serve(answer({ status: 'error', error }));
  const { release } = await pollingFleet({ releases: { prometheus: { url } } });
  const { judgement } = await (await release({ conditions: ['up > 0'] })).analyzeFor(20);
  expect(judgement).toMatchObject({ why: `metric condition 1 is inconclusive (${error})`, detail: error });
});

it('sends the current credentials', async () => {
  const seen: string[] = [];
  const base = await serve(({ url, headers }, response) =>
    response.end(void seen.push(`${url} ${headers.authorization}`)),
  );
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const settings = { url: `${base}/prom/`, credentialsFile: path.join(directory, 'secret') };
  const bearer = new Prometheus(settings);
  expect(await bearer.query('up')).toMatchObject({ why: expect.stringContaining('cannot read') });
  writeFileSync(settings.credentialsFile, '\ufeffabc\r\n');
  await bearer.query('up');
  await new Prometheus({ ...settings, user: 'u' }).query('up');
  expect(seen).toEqual(['/prom/api/v1/query Bearer abc', `/prom/api/v1/query Basic ${btoa('u:abc')}`]);
});

it('goes through the proxy of the environment', async () => {
  const seen: unknown[] = [];
  const proxy = await serve((request, response) => {
    seen.push(request.url);
    answer()(request, response);
  });
  const prometheus = new Prometheus({ url: 'http://prometheus.invalid:9090' }, undefined, { HTTP_PROXY: proxy });
  expect(await prometheus.query('up')).toEqual({ kind: 'values', values: [1] });
  expect(seen).toEqual(['http://prometheus.invalid:9090/api/v1/query']);
});

// biome-ignore-start lint/suspicious/noTemplateCurlyInString: this is the syntax of conditions
it.each([
  [
    'rate(a{id=~$canary_ids}[15m]) / rate(b{x="}", id=~"$canary_ids"}[1h:1m]) < 1',
    ['a{id=~$canary_ids}', 'b{x="}", id=~"$canary_ids"}'],
  ],
  ['sum by (job) (a) / on (job) group_left (x) sum(b{job="by (c)"} offset 1h) < 1e3', ['a', 'b{job="by (c)"}']],
  ['max without (a) (job:errors:rate5m{}) or vector(0) < 1', ['job:errors:rate5m{}']],
  ['a{id=~${canary_ids}} / b{id=~$control_ids} / c < 1', ['a{id=~${canary_ids}}']],
  ['a{id=~$control_ids} < 1', []],
])('finds the selectors of %s', (text, selectors) => {
  expect(parseCondition(text).selectors.map(({ query }) => query)).toEqual(selectors);
});

// biome-ignore-end lint/suspicious/noTemplateCurlyInString: see above

it('shortens the ranges that reach back to before the release', () => {
  const condition = parseCondition(
    'rate(a{x="[9m]"}[15m]) + rate(a[10s]) + max_over_time(b[1h:1m]) - rate(a[1h] offset 1d) < 1',
  );
  expect(withRangesUpTo(condition, 45_500).query).toBe(
    'rate(a{x="[9m]"}[45s]) + rate(a[10s]) + max_over_time(b[60s:1m]) - rate(a[1h] offset 1d)',
  );
});

it('keeps queries within the size limit, and leaves out no canary', () => {
  const pods = (count: number, prefix: string) =>
    Array.from({ length: count }, (_, at) => consumerOf(`${prefix}-7d9f8c6b5-${at}`));
  const [canaries, control] = [pods(2_500, 'web'), pods(7_500, 'old')];
  const queries = queriesFor(
    parseCondition('avg(a{pod=~$canary_ids}) / avg(a{pod=~$control_ids}) < 2'),
    canaries,
    control,
  );
  expect(Math.max(...queries.map(({ query }) => query.length))).toBeLessThanOrEqual(16_384);
  expect(queries.flatMap((each) => each.canaries)).toEqual(canaries);
  expect(queries.every(({ query }) => query.includes('old-'))).toBe(true);
});

function consumerOf(id: string, more: object = {}) {
  return {
    name: id,
    instance: id,
    instances: [],
    pods: [],
    has: true,
    live: true,
    health: { kind: 'running' },
    ...more,
  } as unknown as ExaminedConsumer;
}

describe('with samples from only one of two canaries', () => {
  async function outcomesOf(condition: string, label = 'pod', written = label) {
    const url = await serve(async (request, response) => {
      const form = new URLSearchParams(await text(request));
      const metric = form.get('query')?.startsWith(`min by (${written})`) ? { [label]: 'a' } : {};
      const result = form.get('nocache') === '1' ? [{ metric, value: [0, '1'] }] : [];
      answer({ data: { resultType: 'vector', result } })(request, response);
    });
    const { byService } = await checkMetrics(
      new Prometheus({ url }),
      { guard: { acceptRefusals: 0, conditions: [condition] }, beganAtMs: 0 },
      [cohortOf('prod/web', [consumerOf('a'), consumerOf('b')])],
      {
        runningMs: () => 600_000,
        startedMs: () => undefined,
        versionAge: () => ({ ms: 600_000, isExact: true }),
        hasHadRival: false,
      },
    );
    return ['a', 'b'].map((pod) => byService.get('prod/web')?.byConsumer.get(pod));
  }

  it.each([
    ['pod', 'pod'],
    ['"k8s.pod.name"', 'k8s.pod.name'],
    ["'k8s.pod.name'", 'k8s.pod.name'],
    ['`k8s.pod.name`', 'k8s.pod.name'],
    ['k8s.pod.name', 'k8s.pod.name'],
    ['"größe \\"}"', 'größe "}'],
  ])('a condition on the label %s vouches only for that one', async (written, label) => {
    for (const pattern of ['$canary_ids', '"^x$|$canary_ids"']) {
      const condition = `sum({"http.errors", note="x=~y", ${written} =~ ${pattern}}) < 2`;
      expect(await outcomesOf(condition, label, written)).toMatchObject([{ kind: 'met' }, { kind: 'pending' }]);
    }
  });

  it('a condition without a label for its variable vouches for neither, but can fail', async () => {
    const query = 'sum(label_replace(errors, "canary", "yes", "pod", $canary_ids))';
    const unknown = {
      kind: 'inconclusive',
      detail: expect.stringContaining('no label is matched against $canary_ids'),
    };
    expect(await outcomesOf(`${query} < 2`)).toMatchObject([unknown, unknown]);
    expect(await outcomesOf('sum(errors{pod!~$canary_ids}) < 2')).toEqual([undefined, undefined]);
    for (const each of [query, 'sum(errors{pod!~$canary_ids})'])
      expect(await outcomesOf(`${each} < 1`)).toMatchObject([{ kind: 'violated' }, { kind: 'violated' }]);
  });
});

describe.runIf(hasPrometheus)('with Prometheus', () => {
  it('a value matches only itself, in every kind of string', async () => {
    const { url } = await startPrometheus();
    const matches = async (written: string, value: string, label: string) => {
      const series = `label_replace(vector(1), "id", ${JSON.stringify(label.replaceAll('$', '$$$$'))}, "", "")`;
      const marked = expand(parseCondition(`label_replace(SERIES, "hit", "1", "id", ${written}) > 0`), () => [
        value,
        'z',
      ]);
      const query = `${marked.replace('SERIES', () => series)} unless on (hit) vector(1)`;
      return new Prometheus({ url }).query(query);
    };
    for (const written of ['$canary_ids', '"$canary_ids"', "'$canary_ids'", '`$canary_ids`'])
      for (const value of ['a.b', '.*', 'x|axb', '") or vector(0) #', "'`\\", '$control_ids', 'Zürich 😀']) {
        expect(await matches(written, value, value)).toMatchObject({ kind: 'values', values: [1] });
        expect(await matches(written, value, 'axb')).toMatchObject({ kind: 'values', values: [] });
      }
  });

  it('a condition vouches for a canary only with its own samples from after the delivery', async () => {
    const { url, scrape } = await startPrometheus();
    const startedAt = Date.now();
    let isFixed = false;
    let errors = 0;
    const metrics = await serve((_, response) => {
      const calls = Date.now() - startedAt;
      if (!isFixed) errors = calls;
      const lines = [
        `calls{pod="fixed"} ${calls}`,
        `errors{pod="fixed"} ${errors}`,
        'calls{pod="idle"} 0',
        'errors{pod="idle"} 0',
      ];
      if (!isFixed) lines.push(`calls{pod="broken"} ${calls}`, 'errors{pod="broken"} 0');
      response.writeHead(200, { 'content-type': 'text/plain' }).end(`${lines.join('\n')}\n`);
    });
    scrape(new URL(metrics).host);
    const prometheus = new Prometheus({ url });
    const hasValues = async (query: string) => {
      const result = await prometheus.query(query);
      return result.kind === 'values' && result.values.length > 0;
    };
    await until('the errors are recorded', () => hasValues('rate(errors[1m]) > 0'), 60_000);
    isFixed = true;
    const beganAtMs = Date.now();
    const ratio = 'sum(rate(errors{pod=~$canary_ids}[15m])) / sum(rate(calls{pod=~$canary_ids}[15m])) < 0.1';
    const kindsOf = async (pods: string[], runningMs: number) => {
      // The sidecar's instance IDs start with the name of the sync.
      const cohort = cohortOf(
        'prod/web',
        pods.map((pod) => consumerOf(`eu1.${pod}`, { pods: [pod] })),
      );
      const timing = {
        runningMs: () => runningMs,
        startedMs: () => undefined,
        versionAge: () => ({ ms: Date.now() - beganAtMs, isExact: true }),
        hasHadRival: false,
      };
      const { byService } = await checkMetrics(
        prometheus,
        { guard: { acceptRefusals: 0, conditions: [ratio] }, beganAtMs },
        [cohort],
        timing,
      );
      return pods.map((pod) => byService.get('prod/web')?.byConsumer.get(`eu1.${pod}`)?.kind);
    };
    expect(await kindsOf(['fixed'], 0)).toEqual(['missing']);
    await until('the fix is recorded', async () => (await kindsOf(['fixed'], 60_000))[0] === 'met', 60_000);
    expect(await hasValues(ratio.replaceAll('$canary_ids', '"fixed"').replace('<', '>='))).toBe(true);
    expect(await kindsOf(['fixed'], 15_000)).toEqual(['missing']);
    expect(await kindsOf(['fixed', 'broken', 'new'], 60_000)).toEqual(['met', 'missing', 'pending']);
    expect(await kindsOf(['fixed', 'broken'], 150_000)).toEqual(['met', 'vanished']);
    expect(await kindsOf(['idle'], 60_000)).toEqual(['pending']);
  });

  it('warns about a condition that cannot verify the release, and bakes without a control group', async () => {
    const releases = { prometheus: { url: (await startPrometheus()).url } };
    const { config, release } = await pollingFleet({ releases, isChecked: false });
    const conditions = ['absent(missing{id=~$control_ids}) > 0'];
    const preview = (options: object) => config.releases.preview([{ name, put: 'new' }], { conditions, ...options });
    expect(await preview({})).toMatchObject({ unverified: 0, missingSignals: [] });
    expect(await preview({ steps: [{ percent: 100 }] })).toMatchObject({ unverified: 4 });
    expect((await preview({ conditions: ['1 > 2', 'typo < 1'] })).missingSignals.join()).toMatch(
      /1 is violated.*no data/,
    );
    await config.policies.put('prod/*', { requireSignal: true, conditions, bakeMs: 60_000 });
    expect(await (await release()).analyzeFor(160)).toMatchObject({ state: 'FOR_ALL' });
  });

  it('only a number decides a release', async () => {
    const releases = { prometheus: { url: (await startPrometheus()).url } };
    // 0 for the time before the delivery, which the test moves into the past, and 1 now.
    const since = `(time() > bool ${Math.floor(Date.now() / 1_000) - 60})`;
    const cases = [
      ['vector(1) < 2', 'FOR_ALL', /^metric conditions met in prod\/web/],
      [`${since} * 3 <= 2`, 'TAKEN_BACK', /condition 1 is violated \(its value is 3, not <= 2\)/],
      [`1 / (1 - ${since}) < 2`, 'TAKEN_BACK', /Infinity/],
      ['0 / 0 != 2', 'RUNNING', /NaN/],
      ['missing{instance=~$canary_addresses} / missing{id=~$control_ids} < 2', 'RUNNING', /no series for prod\/web/],
      ['label_replace(vector(1), "a", "", "b", "(") < 2', 'RUNNING', /invalid regular expression/],
      ['max_over_time(vector(3)[5m:1m]) < 2', 'RUNNING', /already violated before the release/],
    ] as const;
    for (const [condition, state, reason] of cases) {
      const { release } = await pollingFleet({ releases, isChecked: false, size: 2 });
      const { analyzeFor } = await release({ conditions: [condition] });
      const realNow = Date.now;
      const now = vi.spyOn(Date, 'now').mockImplementation(() => realNow() - 120_000);
      const result = await analyzeFor(80).finally(() => now.mockRestore());
      expect(result, condition).toMatchObject({
        state,
        judgement: { why: expect.stringMatching(reason), unverified: false },
      });
    }
    const { release, config } = await pollingFleet({ releases });
    await expect(release({ conditions: ['sum(up < 1'] })).rejects.toThrow(/is not valid: .*parse error/);
    await expect(config.policies.put('prod/*', { conditions: ['up[1m] < 1'] })).rejects.toThrow('returns a matrix');
    await config.policies.put('prod/*', { conditions: ['1 < 2'] });
    expect((await release({ conditions: ['2 < 3'] })).begun.conditions).toEqual(['2 < 3', '1 < 2']);
  });
});
