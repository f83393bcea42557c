/** Most hosts offer only one version of cgroups, so these tests use directories that imitate both. */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { removeDirectory, temporaryDirectory } from '../../src/testing/cleanup.js';
import { Cgroup, parentCgroup } from './cgroup.js';

function host(files: (root: string) => Record<string, string>): string {
  const root = temporaryDirectory();
  onTestFinished(() => removeDirectory(root));
  for (const [name, text] of Object.entries(files(root))) {
    mkdirSync(path.dirname(path.join(root, name)), { recursive: true });
    writeFileSync(path.join(root, name), text);
  }
  return root;
}

const unified = (controllers: string) =>
  host((root) => ({
    cgroup: '0::/\n',
    mountinfo: `35 24 0:30 / ${root}/fs rw,nosuid shared:9 - cgroup2 cgroup2 rw,nsdelegate\n`,
    'fs/cgroup.subtree_control': `${controllers}\n`,
  }));

test('in v2, one child has both limits', () => {
  const root = unified('cpuset cpu io memory pids');
  const cgroup = new Cgroup({ memoryBytes: 1_000, cores: 0.25 }, root);
  const children = readdirSync(`${root}/fs`).filter((name) => name.startsWith('quorate-test-'));
  expect(children).toHaveLength(1);
  const child = `${root}/fs/${children[0]}`;
  expect(cgroup.launcher.filter((word) => word.startsWith(root))).toEqual([child]);
  expect(readFileSync(`${child}/memory.max`, 'utf8')).toBe('1000');
  expect(readFileSync(`${child}/cpu.max`, 'utf8')).toBe('25000 100000');
  writeFileSync(`${child}/memory.events`, 'low 0\nhigh 0\nmax 9\noom 3\noom_kill 2\noom_group_kill 0\n');
  writeFileSync(`${child}/memory.stat`, 'anon 700\nfile 200\nanon_thp 0\ninactive_anon 5\n');
  expect([cgroup.oomKills, cgroup.anonymousBytes]).toEqual([2, 700]);
});

test('in v2, a controller that children cannot use is an error', () => {
  expect(() => new Cgroup({ cores: 1 }, unified('cpuset memory'))).toThrow('enables the memory and cpu controllers');
});

test('in v2, a login session uses the nearest ancestor that enables both controllers', () => {
  const root = host((each) => ({
    cgroup: '0::/user.slice/user-0.slice/session-1.scope\n',
    mountinfo: `35 24 0:30 / ${each}/fs rw,nosuid shared:9 - cgroup2 cgroup2 rw,nsdelegate\n`,
    'fs/cgroup.subtree_control': 'cpu io memory pids\n',
    'fs/user.slice/cgroup.subtree_control': 'cpu memory pids\n',
    'fs/user.slice/user-0.slice/cgroup.subtree_control': 'memory pids\n',
    'fs/user.slice/user-0.slice/session-1.scope/cgroup.subtree_control': '\n',
  }));
  for (const controller of ['memory', 'cpu'] as const)
    expect(parentCgroup(controller, root)).toEqual({ path: `${root}/fs/user.slice`, version: 2 });
});

test("in v1, a container's mounts start at its own cgroup", () => {
  const root = host(() => ({
    cgroup: '5:cpuset:/docker/a\n4:memory:/docker/a/job\n3:cpu,cpuacct:/docker/a\n0::/\n',
    mountinfo: ['cpuset', 'memory', 'cpu,cpuacct']
      .map((name) => `40 36 0:36 /docker/a /sys/fs/cgroup/${name} rw - cgroup cgroup rw,${name}\n`)
      .join(''),
  }));
  expect(parentCgroup('memory', root)).toEqual({ path: '/sys/fs/cgroup/memory/job', version: 1 });
  expect(parentCgroup('cpu', root)).toEqual({ path: '/sys/fs/cgroup/cpu,cpuacct', version: 1 });
});
