/** Tests the runner of `npm run verify -- all` with shell commands in a small repository. */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { tasksOf } from '../../tools/tasks.mjs';
import { execute } from '../../tools/verify/execute.js';
import { prerequisite } from '../../tools/verify/prerequisites.js';
import { Repository } from '../../tools/verify/repository.js';
import { Results } from '../../tools/verify/results.js';
import { type Job, type Prerequisite, runJobs } from '../../tools/verify/runner.js';
import { findSkip } from '../../tools/verify/skips.js';
import { hasPassedOn, rowOf, tableOf } from '../../tools/verify/table.js';
import { missingTool } from '../support/tool.js';
import { until } from '../support/until.js';
import { ScratchRepository } from './scratch-repository.js';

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
  let repository: ScratchRepository;
  let results: Results;
  let interrupt: AbortController;

  /** Scripts run in the worktree, and keep their own files in $OUT. */
  const shell = (script: string) => ['sh', '-c', `OUT=$0; ${script}`, repository.outside];
  const job = (name: string, script: string, ...needs: Prerequisite[]): Job => ({
    name,
    command: shell(script),
    needs,
  });
  const head = () => repository.head;
  const run = (...jobs: Job[]) =>
    runJobs(jobs, { repository, commit: head(), results, signal: interrupt.signal, report() {}, timeoutMs: 120_000 });
  const row = (name: string) => rowOf(name, results);
  const outside = (file: string) => path.join(repository.outside, file);
  const read = (file: string) => readFileSync(outside(file), 'utf8');
  const worktrees = () =>
    [...repository.git('worktree', 'list', '--porcelain').matchAll(/^worktree (.+)/gm)].slice(1).map((line) => line[1]);

  beforeEach(() => {
    repository = new ScratchRepository();
    repository.commit({ code: 'one' });
    results = new Results(outside('results'));
    interrupt = new AbortController();
    onTestFinished(() => {
      interrupt.abort();
      for (const directory of worktrees()) repository.removeWorktree(new Repository(directory ?? ''));
    });
  });

  it('continues after a failure, and reports each task', async () => {
    await run(job('bad', 'exit 3'), job('partial', 'echo "SKIPPED: a part" >&2'), job('good', 'true'));
    const text = tableOf(['bad', 'partial', 'good', 'new'].map(row), head());
    expect(text).toMatch(new RegExp(`bad +\\| failed +\\| ${head().slice(0, 8)} .* exit code 3`));
    expect(text).toMatch(/partial +\| skipped .* SKIPPED: a part/);
    expect(text).toMatch(/good +\| passed /);
    expect(text).toContain('1 passed, 1 failed, 1 skipped, 1 not run; 1 passed on');
  });

  it('verifies the pinned commit while the checkout is edited and moves on', async () => {
    const pinned = head();
    execFileSync('mkfifo', [outside('pipe')]);
    repository.write({ code: 'uncommitted' });
    const running = run(job('a', 'cat $OUT/pipe code > $OUT/seen'), job('b', 'cat code >> $OUT/seen'));
    await until('the task has started', () => existsSync(outside('seen')));
    repository.commit({ code: 'two' });
    await writeFile(outside('pipe'), '');
    await running;
    expect(read('seen')).toBe('oneone');
    expect(results.get('b')).toMatchObject({ status: 'passed', commit: pinned });
  });

  it('removes its worktree, unless a task failed', async () => {
    await run(job('a', 'pwd > $OUT/directory'));
    expect(worktrees()).toEqual([]);
    expect(existsSync(read('directory').trim())).toBe(false);
    await run(job('a', 'false'));
    expect(worktrees()).toHaveLength(1);
  });

  it('reports a pass with its commit, and does not count it for a later one', async () => {
    await run(job('a', 'true'));
    const passed = head();
    const later = repository.commit({ code: 'two' });
    expect(tableOf([row('a')], later)).toMatch(new RegExp(`a +\\| passed \\| ${passed.slice(0, 8)}[^]*; 0 passed on`));
    expect([passed, later].map((commit) => hasPassedOn(commit, row('a')))).toEqual([true, false]);
  });

  it('does not count a result that is unreadable', () => {
    writeFileSync(path.join(results.directory, 'a.json'), '{"status":"passed"');
    expect(row('a').status).toBe('not run');
  });

  it('fails a task that changes its worktree, and restores that for the next one', async () => {
    await run(job('a', 'echo two > code; touch added'), job('b', 'test $(cat code) = one -a ! -e added'));
    expect(results.get('a')).toMatchObject({ status: 'failed', note: 'the task changed its worktree' });
    expect(results.get('b')).toMatchObject({ status: 'passed' });
  });

  it('installs a prerequisite once, and skips the tasks of one that stays missing', async () => {
    const present = { name: 'present', check: ['true'], install: [['false']] };
    const built = { name: 'built', install: [shell('printf x >> $OUT/built')] };
    await run(
      job('a', 'test -e $OUT/built', present, built),
      job('b', 'true', built, { name: 'root', check: ['false'] }),
      job('c', 'true', { name: 'tool', check: ['no-such-program'], install: [['true']] }),
    );
    expect(read('built')).toBe('x');
    expect(['a', 'b', 'c'].map((name) => results.get(name))).toMatchObject([
      { status: 'passed' },
      { status: 'skipped', note: 'needs root' },
      { status: 'skipped', note: expect.stringContaining('could not install tool') },
    ]);
  });

  it("stops an interrupted task's processes, and drops its earlier pass", async () => {
    await run(job('a', 'true'));
    const running = run(job('a', 'sleep 600 & echo $! > $OUT/new; mv $OUT/new $OUT/pid; wait'), job('b', 'true'));
    await until('the task has started', () => existsSync(outside('pid')));
    expect(row('a').status).toBe('failed');
    interrupt.abort();
    await running;
    expect(spawnSync('ps', ['-o', 'stat=', '-p', read('pid').trim()]).stdout.toString()).toMatch(/^(Z|$)/);
    expect(results.get('a')).toMatchObject({ status: 'failed', note: 'interrupted' });
    expect(results.get('b')).toBeUndefined();
    expect(worktrees()).toEqual([]);
  });

  it('stops a command that hangs', async () => {
    const execution = { cwd: repository.directory, log: results.newLog('a'), signal: interrupt.signal, timeoutMs: 10 };
    expect(await execute(['sleep', '600'], execution)).toBe('timed out after 0.01 s');
  });
});
