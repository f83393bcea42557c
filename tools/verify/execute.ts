/** Runs a command with its output in a log file, and stops its whole process tree on a timeout or an interrupt. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, writeSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { downloadVariables } from '../download-variables.mjs';
import type { Command } from '../tasks.mjs';

export interface Execution {
  readonly cwd: string;
  readonly log: string;
  readonly signal: AbortSignal;
  readonly timeoutMs: number;
}

const graceMs = 10_000;

/** Returns the reason for a failure, or undefined if the command succeeded. */
export async function execute(command: Command, execution: Execution): Promise<string | undefined> {
  const { cwd, log, signal, timeoutMs } = execution;
  if (signal.aborted) return 'interrupted';
  const [program = '', ...args] = command;
  const output = openSync(log, 'a');
  writeSync(output, `$ ${command.join(' ')}\n`);
  // Prerequisites are downloaded. A task sets the variables aside again.
  const env = { ...process.env, ...downloadVariables() };
  const child = spawn(program, args, { cwd, env, stdio: ['ignore', output, output] });
  closeSync(output);

  let stopped: Promise<string> | undefined;
  const stop = (reason: string) => {
    if (child.pid !== undefined) stopped ??= stopTree(child.pid).then(() => reason);
  };
  const interrupt = () => stop('interrupted');
  const timer = setTimeout(stop, timeoutMs, `timed out after ${timeoutMs / 1000} s`);
  signal.addEventListener('abort', interrupt);
  try {
    const [code, killedBy] = await once(child, 'exit');
    if (stopped !== undefined) return await stopped;
    if (code === 0) return undefined;
    return code === null ? `killed by ${killedBy}` : `exit code ${code}`;
  } catch (error) {
    return `could not start ${program} (${(error as NodeJS.ErrnoException).code})`;
  } finally {
    clearTimeout(timer);
    signal.removeEventListener('abort', interrupt);
  }
}

async function stopTree(root: number): Promise<void> {
  let tree = withDescendants([root]);
  kill(tree, 'SIGTERM');
  const deadline = performance.now() + graceMs;
  while (tree.length > 0 && performance.now() < deadline) {
    await sleep(100);
    tree = withDescendants(tree);
  }
  kill(tree, 'SIGKILL');
}

/** Returns those of the processes and their descendants that are still running. */
function withDescendants(pids: readonly number[]): number[] {
  const running = execFileSync('ps', ['-A', '-o', 'pid=,ppid=,stat='], { encoding: 'utf8' })
    .trim()
    .split('\n')
    .map((line) => line.trim().split(/\s+/))
    .filter(([, , state]) => !state?.startsWith('Z'))
    .map(([pid, parent]) => ({ pid: Number(pid), parent: Number(parent) }));
  const tree = new Set(pids.filter((wanted) => running.some(({ pid }) => pid === wanted)));
  for (const each of tree) for (const { pid, parent } of running) if (parent === each) tree.add(pid);
  return [...tree];
}

function kill(pids: readonly number[], signal: NodeJS.Signals): void {
  for (const pid of pids) {
    try {
      process.kill(pid, signal);
    } catch {
      // The process has exited meanwhile.
    }
  }
}
