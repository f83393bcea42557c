/** Synced directories with real programs: Go's Viper as the reader, and release 0.3.0 as the first writer. */
import { execFile, spawn } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import type { ConfigClient } from '../../../../src/client/index.js';
import { releasedCommand } from '../../../compat/built-release.js';
import { runOrThrow } from '../../../compat/processes.js';
import { TestCluster } from '../../../support/cluster.js';
import { quorate, RunningCommand, start } from '../../../support/command.js';
import { freePort } from '../../../support/ports.js';
import { until } from '../../../support/until.js';

const run = promisify(execFile);
let cluster: TestCluster;
let config: ConfigClient;
let released: string;
const at = (name: string) => path.join(cluster.directory, name);
const read = (name: string) => readFileSync(at(name), 'utf8');

beforeAll(async () => {
  cluster = await TestCluster.start({ members: 1 });
  config = cluster.client().config;
  released = await releasedCommand('0.3.0');
  await runOrThrow(['go', 'build', '-o', at('viper'), '.'], { cwd: path.join(import.meta.dirname, 'viper') });
});
afterAll(() => cluster?.stop());

function stopAfterTest(program: RunningCommand): RunningCommand {
  onTestFinished(async () => {
    program.signal('SIGTERM');
    await program.ended();
  });
  return program;
}

function syncWithRelease(name: string): Promise<unknown> {
  const line = ['config', 'sync', `prod/${name}`, at(name), '--once', '--endpoints', cluster.endpoints.join()];
  return run(process.execPath, [released, ...line]);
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
  await config.put(`prod/${name}/${file}`, 'n: 0');
  await config.put(`prod/${name}/other`, 'unchanged');
  const isOld = name === 'converted';
  await (isOld ? syncWithRelease(name) : quorate(cluster, 'config', 'sync', `prod/${name}`, name, '--once'));
  const viper = stopAfterTest(new RunningCommand(spawn(at('viper'), [at(`${name}/${file}`)])));
  await until('Viper has started', () => viper.output === '0\n');
  stopAfterTest(start(cluster, 'config', 'sync', `prod/${name}`, name));
  for (const n of [1, 2, 3]) {
    await config.put(`prod/${name}/${file}`, `n: ${n}`);
    await until(`Viper has heard change ${n}`, () => viper.output.endsWith(`${n}\n`));
  }
  expect(viper.errors).toBe('');
});

it('converts a directory of 0.3.0 without the cluster, and keeps its files and .quorate/current working', async () => {
  await config.put('prod/old/gone', 'deleted later');
  await config.put('prod/old/sub/a', '1');
  await config.put('prod/old/same', 'same');
  await syncWithRelease('old');
  await config.delete('prod/old/gone');
  await syncWithRelease('old');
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
  await config.put('prod/busy/a', '1');
  const line = ['config', 'sync', 'prod/busy', at('busy'), '--endpoints', cluster.endpoints.join()];
  stopAfterTest(new RunningCommand(spawn(process.execPath, [released, ...line])));
  await until('it has synced', () => existsSync(at('busy/a')));
  expect(await quorate(cluster, ...line, '--once')).toMatchObject({ code: 4 });
  await config.put('prod/busy/a', '2');
  await until('0.3.0 still follows', () => read('busy/a') === '2');
});
