import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import {
  availableMemory,
  heapMiBFor,
  heapPerMember,
  maxStartupDataOf,
  memberGcFlags,
  quotaOf,
  withHeap,
} from '../../src/base/memory.js';

const MiB = 1024 ** 2;
const GiB = 1024 * MiB;

test.each([
  ['the container limit', 2 * GiB, 2 * GiB],
  ['the host memory if there is no limit', 0, 16 * GiB],
  ['the host memory if the limit exceeds it, as for an unlimited cgroup v1', 2 ** 64 - 4096, 16 * GiB],
])('available memory is %s', (_what, constrained, there) => {
  expect(availableMemory(16 * GiB, constrained)).toBe(there);
});

test('members started together share the memory', () => {
  expect(heapPerMember(1, 10 * GiB)).toBe(6 * GiB);
  expect(heapPerMember(3, 10 * GiB)).toBe(2 * GiB);
  expect(heapPerMember(7, 512 * MiB)).toBe(128 * MiB);
});

test('an explicit heap size flag takes precedence', () => {
  const heap = 300 * MiB;
  expect(withHeap(['--import', 'x'], heap, '--max-http-header-size=1')).toEqual([
    '--import',
    'x',
    '--max-old-space-size=300',
  ]);
  for (const said of ['--max-old-space-size=200', '--max_old_space_size=200', '--max-heap-size=9']) {
    expect(withHeap([said], heap, '')).toEqual([said]);
    expect(withHeap([], heap, `--inspect ${said}`)).toEqual([]);
  }
});

test.each([250 * MiB, 1 * GiB, 4 * GiB, 64 * GiB])(
  'a heap of %i bytes fits two copies of the data and its history',
  (heap) => {
    const quota = quotaOf(heap);
    expect(quota).toBeGreaterThan(heap / 6);
    expect(2 * 1.25 * quota).toBeLessThan(heap);
    expect(maxStartupDataOf(heap)).toBeGreaterThan(2 * quota);
    // The suggested heap size must fit the quota.
    expect(quotaOf((heapMiBFor(quota) + 48) * MiB)).toBeGreaterThanOrEqual(quota);
    expect(heapMiBFor(quota) * MiB).toBeLessThan(heap + 65 * MiB);
  },
);

test('Node.js accepts the garbage collector flags', () => {
  expect(execFileSync(process.execPath, [...memberGcFlags, '-p', '1 + 1'], { encoding: 'utf8' })).toContain('2');
});

test.each(['deploy/systemd/quorate.service', 'deploy/Containerfile'])('%s passes the same flags', (file) => {
  expect(readFileSync(file, 'utf8').match(/--(?:no|heap)-[\w=-]+/g)).toEqual(memberGcFlags);
});
