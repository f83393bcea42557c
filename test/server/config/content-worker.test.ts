/** Sharing the validation threads among users and namespaces. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { limits } from '../../../src/base/limits.js';
import { ContentWorker, type JobOptions } from '../../../src/server/config/content-worker.js';
import { JobThread } from '../../../src/server/config/job-thread.js';
import { until } from '../../support/until.js';
import { outcomeText } from './config-member.js';

/** Replaces the threads. A job is named by its only document, and runs until the test finishes it. */
function scripted() {
  const worker = new ContentWorker();
  const running = new Map<string, { readonly isExpress: boolean; finish(isTooCostly?: boolean): void }>();
  const run = vi.spyOn(JobThread.prototype, 'run').mockImplementation(
    ({ input, timeoutMs }) =>
      new Promise((resolve) => {
        const name = 'name' in input ? input.name : '';
        const finish = (isTooCostly = false) => {
          running.delete(name);
          resolve(isTooCostly ? { reason: 'CHECK_TOO_COSTLY', message: 'slow', metadata: {} } : { output: [] });
        };
        running.set(name, { isExpress: timeoutMs === limits.contentExpressMs, finish });
      }),
  );
  onTestFinished(() => run.mockRestore());
  const submit = (name: string, owner: JobOptions['owner'], bytes = 10) => {
    const document = { name, key: name, contentType: '', value: new Uint8Array(), confidential: false, version: 1 };
    return outcomeText(worker.run('origins', document, { owner, bytes, resultBytes: 0, until: Infinity }));
  };
  const started = (name: string) => until(`${name} has started`, () => running.get(name));
  return { submit, started, running };
}

it.each([
  ['user', [2, 'prod', 'prod/*']],
  ['namespace', [1, 'other', 'other/*']],
  ['schema', [1, 'prod', 'prod/b']],
] as const)("another %s's job does not wait for a running slow job or those queued behind it", async (_what, owner) => {
  const { submit, started, running } = scripted();
  for (let i = 0; i < 8; i++) void submit(`slow${i}`, [1, 'prod', 'prod/*']);
  const quick = submit('quick', owner);
  (await started('quick')).finish();
  expect(await quick).toBe('ok');
  expect([...running.keys()]).toEqual(['slow0']);
});

it('a job that is too long for the express thread gets the main thread next, and keeps its place in order', async () => {
  const { submit, started, running } = scripted();
  const large = limits.contentExpressBytes + 1;
  for (let i = 0; i < 8; i++) void submit(`slow${i}`, [1, `namespace${i}`, ''], large);
  const long = submit('long', [2, 'prod', '']);
  void submit('after', [2, 'prod', '']);
  const express = await started('long');
  express.finish(true);
  await new Promise(setImmediate);
  (await started('slow0')).finish(true);
  const main = await started('long');
  expect([express.isExpress, main.isExpress, running.has('after')]).toEqual([true, false, false]);
  main.finish();
  expect(await long).toBe('ok');
});

it('a user who fills the queue gets OVERLOADED, and others do not', async () => {
  const { submit, started } = scripted();
  const flood = Array.from({ length: 100 }, (_, i) => submit(`big${i}`, [1, 'prod', ''], 2 ** 20));
  expect(await flood.at(-1)).toMatch(/^OVERLOADED/);
  const other = submit('other', [2, 'prod', ''], 2 ** 20);
  (await started('big0')).finish();
  (await started('other')).finish();
  expect(await other).toBe('ok');
});
