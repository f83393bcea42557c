import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { describe, expect, onTestFinished, test } from 'vitest';
import { packageFile } from '../../../src/base/package.js';
import { allocatorWarning, missingAllocatorVariables } from '../../../src/base/system/allocator.js';
import { freePort } from '../../support/ports.js';

const MiB = 1024 ** 2;
const hasFlock = spawnSync('flock', ['--version']).status === 0;

describe.runIf(process.platform === 'linux')("malloc's variables", () => {
  test("are needed only by a small member, and never replace an operator's", () => {
    expect(allocatorWarning(missingAllocatorVariables({}, 1_900 * MiB))).toBeUndefined();
    expect(allocatorWarning(missingAllocatorVariables({ MALLOC_ARENA_MAX: '8' }, 512 * MiB))).toContain(
      'start it with MALLOC_MMAP_THRESHOLD_=131072 MALLOC_TRIM_THRESHOLD_=2097152 in its environment',
    );
  });

  function restarted(...words: string[]): unknown {
    const program = `
      (await import('node:os')).default.totalmem = () => 256 * 1024 * 1024;
      (await import('node:module')).syncBuiltinESMExports();
      const allocator = await import('${pathToFileURL(packageFile('dist/base/system/allocator.js'))}');
      allocator.restartWithAllocatorVariables();
      console.log(JSON.stringify([process.pid, process.argv.slice(1), process.env.MALLOC_ARENA_MAX ?? null]));`;
    const line = ['--input-type=module', '--eval', program, ...words];
    const { pid, stdout, stderr } = spawnSync(process.execPath, line, { encoding: 'utf8', env: {} });
    expect(stderr).toBe('');
    const [ownPid, args, arenas] = JSON.parse(stdout);
    expect([ownPid, args]).toEqual([pid, words]);
    return arenas;
  }

  test('are set by a restart that keeps the process ID and the arguments, where Node.js can do that', () => {
    expect(restarted('member', 'a b')).toBe('execve' in process ? '2' : null);
  });

  test('are not worth losing an inherited file for', () => {
    expect(restarted('member', '/dev/fd/63')).toBeNull();
  });

  /** Runs `quorate member` with little memory, and a preload script that prints a line at each start of Node.js. */
  function member(preload: string, launcher: string[] = []) {
    const cwd = mkdtempSync(path.join(tmpdir(), 'quorate-allocator-'));
    onTestFinished(() => rmSync(cwd, { recursive: true }));
    writeFileSync(
      path.join(cwd, 'preload.cjs'),
      `require('node:os').totalmem = () => 512 * 1024 * 1024;
      require('node:fs').writeSync(1, 'start\\n');
      ${preload}`,
    );
    const node = [process.execPath, '--require', './preload.cjs', packageFile('bin/quorate.cjs')];
    const [program = '', ...line] = [...launcher, ...node, 'member', '--name', 'n1'];
    return spawnSync(program, line, {
      cwd,
      encoding: 'utf8',
      env: { PATH: process.env.PATH },
      timeout: 60_000,
      killSignal: 'SIGKILL',
    });
  }

  test.runIf('execve' in process)('are set by the member before it can catch a signal, and lose it', () => {
    expect(member('').stdout).toBe('start\nstart\n');
    const { signal, stdout } = member(`
      const { execve } = process;
      process.execve = (...args) => process.kill(process.pid, 'SIGTERM') && execve(...args);`);
    expect([signal, stdout]).toEqual(['SIGTERM', 'start\n']);
  });

  test.runIf('execve' in process && hasFlock)('are not worth losing an inherited lock for', () => {
    expect(member('', ['flock', '--no-fork', 'lock']).stdout).toBe('start\n');
  });

  test('a signal that arrives while the member loads its bundle stops it gracefully', async () => {
    const members = [{ name: 'n1', client: `127.0.0.1:${await freePort()}`, peer: `127.0.0.1:${await freePort()}` }];
    const { status, stderr } = member(`
      const v8 = require('node:v8');
      const { cachedDataVersionTag } = v8;
      v8.cachedDataVersionTag = () => process.kill(process.pid, 'SIGTERM') && cachedDataVersionTag();
      require('node:fs').writeFileSync('cluster.yml', '${JSON.stringify({ cluster: 'test', members })}');`);
    expect([status, stderr]).toEqual([0, '']);
  });
});
