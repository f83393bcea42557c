import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import type { Principal } from '../../../src/base/ids.js';
import { LongWork } from '../../../src/server/call/long-work.js';
import { type Job, SharedJobs } from '../../../src/server/call/shared-jobs.js';

const [ann, bob] = [10, 11] as Principal[];
const waiting = { over: false };

/** The jobs run until `release` is called. */
function start() {
  const started: string[] = [];
  let isHeld = true;
  const job = (name: string, queue = 'queue'): Job<{ run: number }> => ({
    name,
    queue,
    *steps() {
      const run = started.push(name);
      while (isHeld) yield;
      if (name === 'broken') throw new Error('broken');
      return { run };
    },
  });
  const release = (): void => {
    isHeld = false;
  };
  return { jobs: new SharedJobs<{ run: number }>(new LongWork()), job, started, release };
}

it('shares a job only among the requests that came before it started', async () => {
  const { jobs, job, started, release } = start();
  const early = [jobs.run(job('a'), ann, waiting), jobs.run(job('a'), ann, waiting)];
  while (started.length === 0) await nextTurn();
  const late = [jobs.run(job('a'), ann, waiting), jobs.run(job('a'), ann, waiting)];
  release();
  expect(await Promise.all([...early, ...late])).toEqual([{ run: 1 }, { run: 1 }, { run: 2 }, { run: 2 }]);
});

it("runs one job at a time in a user's queue, without delaying other users and queues", async () => {
  const { jobs, job, started, release } = start();
  const results = [
    jobs.run(job('first'), ann, waiting),
    jobs.run(job('second'), ann, waiting),
    jobs.run(job('other user'), bob, waiting),
    jobs.run(job('other queue', 'other'), ann, waiting),
  ];
  while (started.length < 3) await nextTurn();
  expect(started.toSorted()).toEqual(['first', 'other queue', 'other user']);
  release();
  await Promise.all(results);
  expect(started.at(-1)).toBe('second');
});

it('skips a job that nobody waits for, and continues after a failure', async () => {
  const { jobs, job, started, release } = start();
  release();
  const results = await Promise.allSettled([
    jobs.run(job('abandoned'), ann, { over: true }),
    jobs.run(job('broken'), ann, waiting),
    jobs.run(job('last'), ann, waiting),
  ]);
  expect(results).toMatchObject([{ value: undefined }, { reason: { message: 'broken' } }, { value: { run: 2 } }]);
  expect(started).toEqual(['broken', 'last']);
});
