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

const testFiles = (pattern: RegExp, except: RegExp) =>
  readdirSync('test', { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.test.ts') && !file.includes('node_modules') && !except.test(file))
    .filter((file) => pattern.test(readFileSync(path.join('test', file), 'utf8')));

// In a shared process, a timer can be left on a fake clock.
test('files that fake timers or load the simulator are isolated', () => {
  const fakes = /vi\.(useFakeTimers|setSystemTime)\(|\bfreezeClock\b|\/simulation\.js/;
  expect(testFiles(fakes, /\.(isolated|mocked)\./)).toEqual([]);
});

// A mock would miss the imports of the compiled modules.
test('files that mock a module are named so', () => {
  expect(testFiles(/vi\.(mock|doMock)\(/, /\.mocked\./)).toEqual([]);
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
  const args = [path.resolve('.ci/report.mjs'), '--every-file', '.', 'quick', 'compat'];
  const { stdout, status } = spawnSync(process.execPath, args, { cwd, encoding: 'utf8' });
  expect(stdout.trim().split('\n').at(-1)).toBe(lastLine);
  expect(stdout).toContain('repeats.jsonl' in changes ? 'repeated checks: 2\n  2 x a: slow' : 'repeated checks: 0');
  expect(status).toBe(lastLine.endsWith(' 0 failed') ? 0 : 1);
});
