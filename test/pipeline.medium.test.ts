import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { treeCpuSeconds } from './support/cpu-time.js';
import { missingTool } from './support/tool.js';

const foldersOf = (parent: string) =>
  readdirSync(path.join('src', parent), { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map(({ name }) => path.join(parent, name));

test.each([...foldersOf(''), 'e2e'])('npm test covers %s', (folder) => {
  const files = readdirSync(path.join('test', folder), { recursive: true, encoding: 'utf8' });
  expect(files.filter((file) => /(?<!\.long|\.medium)\.test\.ts$/.test(file))).not.toEqual([]);
});

const testFiles = (pattern: RegExp, except: RegExp) =>
  readdirSync('test', { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.test.ts') && !file.includes('node_modules') && !except.test(file))
    .filter((file) => pattern.test(readFileSync(path.join('test', file), 'utf8')));

// In a shared process, a timer can be left on a fake clock.
test('files that fake timers or load the simulator are isolated', () => {
  const fakes = /vi\.(useFakeTimers|setSystemTime)\(|\bfreeze(Clock|Time)\b|\/simulation\.js/;
  expect(testFiles(fakes, /\.(isolated|mocked)\./)).toEqual([]);
});

// A mock would miss the imports of the compiled modules.
test('files that mock a module are named so', () => {
  expect(testFiles(/vi\.(mock|doMock)\(/, /\.mocked\./)).toEqual([]);
});

test('files take their seeds from chosenSeeds', () => {
  expect(testFiles(/process\.env\.\w*SEED|SEED.*= process\.env/, /^pipeline\./)).toEqual([]);
});

/** Runs a script of .ci in a directory that has only these files. */
function runAmong(files: Record<string, string>, script: string, ...args: string[]) {
  const cwd = mkdtempSync(path.join(tmpdir(), 'quorate-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(path.dirname(path.join(cwd, name)), { recursive: true });
    writeFileSync(path.join(cwd, name), text);
  }
  return spawnSync(process.execPath, [path.resolve('.ci', script), ...args], { cwd, encoding: 'utf8' });
}

const run = { durations: {}, seconds: 0, hostCpu: 0 };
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
  [
    'a test file that did not run',
    { 'run.json': JSON.stringify({ ...run, expectedFiles: ['test/a.test.ts', 'test/b.test.ts'] }) },
    '5 passed, 1 failed',
  ],
  ['repeats', { 'repeats.jsonl': '{"subject":"a","reason":"slow"}\n'.repeat(2) }, '5 passed, 0 failed'],
])("the pipeline's report counts %s", (_, changes, lastLine) => {
  const files = { 'quick.json': quick, 'compat.json': '{"passed":3,"failed":0}', ...changes };
  const { stdout, status } = runAmong(files, 'report.mjs', '.', 'quick', 'compat');
  expect(stdout.trim().split('\n').at(-1)).toBe(lastLine);
  expect(stdout).toContain('repeats.jsonl' in changes ? 'repeated checks: 2\n  2 x a: slow' : 'repeated checks: 0');
  expect(status).toBe(lastLine.endsWith(' 0 failed') ? 0 : 1);
});

test("the pipeline's report has the CPU time of each step, of the 30 costliest files, and against the budget", () => {
  const costs = Array.from({ length: 31 }, (_, seconds) => ({ file: `test/${seconds}.test.ts`, seconds }));
  const testResults = costs.map(({ file }) => ({ name: file, startTime: 0, endTime: 2_000, assertionResults: [] }));
  const files = {
    'quick.json': JSON.stringify({ numPassedTests: 31, numFailedTests: 0, testResults }),
    'quick.cpu': costs.map((each) => JSON.stringify(each)).join('\n'),
    'quick.times': '0m0.000000s 0m0.000000s\n2m30.000000s 0m30.000000s\n',
    'medium.times': '1m0s 0m0s',
    'long.times': '16m0s 0m0s',
    'install.times': '0m0,000s 0m0,000s\n0m59,500s 0m0,500s',
    'run.json': JSON.stringify({
      durations: { install: 30, quick: 120, medium: 30, long: 600 },
      seconds: 780,
      hostCpu: 1230,
    }),
  };
  const { stdout, status } = runAmong(files, 'report.mjs', '.', 'quick');
  const lines = stdout.split(/\n */);
  expect(lines[1]).toBe('30 s / 2 s test/30.test.ts (quick)');
  expect(lines.slice(30, 39)).toEqual([
    '1 s / 2 s test/1.test.ts (quick)',
    'times (CPU / wall):',
    'install: 1.0 min / 0.5 min',
    'quick: 3.0 min / 2.0 min',
    'medium: 1.0 min / 0.5 min',
    'long: 16.0 min / 10.0 min',
    'total: 21.0 min / 13.0 min',
    expect.stringMatching(/outside the steps.*: 0.5 min/),
    expect.stringMatching(/: 5.00 times quick and medium .*budget is 4/),
  ]);
  expect(status, 'the budget fails no run').toBe(0);
});

test.runIf(process.platform === 'linux')("a file's CPU time includes a detached child, running or not", async () => {
  const program = 'while (process.cpuUsage().user < 3e5); console.log(); process.stdin.resume()';
  const before = treeCpuSeconds();
  const ownBefore = process.cpuUsage();
  const childSeconds = () => {
    const { user, system } = process.cpuUsage(ownBefore);
    return treeCpuSeconds() - before - (user + system) / 1e6;
  };
  const child = spawn(process.execPath, ['-e', program], { detached: true });
  onTestFinished(() => void child.kill());
  await once(child.stdout, 'data');
  // /proc rounds each time down to 10 ms.
  expect(childSeconds()).toBeGreaterThan(0.2);
  child.stdin.end();
  await once(child, 'exit');
  expect(childSeconds()).toBeGreaterThan(0.2);
});

const canAdopt =
  process.platform === 'linux' && ['x64', 'arm64'].includes(process.arch) && !missingTool('perl', 'perl');

test.runIf(canAdopt)("a step's CPU time includes an orphan, and its exit code is kept", () => {
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const file = path.join(directory, 'times');
  // The subshell exits at once. The orphan's process ID is valid until its new parent has waited for it.
  const step =
    'pid=$(perl -e "1 until (times)[0] > 0.3" >&2 & echo $!); while kill -0 $pid; do sleep 0.1; done; exit 3';
  expect(spawnSync('.ci/timed', [file, 'sh', '-c', step]).status).toBe(3);
  const [, children = ''] = readFileSync(file, 'utf8').split('\n');
  expect(Number.parseFloat(children.replace('0m', '').replace(',', '.'))).toBeGreaterThan(0.25);
});
