import { spawnSync } from 'node:child_process';
import { pathToFileURL } from 'node:url';
import { describe, expect, test } from 'vitest';
import { packageFile } from '../../../src/base/package.js';
import { allocatorWarning, missingAllocatorVariables } from '../../../src/base/system/allocator.js';

const MiB = 1024 ** 2;

describe.runIf(process.platform === 'linux')("malloc's variables", () => {
  test("are needed only by a small member, and never replace an operator's", () => {
    expect(allocatorWarning(missingAllocatorVariables({}, 1_900 * MiB))).toBeUndefined();
    expect(allocatorWarning(missingAllocatorVariables({ MALLOC_ARENA_MAX: '8' }, 512 * MiB))).toContain(
      'start it with MALLOC_MMAP_THRESHOLD_=131072 MALLOC_TRIM_THRESHOLD_=2097152 in its environment',
    );
  });

  function restarted(...words: string[]): unknown {
    const program = `
      process.constrainedMemory = () => 256 * 1024 * 1024;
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
});
