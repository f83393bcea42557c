/** Synced directories with real programs: Go's Viper as the reader, and release 0.3.0 as the first writer. */
import { execFile, spawn } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished } from 'vitest';
import type { ConfigClient } from '../../../../src/client/index.js';
import { removeDirectory, temporaryDirectory } from '../../../../src/testing/cleanup.js';
import { releasedCommand } from '../../../compat/built-release.js';
import { runOrThrow } from '../../../compat/processes.js';
import { TestCluster } from '../../../support/cluster.js';
import { quorate, RunningCommand, start } from '../../../support/command.js';
import { freePort } from '../../../support/ports.js';
import { until } from '../../../support/until.js';

const run = promisify(execFile);
const viperCommand = path.join(temporaryDirectory(), 'viper');
let cluster: TestCluster;
let released: string;
const at = (name: string) => path.join(cluster.directory, name);
const read = (name: string) => readFileSync(at(name), 'utf8');

beforeAll(async () => {
  released = await releasedCommand('0.3.0');
  await runOrThrow(['go', 'build', '-o', viperCommand, '.'], { cwd: path.join(import.meta.dirname, 'viper') });
});
afterAll(() => removeDirectory(path.dirname(viperCommand)));

/** Each test starts with a member of the release. */
beforeEach(async () => {
  cluster = await TestCluster.prepare({ members: 1 });
  cluster.boot('n1', { script: released });
  await cluster.leader();
  return () => cluster.stop();
});

async function upgrade(): Promise<ConfigClient> {
  await cluster.signal('n1', 'SIGTERM');
  cluster.boot('n1');
  await cluster.leader();
  return cluster.client().config;
}

function stopAfterTest(program: RunningCommand): RunningCommand {
  onTestFinished(async () => {
    program.signal('SIGTERM');
    await program.ended();
  });
  return program;
}

function configOfRelease(...line: string[]): Promise<unknown> {
  return run(process.execPath, [released, 'config', ...line, '--endpoints', cluster.endpoints.join()]);
}

function syncWithRelease(name: string): Promise<unknown> {
  return configOfRelease('sync', `prod/${name}`, at(name), '--once');
}

/** Lists files as a loader for ConfigMap volumes does. */
function walk(directory: string): string[] {
  return readdirSync(at(directory))
    .filter((name) => !name.startsWith('..'))
    .map((name) => `${directory}/${name}`)
    .flatMap((name) => (statSync(at(name)).isDirectory() ? walk(name) : name));
}

it.each(['new', 'converted'])('Viper hears all 3 changes in a %s directory', async (name) => {
  const file = 'app.yaml';
  await configOfRelease('put', `prod/${name}/${file}`, 'n: 0');
  await configOfRelease('put', `prod/${name}/other`, 'unchanged');
  if (name === 'converted') await syncWithRelease(name);
  const config = await upgrade();
  if (name === 'new') await quorate(cluster, 'config', 'sync', `prod/${name}`, name, '--once');
  const viper = stopAfterTest(new RunningCommand(spawn(viperCommand, [at(`${name}/${file}`)])));
  await until('Viper has started', () => viper.output === '0\n');
  stopAfterTest(start(cluster, 'config', 'sync', `prod/${name}`, name));
  for (const n of [1, 2, 3]) {
    await config.put(`prod/${name}/${file}`, `n: ${n}`);
    await until(`Viper has heard change ${n}`, () => viper.output.endsWith(`${n}\n`));
  }
  expect(viper.errors).toBe('');
});

it('converts a directory of 0.3.0 without the cluster, and keeps its files and .quorate/current working', async () => {
  await configOfRelease('put', 'prod/old/gone', 'deleted later');
  await configOfRelease('put', 'prod/old/sub/a', '1');
  await configOfRelease('put', 'prod/old/same', 'same');
  await syncWithRelease('old');
  await configOfRelease('delete', 'prod/old/gone');
  await syncWithRelease('old');
  const config = await upgrade();
  const { ino, mtimeMs } = statSync(at('old/same'));
  const sync = (...options: string[]) => quorate(cluster, 'config', 'sync', 'prod/old', 'old', '--once', ...options);

  const offline = await sync('--endpoints', `127.0.0.1:${await freePort()}`, '--timeout', '1s');
  expect(offline).toMatchObject({ code: 0, errors: expect.stringContaining('.quorate/current') });
  expect(['old/sub/a', 'old/.quorate/current/sub/a'].map(read)).toEqual(['1', '1']);

  await config.put('prod/old/sub/a', '2');
  expect(await sync()).toMatchObject({ code: 0, errors: '' });
  expect(['old/sub/a', 'old/.quorate/current/sub/a'].map(read)).toEqual(['2', '2']);
  expect(statSync(at('old/same'))).toMatchObject({ ino, mtimeMs });
  expect(walk('old')).toEqual(['old/.quorate/current/same', 'old/.quorate/current/sub/a', 'old/same', 'old/sub/a']);

  rmSync(at('old/.quorate'), { recursive: true });
  await config.put('prod/old/sub/a', '3');
  await sync();
  expect([walk('old'), read('old/sub/a')]).toEqual([['old/same', 'old/sub/a'], '3']);
});

it('does not convert a directory that 0.3.0 is still syncing into', async () => {
  await configOfRelease('put', 'prod/busy/a', '1');
  const line = ['config', 'sync', 'prod/busy', at('busy'), '--endpoints', cluster.endpoints.join()];
  stopAfterTest(new RunningCommand(spawn(process.execPath, [released, ...line])));
  await until('it has synced', () => existsSync(at('busy/a')));
  expect(await quorate(cluster, ...line, '--once')).toMatchObject({ code: 4 });
  await configOfRelease('put', 'prod/busy/a', '2');
  await until('0.3.0 still follows', () => read('busy/a') === '2');
});
