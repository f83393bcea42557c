import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import {
  availableMemory,
  cgroupMemoryLimit,
  heapLimit,
  heapLimitFor,
  heapMiBFor,
  heapPerMember,
  maxStartupDataOf,
  memberGcFlags,
  plannedHeap,
  quotaOf,
  withHeap,
} from '../../../src/base/system/memory.js';
import { freePorts } from '../../support/ports.js';

const MiB = 1024 ** 2;
const GiB = 1024 * MiB;

test.each([
  ['the container limit', 2 * GiB, 2 * GiB],
  ['the host memory if there is no limit', 0, 16 * GiB],
  ['the host memory if the limit exceeds it, as for an unlimited cgroup v1', 2 ** 64 - 4096, 16 * GiB],
])('available memory is %s', (_what, constrained, there) => {
  expect(availableMemory(16 * GiB, constrained)).toBe(there);
});

const v1 = { self: '4:memory:/slice/unit', mount: '1 0 0:1 / /cg rw - cgroup cgroup rw,memory' };
const v2 = { self: '0::/slice/unit', mount: '1 0 0:1 / /cg rw - cgroup2 cgroup2 rw' };

test.each([
  ['that of a parent', v2, { 'slice/unit/memory.max': 'max', 'slice/memory.max': 256 }, 256],
  ['the smallest', v2, { 'slice/unit/memory.max': 256, 'slice/memory.max': 512 }, 256],
  ['memory.high', v2, { 'slice/unit/memory.max': 512, 'slice/memory.high': 256 }, 256],
  ['none', v2, { 'slice/unit/memory.max': 'max', 'slice/unit/memory.low': 256 }, Infinity],
  [
    'that of a parent in v1',
    v1,
    { 'slice/unit/memory.limit_in_bytes': 2 ** 63, 'slice/memory.limit_in_bytes': 256 },
    256,
  ],
  ['that of a hidden parent in v1', v1, { 'slice/unit/memory.stat': 'rss 1\nhierarchical_memory_limit 256' }, 256],
  [
    'not a reservation',
    v1,
    { 'slice/unit/memory.limit_in_bytes': 512, 'slice/unit/memory.soft_limit_in_bytes': 64 },
    512,
  ],
])("a cgroup's memory limit is %s", (_what, { self, mount }, values, limit) => {
  const files = new Map(Object.entries(values).map(([name, value]) => [`/cg/${name}`, `${value}\n`]));
  files.set('/proc/self/cgroup', `${self}\n`).set('/proc/self/mountinfo', `${mount}\n`);
  expect(cgroupMemoryLimit((file) => files.get(file))).toBe(limit);
});

test.each([
  ["a default for the whole host's memory", '', 4144, 512, 307],
  ["a default for the container's memory", '', 259, 256, 211],
  ['a default on a large host', '', 4144, 16_384, 4096],
  ["the operator's choice", '--max-old-space-size=4096', 4144, 512, 4096],
])('the planned heap, given %s', (_what, options, limit, memory, old) => {
  expect(plannedHeap({ limit: limit * MiB, options, nodeMajor: 20, memory: memory * MiB })).toBe(
    heapLimitFor(old * MiB),
  );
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

// The limits are those that each version reports.
test.each([
  [20, '--max-old-space-size=128', 176, 128],
  [24, '--max-old-space-size=128', 320, 128],
  [26, '"--max_old_space_size=128"', 224, 128],
  [24, '--max-old-space-size=4000 --max-old-space-size=128', 320, 128],
  [24, '--max-old-space-size-percentage=1 --max-old-space-size=4000', 355, 163],
  [20, '--max-heap-size=512 --max-semi-space-size=64', 512, 320],
  [20, '', 4144, 4096],
  [24, '', 4288, 4096],
])('Node.js %i with "%s" and a limit of %i MiB has %i MiB for long-lived data', (nodeMajor, options, limit, old) => {
  expect(heapLimit({ limit: limit * MiB, options, nodeMajor, memory: 16 * GiB })).toBe(heapLimitFor(old * MiB));
});

test.each(['', '--max-semi-space-size=64'])('a member with a 128 MiB heap rejects a 150 MiB quota %s', async (flag) => {
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const [client, peer] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`);
  const settings = { cluster: 'small', quota: '150MiB', members: [{ name: 'n1', client, peer }] };
  writeFileSync(path.join(directory, 'cluster.yml'), JSON.stringify(settings));
  const ran = spawnSync(process.execPath, [path.resolve('dist/cli/main.js'), 'member', '--name', 'n1'], {
    cwd: directory,
    env: { ...process.env, NODE_OPTIONS: `--max-old-space-size=128 ${flag}` },
    encoding: 'utf8',
    timeout: 30_000,
  });
  expect(ran.stdout + ran.stderr).toMatch(/can hold only (89|90)/);
  expect(ran.status).toBe(78);
});
