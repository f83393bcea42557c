/** npm runs a command through a shell, and neither is sure to pass on a signal. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { describe, expect, onTestFinished, test } from 'vitest';
import { packageFile } from '../../src/base/package.js';
import { collect, hasEnded, launch } from '../compat/processes.js';
import { TestCluster } from '../support/cluster.js';
import { until } from '../support/until.js';

/** Several times as long as the command takes to notice that npm is gone. */
const noticeMs = 1_000;

function runningIn(group: number): boolean {
  const rows = execFileSync('ps', ['-A', '-o', 'pgid=,stat='], { encoding: 'utf8' });
  return new RegExp(`^ *${group} +[^Z\\s]`, 'm').test(rows);
}

/** Runs a command in a project that has `quorate` installed, and waits for its cluster. */
async function inProject(line: string, scripts: Record<string, string>, env: NodeJS.ProcessEnv = {}) {
  const cluster = await TestCluster.prepare({ members: 1 });
  const cwd = cluster.directory;
  mkdirSync(path.join(cwd, 'node_modules/.bin'), { recursive: true });
  symlinkSync(packageFile('bin/quorate.cjs'), path.join(cwd, 'node_modules/.bin/quorate'));
  writeFileSync(path.join(cwd, 'package.json'), JSON.stringify({ scripts }));
  const offline = { npm_config_offline: 'true', npm_config_update_notifier: 'false' };
  const npm = launch(line.split(' '), { cwd, detached: true, env: { ...process.env, ...offline, ...env } });
  const group = npm.pid ?? Number.NaN;
  const [output, errors] = [collect(npm.stdout), collect(npm.stderr)];
  const exited = () => until('the command has exited', () => !runningIn(group), 30_000, 100);
  onTestFinished(async () => {
    if (runningIn(group)) process.kill(-group, 'SIGTERM');
    await exited();
    await cluster.stop();
  });
  await until('the cluster is ready', () => /ready: leader|member is up|the cluster is ready/.test(output()));
  return {
    npm,
    group,
    errors,
    exited,
    async expectGracefulStop() {
      await exited();
      await expect.poll(output).toContain('"msg":"stopped"');
    },
    async expectStillRunning() {
      await until('npm has exited', () => hasEnded(npm));
      await pause(noticeMs);
      await cluster.client().config.put('prod/a', 'b', { timeoutMs: 60_000 });
      expect(output() + errors()).not.toContain('stopping');
    },
  };
}

const { start, demo } = JSON.parse(readFileSync(packageFile('package.json'), 'utf8')).scripts;
const scripts = { start: start.replace('dist/', packageFile('dist/')), outer: 'true && npm start 2>&1' };
const macOs = new URL('../support/emulated-platform.mjs?darwin', import.meta.url);

describe('killing npm stops', () => {
  test.each([
    { line: 'npm start', signal: 'SIGTERM' },
    { line: 'npm start', signal: 'SIGKILL' },
    // Unlike dash, bash replaces itself with the command.
    { line: 'npm start --script-shell bash', signal: 'SIGKILL' },
    { line: 'npm run outer', signal: 'SIGKILL' },
    { line: 'npm run outer --script-shell bash', signal: 'SIGKILL' },
    { line: 'npx quorate member --name n1 --settings cluster.yml', signal: 'SIGTERM' },
  ] as const)('$line, with $signal', async ({ line, signal }) => {
    const project = await inProject(line, scripts);
    project.npm.kill(signal);
    await project.expectGracefulStop();
  });

  test('npm run demo, with the providers that it is starting', async () => {
    const project = await inProject('npm run demo', { demo: demo.replace(/^.*&&/, `cd ${packageFile('.')} &&`) });
    const children = () =>
      execFileSync('ps', ['-ww', '-o', 'args=', '-s', String(project.group)], { encoding: 'utf8' });
    await until('the providers are starting', () => children().includes('provider.ts'), 60_000, 100);
    project.npm.kill('SIGKILL');
    await project.exited();
    expect(project.errors()).toBe('');
  });

  test('npx quorate up, on a system without /proc', async () => {
    const project = await inProject('npx quorate up', {}, { npm_config_node_options: `--import ${macOs.href}` });
    project.npm.kill('SIGKILL');
    await project.expectGracefulStop();
    expect(project.errors()).toContain('stopping, because the npm process that ran this command has exited');
  });
});

describe('a cluster outlives npm', () => {
  test('if the script ran it in the background', async () => {
    const project = await inProject('npm start', { start: 'quorate up & read line' });
    project.npm.stdin?.end('\n');
    await project.expectStillRunning();
  });

  // The shell replaces itself with the last command, which makes that npm the parent of the background job.
  test.each(['npm run cluster & echo waiting; npm run wait', "sh -c 'quorate up & exec npm run wait'"])(
    'if it is in the background of another npm: %s',
    async (start) => {
      const project = await inProject('npm start --script-shell bash', {
        start,
        cluster: 'quorate up',
        wait: 'read line',
      });
      project.npm.stdin?.end('\n');
      await project.expectStillRunning();
    },
  );

  test('after SIGHUP to the whole job, which nohup does not keep from npm', async () => {
    const project = await inProject('nohup npm start', scripts);
    process.kill(-project.group, 'SIGHUP');
    await project.expectStillRunning();
  });
});
