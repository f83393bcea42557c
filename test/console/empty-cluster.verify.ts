import { once } from 'node:events';
import { mkdir, symlink } from 'node:fs/promises';
import { createServer } from 'node:http';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { TestCluster } from '../support/cluster.js';
import { freePorts } from '../support/ports.js';
import { Programs } from '../support/programs.js';
import { plainHost } from './browser.js';
import { describeInBrowser, loaded, sees } from './in-browser.js';

/**
 * Pages, and a text that each shows once its commands have run. The pages in one row share a fresh cluster, because
 * their commands neither need nor hide each other.
 */
const lessons: Record<string, string>[] = [
  { '/': 'prod/greeting', '/config/a?view=schemas': 'Applies to', '/usage': '100 MiB', '/access': 'Audit log' },
  {
    '/keys': 'apps/',
    '/services': '1 service',
    '/config': '1 document',
    '/webhooks': 'alarm.*',
    '/releases': 'prod/example',
  },
  {
    '/changes': 'prod/greeting',
    '/hosts': '1 host',
    '/config/a?view=proposals': 'is due in',
    '/config/b?view=releases': 'example',
    '/config?view=secrets': 'encrypted with master key k1',
  },
];

describeInBrowser('an empty cluster', (visit) => {
  it.each(lessons.map((pages) => [Object.keys(pages).join(' '), pages] as const))(
    'shows commands that work as copied, at %s',
    async (_, pages) => {
      const cluster = await startCluster();
      const run = await openShell(cluster);
      const page = await (await visit(cluster.endpoints)).context.newPage();
      for (const [url, result] of Object.entries(pages)) {
        await page.goto(url);
        const commands = page.locator('.command code');
        await commands.first().waitFor();
        await loaded(page);
        for (const line of await commands.allTextContents()) await run(line);
        await page.reload();
        await sees(page.locator('main :is(.head, .filters, .title, li, table):not(.steps *)'), result);
      }
    },
  );

  it("names the checkout's CLI only to administrators, and uses it only on the member's host", async () => {
    const cluster = await startCluster();
    const host = cluster.member('n1').client.replace('127.0.0.1', plainHost);
    const page = await (await visit([host])).open('/keys');
    expect(await page.textContent('.command code')).toBe(`quorate kv put apps/greeting hello --endpoints ${host}`);
    const session = async () => (await fetch(`http://${cluster.endpoints[0]}/api/v1/session`)).json();
    expect(await session()).toHaveProperty('cliPath');
    await cluster.client().auth.enable('root', 'a long password');
    expect(await session()).not.toHaveProperty('cliPath');
  });
});

async function startCluster(): Promise<TestCluster> {
  const cluster = await TestCluster.start({ members: 1 });
  onTestFinished(() => cluster.stop());
  return cluster;
}

/** Returns a function that runs a line as after `npm start`: beside cluster.yml, with only Node on the PATH. */
async function openShell({ directory }: TestCluster): Promise<(line: string) => Promise<void>> {
  const bin = path.join(directory, 'bin');
  await mkdir(bin);
  await symlink(process.execPath, path.join(bin, 'node'));
  // This server takes the place of the example ports, which may be in use, and of another cluster that the shell selects.
  const [port] = await freePorts(1);
  const server = createServer((_, response) => response.end()).listen(port, '127.0.0.1');
  const env = { PATH: bin, HOME: directory, QUORATE_ENDPOINTS: `127.0.0.1:${port}` };
  const programs = new Programs();
  onTestFinished(async (context) => {
    programs.report(context);
    await programs.endAll();
    server.close();
  });
  return async (shown) => {
    const line = shown.replace(/:(80|8080)\b/, `:${port}`);
    const keepsRunning = line.includes('service register');
    const shell = programs.start('/bin/sh', ['-c', keepsRunning ? `exec ${line}` : line], { cwd: directory, env });
    if (!keepsRunning) expect(await once(shell, 'close'), line).toEqual([0, null]);
  };
}
