/** Releases to consumers that run one short-lived process per job. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { limits } from '../../../src/base/limits.js';
import { localWatches } from '../../../src/server/releases/consumer-list.js';
import { overrideLimit } from '../../support/override-limit.js';
import { PollingProcess } from '../../support/polling-process.js';
import { startAnalysisApi } from './analysis-api.js';

const name = 'prod/limit';
const end = { exit: { cause: 'orderly' }, leaving: true } as const;

/** Runs a job in each of two slots every 5 s. Without parents, the analysis only sees the gaps between jobs. */
async function releaseTo(canaryJob: Parameters<PollingProcess['poll']>[0], hasParents = false) {
  const api = await startAnalysisApi();
  const { config } = api.client();
  const { all } = api.replica.subscribers;
  let skippedMs = 0;
  for (const clock of [Date, all] as { now(): number }[]) {
    const now = clock.now.bind(clock);
    const spy = vi.spyOn(clock, 'now').mockImplementation(() => now() + skippedMs);
    onTestFinished(() => spy.mockRestore());
  }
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
    skippedMs += 5_000;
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
