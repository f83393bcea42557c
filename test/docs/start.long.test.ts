/** Follows the quick start and the tutorial from top to bottom, with real processes. */
import { mkdir, mkdtemp, rm, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { it, type TestContext } from 'vitest';
import { membersOnFreePorts, writeSettingsFile } from '../../src/testing/layout.js';
import { TestCluster } from '../support/cluster.js';
import { Page, root } from './page.js';
import { Reader } from './reader.js';

/** Opens a shell in a stand-in for a built clone, so that the directories that a page creates are temporary. */
async function openShell({ onTestFinished }: TestContext, environment: NodeJS.ProcessEnv) {
  const home = await mkdtemp(path.join(tmpdir(), 'quorate-reader-'));
  const clone = path.join(home, 'quorate');
  await mkdir(clone);
  for (const name of ['package.json', 'bin', 'dist']) await symlink(path.join(root, name), path.join(clone, name));
  const reader = new Reader(clone, {
    PATH: [path.dirname(process.execPath), process.env.PATH].join(path.delimiter),
    HOME: home,
    TMPDIR: home,
    ...environment,
  });
  onTestFinished(async () => {
    await reader.close();
    await rm(home, { recursive: true, force: true });
  });
  return { reader, home };
}

it.concurrent('the quick start ends with a release that was rolled back', async (context) => {
  const cluster = await TestCluster.start({ members: 1 });
  context.onTestFinished(() => cluster.stop());
  const { reader } = await openShell(context, { QUORATE_ENDPOINTS: cluster.endpoints.join(',') });
  context.expect(await reader.follow(new Page('docs/start/quick-start.md'))).toEqual(['npm ci && npm start\n']);
});

it.concurrent('the tutorial rolls back a bad commit and fails no request', { timeout: 300_000 }, async (context) => {
  const { reader, home } = await openShell(context, {
    // The checkout is already built, and other tests are using it.
    npm_config_ignore_scripts: 'true',
    npm_config_offline: 'true',
    npm_config_audit: 'false',
    npm_config_update_notifier: 'false',
  });
  // `quorate up` uses this file instead of writing one with the default ports.
  const members = await membersOnFreePorts();
  writeSettingsFile(home, 'quorate', members);
  const onFreePorts = (command: string) =>
    command
      .replace('127.0.0.1:7101,127.0.0.1:7102,127.0.0.1:7103', members.map(({ client }) => client).join(','))
      .replace(/^quorate up /, 'cp ~/cluster.yml .; $&');
  context.expect(await reader.follow(new Page('docs/start/tutorial.md'), onFreePorts)).toEqual(['npm ci\n']);
});
