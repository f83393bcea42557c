import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { JsonTestResults } from 'vitest/reporters';
import { present } from '../../src/base/assert.js';
import { removeDirectory, temporaryDirectory } from '../../src/testing/cleanup.js';
import { TestCluster } from '../support/cluster.js';
import { measureWaits, runQueueMs, withWaits } from '../support/starvation.js';
import { until } from '../support/until.js';

const isLinux = process.platform === 'linux';

it.runIf(isLinux)("a measurement has a member's waits since its start, also after a kill", async () => {
  const cluster = await TestCluster.start({ members: 1 });
  onTestFinished(() => cluster.stop());
  const pid = cluster.pid('n1');
  /** A stopped process does not wait for a CPU, so its total is stable. */
  const pause = async () => {
    await cluster.signal('n1', 'SIGSTOP');
    await until('it is stopped', () => readFileSync(`/proc/${pid}/stat`, 'latin1').includes(') T '));
    return present(runQueueMs(pid), 'Linux reports the wait');
  };
  const before = await pause();
  const waits = measureWaits();
  expect(waits().members).toEqual([{ name: 'n1', queuedMs: 0 }]);
  await cluster.signal('n1', 'SIGCONT');
  await until('it has waited again', () => runQueueMs(pid) !== before);
  const after = await pause();
  await cluster.kill('n1');
  expect(waits().members[0]?.queuedMs).toBeGreaterThanOrEqual(after - before);
  expect(measureWaits()().members).toEqual([]);

  // The stall has ended, but no timer has fired since.
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300);
  const later = measureWaits();
  expect(waits().stallMs).toBeGreaterThan(199);
  const { stallMs, elapsedMs } = later();
  expect(stallMs).toBeLessThanOrEqual(elapsedMs);
});

it('the note lists the longest waits first, and only the stall where the run queue is unknown', () => {
  const members = [undefined, 5, 70].map((queuedMs, i) => ({ name: `n${i + 1}`, queuedMs }));
  const waits = { elapsedMs: 900, stallMs: 40, queuedMs: 3, members };
  const stall = "kept waiting in 900 ms: longest stall of the test's event loop 40 ms";
  const noted = withWaits('a\nb', waits);
  expect(noted).toBe(`a\n${stall}; waiting for a CPU: test 3 ms, n3 70 ms, n2 5 ms, n1 unknown\nb`);
  expect(withWaits(noted, waits)).toBe(noted);
  expect(withWaits('a', { ...waits, queuedMs: undefined })).toBe(`a\n${stall}`);
  expect(runQueueMs(-1)).toBeUndefined();
});

it("failures have the note in Vitest's output and in the pipeline's report", () => {
  const directory = temporaryDirectory();
  onTestFinished(() => removeDirectory(directory));
  const [config, reportFile] = [path.join(directory, 'vitest.config.mjs'), path.join(directory, 'step.json')];
  writeFileSync(
    config,
    `import base from ${JSON.stringify(path.resolve('vitest.config.ts'))};
    const { projects, globalSetup, ...test } = base.test;
    export default { plugins: projects[0].plugins, test: { ...test, include: ['test/tools/starved-tests.fixture.ts'] } };`,
  );
  const node = (...args: string[]) => spawnSync(process.execPath, args, { encoding: 'utf8' });
  const { status, stderr } = node(
    ...['node_modules/vitest/vitest.mjs', 'run', '--root=.', `--config=${config}`, '--no-color'],
    ...['--reporter=default', '--reporter=json', `--outputFile=${reportFile}`],
  );
  expect(status, stderr).toBe(1);
  const report: JsonTestResults = JSON.parse(readFileSync(reportFile, 'utf8'));
  const results = report.testResults.flatMap(({ assertionResults }) => assertionResults);
  const notes = results.map(({ title, status, failureMessages }) => {
    const lines = (failureMessages ?? []).flatMap((text) => text.split('\n'));
    return [title, status, lines.flatMap((line, at) => (line.startsWith('kept waiting') ? at : []))];
  });
  expect(notes, stderr).toEqual([
    ['is skipped', 'skipped', [1]],
    ['passes', 'passed', []],
    ['times out', 'failed', [1]],
    ['stalls', 'failed', [1]],
    ['has no members', 'failed', []],
    ['does not start', 'failed', [1]],
  ]);
  const stalled = results.find(({ title }) => title === 'stalls')?.failureMessages?.join() ?? '';
  expect(stalled, 'it ran once').toContain('expected 1 to be +0');
  expect(Number(/event loop (\d+) ms/.exec(stalled)?.[1])).toBeGreaterThanOrEqual(499);
  if (isLinux) expect(stalled).toMatch(/waiting for a CPU: test \d+ ms, n1 \d+ ms\n/);
  for (const first of ['the setup failed', 'the teardown failed', 'timed out in 1ms.', 'line 1', 'did not start:'])
    expect(stderr).toContain(`${first}\nkept waiting in `);
  expect(node('.ci/report.mjs', directory, 'step').stdout.match(/kept waiting in /g)).toHaveLength(4);
});
