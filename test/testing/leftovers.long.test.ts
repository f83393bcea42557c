/** However its owner ends, a temporary cluster leaves no process and no file behind. */
import { execFileSync } from 'node:child_process';
import { readdirSync, symlinkSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { packageFile } from '../../src/base/package.js';
import { removeDirectory, temporaryDirectory } from '../../src/testing/cleanup.js';
import { collect, hasEnded, launch, run, runOrThrow, stop } from '../compat/processes.js';
import { Page } from '../docs/page.js';
import { missingTool } from '../support/tool.js';
import { until } from '../support/until.js';

const up = [process.execPath, packageFile('dist/cli/main.js'), 'up', '--temp'];
const node = (script: string) => [process.execPath, '--input-type=module', '-e', script];
const using = (script: string) => node(`import { startCluster } from 'quorate/testing'; ${script}`);
/** A program that runs a command and forwards its output. */
const parentOf = ([program, ...args]: string[], input: 'pipe' | 'ignore') =>
  node(`import { spawn } from 'node:child_process';
    spawn(...${JSON.stringify([program, args, { stdio: [input, 'pipe', 'inherit'] }])}).stdout.pipe(process.stdout);`);
const wrapped = ['sh', '-c', '"$@"; exit', 'sh', ...up];

/** Maps each process to its parent. Zombies have exited, and are left out. */
function processTable(): Map<number, number> {
  const rows = execFileSync('ps', ['-A', '-o', 'pid=,ppid=,stat='], { encoding: 'utf8' }).matchAll(
    /(\d+) +(\d+) +[^Z\s]/g,
  );
  return new Map([...rows].map(([, pid, parent]) => [Number(pid), Number(parent)]));
}

function scratch(): string {
  const directory = temporaryDirectory();
  onTestFinished(() => removeDirectory(directory));
  return directory;
}

function own(command: string[]) {
  const directory = scratch();
  const child = launch(command, { detached: true, env: { ...process.env, TMPDIR: directory } });
  const { pid } = child;
  if (pid === undefined) throw new Error(`${command[0]} did not start`);
  const [output, errors] = [collect(child.stdout), collect(child.stderr)];
  const tree = new Set([pid]);
  const survivors = () => [...processTable().keys()].filter((each) => tree.has(each));
  onTestFinished(() => {
    for (const each of survivors()) process.kill(each, 'SIGKILL');
  });
  const countProcesses = () => {
    const table = processTable();
    for (const known of tree) for (const [each, parent] of table) if (parent === known) tree.add(each);
    return tree.size;
  };
  return {
    child,
    pid,
    output,
    countProcesses,
    async ready() {
      await until('the cluster is ready', () => output().endsWith('\n') || hasEnded(child));
      // The owner, a member and the reaper.
      expect(countProcesses(), errors()).toBeGreaterThanOrEqual(3);
      expect(readdirSync(directory)).toHaveLength(1);
      return JSON.parse(output());
    },
    async expectNothingLeft() {
      await until('all processes have exited', () => survivors().length === 0, 30_000, 100);
      expect(readdirSync(directory)).toEqual([]);
    },
  };
}

describe('quorate/testing cleans up', () => {
  test.each(['process', 'process group'])('a paused member after SIGKILL to the %s', async (target) => {
    const owner = own(using("console.log(String((await startCluster()).pid('n1')));"));
    process.kill(await owner.ready(), 'SIGSTOP');
    process.kill(target === 'process' ? owner.pid : -owner.pid, 'SIGKILL');
    await owner.expectNothingLeft();
  });

  test('after invalid settings, and reports them', async () => {
    const TMPDIR = scratch();
    const script = 'await startCluster({ settings: { qota: 1 } }).catch((error) => console.log(error.message));';
    expect(await runOrThrow(using(script), { env: { TMPDIR } })).toMatch(/^n1 failed to start .*qota/);
    expect(readdirSync(TMPDIR)).toEqual([]);
  });
});

describe('up --temp', () => {
  test('prints one line, survives its leader, and stops on SIGTERM', async () => {
    const owner = own([...up, '--members', '3']);
    // A pipe that is closed from the start does not stop it.
    owner.child.stdin?.end();
    const { endpoints, leader, members } = await owner.ready();
    process.kill(members.find(({ name }: { name: string }) => name === leader).pid, 'SIGKILL');
    await runOrThrow([...up.slice(0, 2), 'config', 'put', 'prod/a', 'b', '--timeout=60s', `--endpoints=${endpoints}`]);
    expect(await stop(owner.child)).toBe(0);
    expect(owner.output().split('\n')).toHaveLength(2);
    await owner.expectNothingLeft();
  });

  test.each([
    ['itself', up],
    ['its parent', parentOf(up, 'ignore')],
    ["its wrapper's parent", parentOf(wrapped, 'pipe')],
  ])('cleans up after SIGKILL to %s', async (_, command) => {
    const owner = own(command);
    await owner.ready();
    owner.child.kill('SIGKILL');
    await owner.expectNothingLeft();
  });

  test("cleans up if its wrapper's parent is killed during startup", async () => {
    const owner = own(parentOf(wrapped, 'pipe'));
    await until('the member has been spawned', () => owner.countProcesses() >= 5);
    owner.child.kill('SIGKILL');
    await owner.expectNothingLeft();
  });

  test('fails when its last member has died', async () => {
    const owner = own(up);
    process.kill((await owner.ready()).members[0].pid, 'SIGKILL');
    await owner.expectNothingLeft();
    expect(await stop(owner.child)).toBe(1);
  });

  test('rejects an unknown listener', async () => {
    expect(await run([...up, '--listeners', 'ftp'])).toEqual({
      code: 2,
      output: '',
      errors: expect.stringContaining('"ftp"'),
    });
  });

  test.skipIf(missingTool('python3', 'python3'))("runs the guide's Python example", async () => {
    const [bin, TMPDIR] = [scratch(), scratch()];
    symlinkSync(packageFile('dist/cli/main.js'), path.join(bin, 'quorate'));
    const env = { TMPDIR, PATH: `${bin}${path.delimiter}${process.env.PATH}`, no_proxy: '*' };
    const [code = ''] = new Page('docs/guides/testing.md').blocks('python');
    expect(await runOrThrow(['python3', '-c', code], { env })).toBe('200\n');
    expect(readdirSync(TMPDIR)).toEqual([]);
  });
});
