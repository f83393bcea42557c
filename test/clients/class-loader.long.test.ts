import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { packageFile } from '../../src/base/package.js';
import { runOrThrow } from '../compat/processes.js';
import { TestCluster } from '../support/cluster.js';
import { checkout, isInstalled, libraries } from './contract/libraries.js';

it.skipIf(!isInstalled('Java'))('a closed Java client leaves its class loader free', { timeout: 600_000 }, async () => {
  const directory = await mkdtemp(path.join(tmpdir(), 'quorate-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  const { command } = await libraries.Java.build(checkout, directory);
  const classpath = command[command.indexOf('-cp') + 1] ?? '';
  const cluster = await TestCluster.start({ members: 1, timers: 'patient' });
  onTestFinished(() => cluster.stop());
  await cluster.client().config.publish([{ name: 'prod/app.txt', put: 'value' }]);
  const program = packageFile('test/clients/Redeploy.java');
  const output = await runOrThrow(['java', program, classpath, cluster.endpoints.join()], { cwd: directory });
  expect(output).toContain('held: 0');
});
