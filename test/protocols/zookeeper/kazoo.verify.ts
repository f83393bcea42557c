/** Runs kazoo's own test suite unchanged, as Debian ships it. PYTEST_ADDOPTS='-k lock' selects a subset. */
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { TestCluster } from '../../support/cluster.js';
import { runTool } from '../../support/tool.js';
import { until } from '../../support/until.js';
import { sendFourLetterWord } from './client.js';

const tests = '/usr/lib/python3/dist-packages/kazoo/tests';
const isMissing = !existsSync(tests);
if (isMissing) console.warn('NOT TRIED WITH kazoo (Debian: python3-{kazoo,pytest,mock,objgraph,gevent})');

async function handleControlRequest(cluster: TestCluster, url = ''): Promise<void> {
  const [, what, address = ''] = url.split('/');
  const { name = '' } = cluster.members.find(({ client }) => client === address) ?? {};
  if (what === 'stop') await cluster.kill(name);
  else {
    cluster.boot(name);
    await until('it is up', async () => (await sendFourLetterWord(address, 'ruok').catch(String)) === 'imok');
  }
}

test.skipIf(isMissing)("kazoo's tests pass", async () => {
  const cluster = await TestCluster.start({ timers: 'default' });
  onTestFinished(() => cluster.stop());
  const control = createServer(
    ({ url }, response) => void handleControlRequest(cluster, url).finally(() => response.end()),
  );
  onTestFinished(() => void control.close());
  await once(control.listen(0, '127.0.0.1'), 'listening');
  const options = '-m pytest -p no:cacheprovider -p kazoo_cluster -q -W ignore -rfEs --tb=short --show-capture=no';
  const { code, output } = await runTool('/usr/bin/python3', [...options.split(' '), tests], {
    ...process.env,
    KAZOO_HOSTS: cluster.endpoints.join(),
    KAZOO_CONTROL: `127.0.0.1:${(control.address() as AddressInfo).port}`,
    ZOOKEEPER_VERSION: '3.8.0',
    PYTHONPATH: import.meta.dirname,
    PYTHONDONTWRITEBYTECODE: '1',
  });
  // The verify runner would take these lines for a missing prerequisite. Their number is checked below.
  console.log(output.replace(/^SKIPPED\b/gm, 'not applicable:'));
  expect(code).toBe(0);
  // docs/compatibility/zookeeper.md lists the 11 tests that cannot apply. Any other skip means that a package is missing.
  if (!process.env.PYTEST_ADDOPTS) expect(output).toMatch(/ passed, 11 skipped/);
  for (const name of cluster.started) expect(cluster.output(name)).not.toContain('this is a bug');
});
