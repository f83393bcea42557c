import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';

const foldersOf = (parent: string) =>
  readdirSync(path.join('src', parent), { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map(({ name }) => path.join(parent, name));

test.each([...foldersOf(''), 'e2e'])('npm test covers %s', (folder) => {
  const files = readdirSync(path.join('test', folder), { recursive: true, encoding: 'utf8' });
  expect(files.filter((file) => /(?<!\.long)\.test\.ts$/.test(file))).not.toEqual([]);
});

// In a shared process, a mock misses modules that are already loaded, and a shared timer can be left on a fake clock.
test('files that mock a module, fake timers or load the simulator are isolated', () => {
  const shared = readdirSync('test', { recursive: true, encoding: 'utf8' }).filter(
    (file) => file.endsWith('.test.ts') && !/\.isolated\.|node_modules/.test(file),
  );
  const fakes = /vi\.(mock|doMock|useFakeTimers|setSystemTime)\(|\bfreezeClock\b|\/simulation\.js/;
  expect(shared.filter((file) => fakes.test(readFileSync(path.join('test', file), 'utf8')))).toEqual([]);
});

const quick = JSON.stringify({
  numPassedTests: 2,
  numFailedTests: 0,
  testResults: [{ name: 'test/a.test.ts', startTime: 0, endTime: 1, assertionResults: [] }],
});

test.each([
  ['a clean run', {}, '5 passed, 0 failed'],
  ['failed checks', { 'compat.json': '{"passed":3,"failed":2}', 'compat.failed': '' }, '5 passed, 2 failed'],
  ['a broken report', { 'compat.json': '{' }, '2 passed, 1 failed'],
  ['an uncaught error and a failed step', { 'quick.failed': '', 'fuzz.failed': '' }, '5 passed, 2 failed'],
  ['a test file that did not run', { 'test/b.test.ts': '' }, '5 passed, 1 failed'],
  ['repeats', { 'repeats.jsonl': '{"subject":"a","reason":"slow"}\n'.repeat(2) }, '5 passed, 0 failed'],
])("the pipeline's report counts %s", (_, changes, lastLine) => {
  const cwd = mkdtempSync(path.join(tmpdir(), 'quorate-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  mkdirSync(path.join(cwd, 'test'));
  const files = { 'test/a.test.ts': '', 'quick.json': quick, 'compat.json': '{"passed":3,"failed":0}', ...changes };
  for (const [name, text] of Object.entries(files)) writeFileSync(path.join(cwd, name), text);
  const args = [path.resolve('.ci/report.mjs'), '.', 'quick', 'compat'];
  const { stdout, status } = spawnSync(process.execPath, args, { cwd, encoding: 'utf8' });
  expect(stdout.trim().split('\n').at(-1)).toBe(lastLine);
  expect(stdout).toContain('repeats.jsonl' in changes ? 'repeated checks: 2\n  2 x a: slow' : 'repeated checks: 0');
  expect(status).toBe(lastLine.endsWith(' 0 failed') ? 0 : 1);
});
