/** Tests `npm run verify`, `npm run bench` and `npm run example`. */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';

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

it('names only files that exist', () => {
  const files = readFileSync('tools/tasks.mjs', 'utf8').match(/\b(?:test|bench|examples|docs)\/[\w./-]+\.\w+/g) ?? [];
  expect(files.length).toBeGreaterThan(20);
  expect(files.filter((file) => !existsSync(file))).toEqual([]);
});
