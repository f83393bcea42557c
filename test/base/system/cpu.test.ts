import { describe, expect, test } from 'vitest';
import { SystemCpu } from '../../../src/base/system/cpu.js';

const cpuWith = (files: Record<string, string>) => new SystemCpu((file) => files[file]);
const mount = (root: string, at: string, type: string, options: string) =>
  `35 25 0:30 ${root} ${at} rw,nosuid shared:9 - ${type} cgroup ${options}\n`;
const stat = 'usage_usec 5\nnr_periods 100\nnr_throttled 93\nthrottled_usec 7\n';
const throttled = { periods: 100, throttledPeriods: 93 };

describe('the quota', () => {
  const v2 = { '/proc/self/mountinfo': mount('/', '/sys/fs/cgroup', 'cgroup2', 'rw') };

  test('of a container with cgroup v2', () => {
    const files = { '/sys/fs/cgroup/cpu.max': '10000 100000\n', '/sys/fs/cgroup/cpu.stat': stat };
    expect(cpuWith({ ...v2, ...files, '/proc/self/cgroup': '0::/\n' }).quota()).toEqual({ cores: 0.1, ...throttled });
  });

  test('is the smallest among the ancestors, and follows changes', () => {
    const files = {
      ...v2,
      '/proc/self/cgroup': '0::/a.slice/b.slice/c.service\n',
      '/sys/fs/cgroup/a.slice/cpu.max': '25000 50000\n',
      '/sys/fs/cgroup/a.slice/cpu.stat': stat,
      '/sys/fs/cgroup/a.slice/b.slice/cpu.max': 'max 100000\n',
      '/sys/fs/cgroup/a.slice/b.slice/c.service/cpu.max': '200000 100000\n',
    };
    const cpu = cpuWith(files);
    expect(cpu.quota()).toEqual({ cores: 0.5, ...throttled });
    files['/sys/fs/cgroup/a.slice/cpu.max'] = 'max 100000\n';
    expect(cpu.quota()?.cores).toBe(2);
  });

  test.for([
    ['a container, which mounts only its own cgroup', '/docker/1f', '/cg/cpu,cpuacct', '/cg/cpu,cpuacct'],
    ['a host', '/', '/cg/cpu', '/cg/cpu/docker/1f'],
    ['a mount point with a space', '/', '/c\\040g', '/c g/docker/1f'],
  ] as const)('with cgroup v1 beside v2, on %s', ([, root, mountPoint, directory]) => {
    const files = {
      '/proc/self/cgroup': '5:cpuset:/other\n3:cpu,cpuacct:/docker/1f\n0::/\n',
      '/proc/self/mountinfo': [
        mount('/', '/cg/unified', 'cgroup2', 'rw'),
        mount('/', '/cg/cpuset', 'cgroup', 'rw,cpuset'),
        mount('/elsewhere', '/mnt', 'cgroup', 'rw,cpu,cpuacct'),
        mount(root, mountPoint, 'cgroup', 'rw,cpu,cpuacct'),
      ].join(''),
      [`${directory}/cpu.cfs_quota_us`]: '25000\n',
      [`${directory}/cpu.cfs_period_us`]: '100000\n',
      [`${directory}/cpu.stat`]: stat,
    };
    const cpu = cpuWith(files);
    expect(cpu.quota()).toEqual({ cores: 0.25, ...throttled });
    files[`${directory}/cpu.cfs_quota_us`] = '-1\n';
    expect(cpu.quota()).toBeUndefined();
  });

  test('is unknown without the files', () => {
    expect(cpuWith({}).quota()).toBeUndefined();
    expect(cpuWith({ ...v2, '/proc/self/cgroup': '0::/\n' }).quota()).toBeUndefined();
  });
});

test.for([
  ['1000 2500000 7\n', 2.5],
  ['0 0 0\n', undefined],
  ['', undefined],
] as const)('the wait in the schedstat %j is %s ms', ([text, ms]) => {
  expect(cpuWith({ '/proc/self/schedstat': text }).waitedMs()).toBe(ms);
});
