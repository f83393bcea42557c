/** Tests `npm run verify`, `npm run bench` and `npm run example`. */
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { expect, it } from 'vitest';
import { type Task, tasksOf } from '../../tools/tasks.mjs';
import config from '../../tools/verify/vitest.config.js';

/** Does not wait for a heavy job that may be running on this host. */
const env = { ...process.env, QUORATE_LOCK_HELD: '1' };
const run = (...words: string[]) => spawnSync(process.execPath, ['tools/run.mjs', ...words], { encoding: 'utf8', env });

it.each([
  ['verify', 'compat'],
  ['bench', 'etcd'],
  ['example', 'compute'],
])('%s lists its tasks when none is named', (group, task) => {
  const { status, stdout } = run(group);
  expect(status).toBe(0);
  expect(stdout).toMatch(new RegExp(`^  ${task}  +\\S`, 'm'));
});

it.each(['compta', 'constructor', '--short'])('rejects the name %s and lists the valid ones', (name) => {
  const { status, stderr } = run('verify', name);
  expect(status).toBe(2);
  expect(stderr).toContain(`unknown name "${name}"`);
  expect(stderr).toContain('compat');
});

it('passes options to the task, and returns its exit code', () => {
  const listed = run('bench', '--list');
  expect(listed.stdout).toContain('put-512-spread');
  expect(listed.status).toBe(0);
  expect(run('bench', 'etcd', '--no-such-option').status).not.toBe(0);
});

it.each(['all', 'soak'])(
  'the time given for verify -- %s is the sum of its tasks, within a quarter of an hour',
  (name) => {
    const minutesOf = ({ description }: Task) => {
      const [, amount = 0, unit] = /\((?:about )?([\d.]+) (h|min)\b/.exec(description) ?? [];
      return Number(amount) * (unit === 'h' ? 60 : 1);
    };
    const sum = (isCounted: (task: Task) => boolean) =>
      tasksOf('verify')
        .filter(isCounted)
        .reduce((total, task) => total + minutesOf(task), 0);
    const needed = sum(({ isRunner, tier = 'all' }) => !isRunner && tier === name);
    expect(Math.abs(sum((task) => task.name === name) - needed)).toBeLessThanOrEqual(15);
  },
);

it('names only files that exist', () => {
  const files = readFileSync('tools/tasks.mjs', 'utf8').match(/\b(?:test|bench|examples|docs)\/[\w./-]+\.\w+/g) ?? [];
  expect(files.length).toBeGreaterThan(20);
  expect(files.filter((file) => !existsSync(file))).toEqual([]);
});

it('has a Vitest project for every .verify.ts file, and a task for every project', () => {
  const projects = config.test?.projects as { test: { name: string; include: string[] } }[];
  const patterns = projects.flatMap(({ test }) => test.include);
  const isIncluded = (file: string) =>
    patterns.some(
      (each) => each === `${path.dirname(file)}/*.verify.ts` || file.startsWith(each.split('**')[0] ?? each),
    );
  const files = readdirSync('test', { recursive: true, encoding: 'utf8' }).map((file) => `test/${file}`);
  expect(files.filter((file) => file.endsWith('.verify.ts') && !isIncluded(file))).toEqual([]);
  const words = tasksOf('verify').flatMap(({ commands }) => commands.flat());
  // The other projects are selected by a task's own script.
  const names = projects.map(({ test }) => test.name).filter((name) => name.startsWith('test/'));
  expect(new Set(words.filter((_, at) => words[at - 1] === '--project'))).toEqual(new Set(names));
});
