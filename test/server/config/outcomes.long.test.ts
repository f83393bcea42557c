/** The outcomes in a poll, and the option that tolerates some. */
import { expect, it } from 'vitest';
import { requestRows } from '../../../src/base/documents/requests-text.js';
import { replaySince } from '../../../src/core/machine/replay-levels.js';
import { isDocumentSubscription } from '../../../src/replica/watch/subscriptions.js';
import { begin, decision } from '../../core/machine/release-builders.js';
import { FakeReplica } from '../../support/fake-replica.js';
import { HttpApi } from '../../support/http-api.js';
import { startAnalysisApi } from './analysis-api.js';

const outcomes = { calls: 8, refused: 2, hung: 1, durations: [0, 4] };
const poll = (endpoint: string, changes: Partial<typeof outcomes> = {}) =>
  new HttpApi(endpoint).call('POST /processes/{id}/poll', {
    id: 'a',
    consumer: 'a',
    documents: [{ name: 'prod/limit' }],
    calls: 10,
    errors: 2,
    outcomes: { ...outcomes, ...changes },
  });

it('asks for outcomes, and adds them up', async () => {
  const { endpoint, replica } = await startAnalysisApi();
  await poll(endpoint);
  expect(await poll(endpoint, { durations: [1, 1, 1] })).toMatchObject({ acceptsOutcomes: true });
  const [subscription] = [...replica.subscribers.all].filter(isDocumentSubscription);
  expect(subscription?.subject.reports?.countsFrom(0, 0).outcomes).toEqual({
    calls: 16,
    refused: 4,
    hung: 2,
    durations: [1, 5, 1],
  });
});

it("keeps a release's steps and outcomes in its history", async () => {
  const { endpoint, client, judge } = await startAnalysisApi();
  const { config } = client();
  await config.put('prod/limit', '1');
  await poll(endpoint);
  const release = await config.release('prod/limit', '2', { steps: [{ zones: ['elsewhere'], forMs: 60_000 }] });
  await poll(endpoint);
  await judge();
  expect((await config.releases.get(release)).judgement?.history).toEqual([
    {
      atMs: expect.any(Number),
      canaries: { consumers: 0, failing: 0 },
      control: { consumers: 1, failing: 0, errorRate: 0.2, refusedRate: 0.2, hungRate: 0.1, p50Ms: 6, p90Ms: 7 },
      values: [],
      step: 1,
      suspended: false,
    },
  ]);
});

it('reads a history whose samples were stored without steps and outcomes', async () => {
  const planted = new FakeReplica({ level: replaySince.outcomeHistory - 1 });
  const { revision: id } = planted.apply(begin({ limit: '1' }));
  const { movedAt } = planted.machine.releases.get('prod', id) ?? expect.unreachable();
  const result = decision(undefined, 'GOOD');
  planted.apply({ kind: 'releaseJudge', namespace: 'prod', id, movedAt, round: 0, decision: result });
  planted.upgrade();
  const { config } = (await startAnalysisApi({}, planted)).client();
  expect((await config.releases.get({ namespace: 'prod', id })).judgement?.history).toEqual([
    {
      atMs: expect.any(Number),
      canaries: { consumers: 1, failing: 0 },
      control: { consumers: 3, failing: 0 },
      values: [],
    },
  ]);
});

it('rejects outcomes that contradict the counts', async () => {
  const { endpoint } = await startAnalysisApi();
  const histograms = [[6], [-1], [0.5], new Array<number>(15).fill(0)].map((durations) => ({ durations }));
  for (const wrong of [{ calls: 11 }, { hung: 3 }, { refused: 8 }, ...histograms])
    await expect(poll(endpoint, wrong)).rejects.toThrow(`outcomes.${Object.keys(wrong)}`);
});

it('takes --tolerate for a release, a proposal and a policy', async () => {
  const { quorate, client } = await startAnalysisApi();
  const config = (line: string) => quorate('config', ...line.split(' '));
  expect((await config('policy put dev --tolerate slowdown --tolerate refusals')).output).toContain(
    'tolerate=refusals,slowdown',
  );
  expect(await config('release prod/limit 1 --tolerate errors')).toMatchObject({ code: 2 });
  expect(await config('release prod/limit 1 --tolerate slowdown --manual')).toMatchObject({ code: 2 });
  const { id } = JSON.parse((await config('propose prod/other 1 --tolerate refusals --at +1h --json')).output);
  expect((await config(`proposal ${id}`)).output).toContain('tolerates refusals');
  const release = await client().config.release('prod/limit', '1', { tolerate: ['slowdown'] });
  expect(release.tolerate).toEqual(['slowdown']);
});

it('shows an outcome that is not reported as unknown, and a rare one as more than none', () => {
  const canaryRequests = { requests: 10_000, failed: 1, refused: 0, hung: 0, p50Ms: 45.2, p90Ms: 1_930 };
  const rows = requestRows({ service: 'prod/web', canaryRequests, controlRequests: { requests: 8, failed: 1 } });
  expect(rows.map(({ group, cells }) => [group, ...cells].join())).toEqual([
    'canaries,10000,>99.9%,0%,<0.1%,0%,45 ms,1.9 s',
    'control,8,87.5%,-,12.5%,-,-,-',
  ]);
});
