/** `quorate run --job` runs a program once, and reports how it ended. */
import { expect, it, onTestFinished } from 'vitest';
import { packageFile } from '../../src/base/package.js';
import { isDocumentSubscription } from '../../src/replica/watch/subscriptions.js';
import { collect, hasEnded, launch, stop } from '../compat/processes.js';
import { startAnalysisApi } from '../server/config/analysis-api.js';
import { until } from '../support/until.js';

it.for([
  ['0', 0, 'orderly'],
  ['3', 3, 'crash'],
  ['SIGTERM', 143, 'unknown'],
] as const)('reports the end with %s, and confirms only the value that it started with', async ([end, code, cause]) => {
  const { client, endpoint, replica } = await startAnalysisApi();
  const { config } = client();
  await config.put('prod/report/rows', '1');
  const script = 'echo "$ROWS $QUORATE_CONSUMER $PORT"; read code; exit $code';
  const line = 'run --job report --env prod/report -- sh -c'.split(' ');
  const env = { PATH: process.env.PATH, QUORATE_ENDPOINTS: endpoint };
  const run = launch([process.execPath, packageFile('dist/cli/main.js'), ...line, script], { env, stdio: 'pipe' });
  onTestFinished(async () => void (await stop(run)));
  const output = collect(run.stdout);
  await until('the job has started', () => output() !== '');
  expect(output()).toBe('1 {"name":"report"} \n');
  const reports = [...replica.subscribers.all].find(isDocumentSubscription)?.subject.reports;
  const { revision } = await config.put('prod/report/rows', '2', { waitMs: 600 });

  if (end === 'SIGTERM') run.kill(end);
  else run.stdin?.end(`${end}\n`);
  await until('the job has ended', () => hasEnded(run) && reports?.exit !== undefined);
  expect([run.exitCode, reports?.exit?.cause, reports?.revision]).toEqual([code, cause, revision - 1]);
});

it('needs either a service with a port, or a job with configuration', async () => {
  const { quorate } = await startAnalysisApi();
  for (const [flags, message] of Object.entries({
    '--port 1': "required option '--service",
    '--service web': "required option '--port",
    '--job report': '--job requires --sync, --env or --xds',
    '--job report --env prod --restart': 'cannot be used with',
  }))
    expect(await quorate('run', ...flags.split(' '), 'true')).toEqual({
      code: 2,
      output: expect.stringContaining(message),
    });
});
