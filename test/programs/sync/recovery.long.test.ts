import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { run } from '../../../src/cli/program.js';
import { FakeTerminal } from '../../cli/fake-terminal.js';
import { startAnalysisApi } from '../../server/config/analysis-api.js';
import { TestCluster } from '../../support/cluster.js';
import { quorate } from '../../support/command.js';
import { overrideLimit } from '../../support/override-limit.js';
import { saveBackup } from '../../support/restore.js';
import { until } from '../../support/until.js';

it.skipIf(process.platform === 'win32')('a fix reaches the files of a program that keeps crashing', async () => {
  overrideLimit('programRecoveryMs', 200);
  const { endpoint, client } = await startAnalysisApi();
  const { config } = client();
  const base = mkdtempSync(path.join(tmpdir(), 'quorate-'));
  const [directory, down] = [path.join(base, 'files'), path.join(base, 'down')];
  const file = path.join(directory, 'limit');
  await config.put('prod/web/limit', 'crashes');
  const terminal = new FakeTerminal();
  const flags = ['--endpoints', endpoint, '--reload', `test ! -e '${down}'`];
  const sync = run(['config', 'sync', 'prod/web', directory, ...flags], terminal);
  onTestFinished(async () => {
    terminal.press();
    await sync;
    rmSync(base, { recursive: true });
  });
  await until('the files are synced', () => terminal.output.includes('synced'));
  writeFileSync(down, '');
  await config.put('prod/web/limit', 'fixed');
  const log = () => terminal.output + terminal.errors.join('\n');
  await until('the fix is kept', () => log().includes('does not load the earlier ones either'));
  expect([log().includes('rejected'), existsSync(file) && readFileSync(file, 'utf8')]).toEqual([true, 'fixed']);
});

it.skipIf(process.platform === 'win32')(
  'a sync keeps what a restore has lost, and the restore says what to redo',
  async () => {
    const cluster = await TestCluster.start({ members: 1 });
    onTestFinished(() => cluster.stop());
    const { config } = cluster.client();
    const [directory, backup] = [path.join(cluster.directory, 'files'), path.join(cluster.directory, 'backup')];
    await config.put('prod/web/changed', 'older');
    await saveBackup(cluster, backup);
    await config.put('prod/web/changed', 'newer');
    await config.put('prod/web/created', 'new');
    const terminal = new FakeTerminal();
    const sync = run(['config', 'sync', 'prod/web', directory, '--endpoints', cluster.endpoints.join()], terminal);
    onTestFinished(async () => {
      terminal.press();
      await sync;
    });
    await until('the files are synced', () => terminal.output.includes('synced'));
    await cluster.kill('n1');
    await cluster.removeData('n1');
    const { output } = await quorate(cluster, 'backup', 'restore', backup);
    expect(output).toMatch(/redo them:.*quorate apply.*overrides.*tokens/s);
    cluster.boot('n1');
    await until('the files go back', () => readFileSync(path.join(directory, 'changed'), 'utf8') === 'older');
    const log = terminal.output + terminal.errors.join('\n');
    expect(log).toContain('has lost version 2 of prod/web/changed, version 1 of prod/web/created');
    const copy = JSON.parse(readFileSync(/keeping a copy in (.*\.json)/.exec(log)?.[1] ?? '', 'utf8'));
    expect(copy.documents).toMatchObject([{ value: 'newer' }, { value: 'new' }]);
  },
);
