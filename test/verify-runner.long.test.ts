/** Tests the runner of `npm run verify -- all` with shell commands in a small repository. */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { tasksOf } from '../tools/tasks.mjs';
import { execute } from '../tools/verify/execute.js';
import { prerequisite } from '../tools/verify/prerequisites.js';
import { Results } from '../tools/verify/results.js';
import { type Job, type Prerequisite, Runner } from '../tools/verify/runner.js';
import { findSkip } from '../tools/verify/skips.js';
import { sourceOf } from '../tools/verify/source.js';
import { tableOf } from '../tools/verify/table.js';
import { missingTool } from './support/tool.js';
import { until } from './support/until.js';

it('knows every prerequisite that a task names', () => {
  for (const name of tasksOf('verify').flatMap(({ needs = [] }) => needs)) expect(prerequisite(name).name).toBe(name);
  expect(() => prerequisite('constructor')).toThrow('unknown prerequisite');
});

it.each([
  '\x1b[2m      Tests \x1b[22m \x1b[32m4 passed\x1b[39m | \x1b[33m1 skipped\x1b[39m (5)',
  ' Test Files  1 skipped (1)',
  '      Tests  2 passed | 1 todo (3)',
  'NOT COMPARED FROM TWO HOSTS OR WITH ACLS: network namespaces need root',
  'SKIPPED: the full-disk fault',
  missingTool('no-such-program', 'none'),
])('detects the skip in %j', (line) => {
  const passing = ' ✓ reports 2 skipped events\n      Tests  5 passed (5)\n';
  expect(findSkip(passing)).toBeUndefined();
  expect(findSkip(`${passing}${line}\n${passing}`)).toBeDefined();
});

describe.skipIf(missingTool('git', 'git') ?? missingTool('ps', 'procps'))('the runner', () => {
  let directory: string;
  let checkout: string;
  let results: Results;
  let interrupt: AbortController;
  let runner: Runner;

  const shell = (script: string) => ['sh', '-c', script];
  const job = (name: string, script: string, ...needs: Prerequisite[]): Job => ({
    name,
    command: shell(script),
    needs,
  });
  const table = (...names: string[]) => tableOf(names, results, sourceOf(checkout));
  const read = (file: string) => readFileSync(path.join(directory, file), 'utf8');

  function commit(): void {
    const settings = '-c user.name=test -c user.email=test@example.com -c commit.gpgsign=false';
    execFileSync('sh', ['-c', `git init -q && git add . && git ${settings} commit -qm test`], { cwd: checkout });
  }

  beforeEach(() => {
    directory = mkdtempSync(path.join(tmpdir(), 'quorate-runner-'));
    checkout = path.join(directory, 'checkout');
    mkdirSync(checkout);
    writeFileSync(path.join(checkout, 'code'), 'one');
    commit();
    results = new Results(path.join(directory, 'results'));
    interrupt = new AbortController();
    runner = new Runner({ checkout, results, signal: interrupt.signal, report: () => {} });
  });

  afterEach(() => {
    interrupt.abort();
    rmSync(directory, { recursive: true });
  });

  it('continues after a failure, and succeeds only if every task passed', async () => {
    await runner.run([job('bad', 'exit 3'), job('partial', 'echo "SKIPPED: a part" >&2'), job('good', 'true')]);
    const { text } = table('bad', 'partial', 'good', 'new');
    expect(text).toMatch(new RegExp(`bad +\\| failed +\\| ${sourceOf(checkout).commit} .* exit code 3`));
    expect(text).toMatch(/partial +\| skipped .* SKIPPED: a part/);
    expect(text).toContain('1 passed, 1 failed, 1 skipped, 0 stale, 1 not run');
    expect(['bad', 'partial', 'good', 'new'].filter((name) => table('good', name).allPassed)).toEqual(['good']);
  });

  it('resumes with the tasks that did not pass or whose result is unreadable', async () => {
    const jobs = ['a', 'b', 'c'].map((name) => job(name, `printf ${name} >> ../ran; test ${name} != b`));
    await runner.resume(jobs);
    writeFileSync(path.join(results.directory, 'c.json'), '{"status":"passed"');
    await runner.resume(jobs);
    expect(read('ran')).toBe('abcbc');
  });

  it.each(['code', 'untracked'])('does not count a pass from before a change to the file "%s"', async (file) => {
    const jobs = [job('a', 'true')];
    await runner.resume(jobs);
    const before = sourceOf(checkout).commit;
    writeFileSync(path.join(checkout, file), 'two');
    expect(table('a')).toEqual({ allPassed: false, text: expect.stringContaining(`stale  | ${before} `) });
    await runner.resume(jobs);
    commit();
    expect(table('a')).toEqual({ allPassed: true, text: expect.stringContaining(`passed | ${before}+`) });
  });

  it('fails a task that changes the checkout', async () => {
    await runner.run([job('a', 'echo two > code')]);
    expect(results.get('a')).toMatchObject({ status: 'failed', note: 'the checkout changed during the task' });
  });

  it('installs a prerequisite once, and skips the tasks of one that stays missing', async () => {
    const present = { name: 'present', check: ['true'], install: [['false']] };
    const built = { name: 'built', install: [shell('printf x >> ../built')], background: true };
    await runner.run([
      job('a', 'test -e ../built', present, built),
      job('b', 'true', built, { name: 'root', check: ['false'] }),
      job('c', 'true', { name: 'tool', check: ['no-such-program'], install: [['true']] }),
    ]);
    expect(read('built')).toBe('x');
    expect(['a', 'b', 'c'].map((name) => results.get(name))).toMatchObject([
      { status: 'passed' },
      { status: 'skipped', note: 'needs root' },
      { status: 'skipped', note: expect.stringContaining('could not install tool') },
    ]);
  });

  it('runs background tasks beside the others, at the lowest priority', async () => {
    execFileSync('mkfifo', [path.join(directory, 'pipe')]);
    await runner.run([{ ...job('a', 'ps -o nice= -p $$ > ../pipe'), background: true }, job('b', 'cat ../pipe')]);
    expect(read('results/b.log')).toMatch(/19\n$/);
  });

  it("stops an interrupted task's processes, and drops its earlier pass", async () => {
    await runner.run([job('a', 'true')]);
    const running = runner.run([job('a', 'sleep 600 & echo $! > ../new; mv ../new ../pid; wait'), job('b', 'true')]);
    await until('the task has started', () => existsSync(path.join(directory, 'pid')));
    expect(table('a').allPassed).toBe(false);
    interrupt.abort();
    await running;
    expect(spawnSync('ps', ['-o', 'stat=', '-p', read('pid').trim()]).stdout.toString()).toMatch(/^(Z|$)/);
    expect(results.get('a')).toMatchObject({ status: 'failed', note: 'interrupted' });
    expect(results.get('b')).toBeUndefined();
  });

  it('stops a command that hangs', async () => {
    const execution = { cwd: checkout, log: results.newLog('a'), signal: interrupt.signal, timeoutMs: 10 };
    expect(await execute(['sleep', '600'], execution)).toBe('timed out after 0.01 s');
  });
});
