/** Releases to consumers that run one short-lived process per job. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { limits } from '../../../src/base/limits.js';
import { localWatches } from '../../../src/server/releases/consumer-list.js';
import { type Run, scheduleOf } from '../../../src/server/releases/runs.js';
import { overrideLimit } from '../../support/override-limit.js';
import { PollingProcess } from '../../support/polling-process.js';
import { startAnalysisApi } from './analysis-api.js';

const name = 'prod/limit';
const end = { exit: { cause: 'orderly' }, leaving: true } as const;

/** Returns a function that moves the clocks forward. */
function mockClocks(...clocks: { now(): number }[]): (ms: number) => void {
  let skippedMs = 0;
  for (const clock of clocks) {
    const now = clock.now.bind(clock);
    const spy = vi.spyOn(clock, 'now').mockImplementation(() => now() + skippedMs);
    onTestFinished(() => spy.mockRestore());
  }
  return (ms) => {
    skippedMs += ms;
  };
}

/** Runs a job in each of two slots every 5 s. Without parents, the analysis only sees the gaps between jobs. */
async function releaseTo(canaryJob: Parameters<PollingProcess['poll']>[0], hasParents = false) {
  const api = await startAnalysisApi();
  const { config } = api.client();
  const { all } = api.replica.subscribers;
  const skip = mockClocks(Date, all);
  const startJobs = async () => {
    const jobs = ['slot1', 'slot2'].map((slot) => new PollingProcess(api.endpoint, slot, { documents: [name] }));
    await Promise.all(jobs.map((job) => job.poll()));
    return jobs;
  };
  await config.put(name, 'old');
  const parents = hasParents ? await startJobs() : [];
  const first = await startJobs();
  const begun = await config.release(name, 'new', { steps: [{ count: 1, forMs: 120_000 }] });
  await Promise.all(first.map((job) => job.poll({ ...end, calls: 10 })));
  for (let round = 0; round < 30; round++) {
    skip(5_000);
    for (const job of await startJobs())
      await job.poll({ ...end, calls: 10, ...(job.valueOf(name) === 'new' && canaryJob) });
    await Promise.all(parents.map((parent) => parent.sync()));
    await api.judge(5_000);
    for (const release of api.replica.machine.releases.open())
      expect(localWatches(all, release).length).toBeLessThanOrEqual(limits.consumersPerRelease);
  }
  return config.releases.get(begun);
}

it('jobs that succeed promote a release', async () => {
  expect(await releaseTo({})).toMatchObject({ state: 'FOR_ALL' });
});

it('jobs that fail roll it back', async () => {
  expect(await releaseTo({ errors: 10 })).toMatchObject({
    state: 'TAKEN_BACK',
    why: expect.stringContaining('failed'),
  });
});

it('processes that start to exit with the release, and do no work, prove nothing', async () => {
  expect(await releaseTo({ calls: 0 })).toMatchObject({ state: 'RUNNING' });
});

it('jobs that no longer end in order roll it back', async () => {
  expect(await releaseTo({ exit: { cause: 'unknown' } })).toMatchObject({ state: 'TAKEN_BACK' });
});

it('finished jobs do not count toward the limit on consumers', async () => {
  overrideLimit('consumersPerRelease', 20);
  expect(await releaseTo({}, true)).toMatchObject({ state: 'FOR_ALL' });
});

it.each([
  ['orderly', []],
  ['unknown', [expect.stringContaining('report how each run ends')]],
] as const)('a preview advises no health check for a job whose exits are %s', async (cause, advice) => {
  const api = await startAnalysisApi();
  const { config } = api.client();
  const skip = mockClocks(Date, api.replica.subscribers.all);
  await config.put(name, 'old');
  for (let count = 0; count < 2; count++) {
    const run = new PollingProcess(api.endpoint, 'report', { documents: [name] });
    await run.poll();
    await run.poll({ ...end, exit: { cause } });
    skip(20_000);
  }
  const { steps, missingSignals } = await config.releases.preview([{ name, put: 'new' }]);
  expect(steps[0]?.consumers).toMatchObject([{ name: 'report' }]);
  expect(missingSignals).toEqual(advice);
});

it.each([
  { lastedMs: 2_000, afterMs: 60_000, servesRequests: false, isJob: true },
  { lastedMs: 2_000, afterMs: 5_000, servesRequests: true, isJob: true },
  { lastedMs: 2_000, afterMs: 5_000, servesRequests: false, isJob: false },
  { lastedMs: 20_000, afterMs: 60_000, servesRequests: true, isJob: false },
])(
  'a canary that was selected in a first run of 2 s runs again: %o',
  ({ lastedMs, afterMs, servesRequests, isJob }) => {
    const run = { exit: { cause: 'orderly', reason: '' }, isOld: false, isUntouched: false } as const;
    const runs: Run[] = [
      { ...run, watch: 'second', endedMs: 0, lastedMs, isUsual: false, isCurrent: true },
      { ...run, watch: 'first', endedMs: afterMs, lastedMs: 2_000, isUsual: true, isCurrent: false },
    ];
    expect(scheduleOf(runs, servesRequests) !== undefined).toBe(isJob);
  },
);
