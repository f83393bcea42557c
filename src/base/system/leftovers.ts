/**
 * Ties processes and directories to the lifetime of this process. Exit handlers do not run after SIGKILL, and a paused
 * child cannot notice that its parent is gone, so a separate process (reaper.ts) cleans up.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import type { Writable } from 'node:stream';
import { clearTimeout, setTimeout } from 'node:timers';
import { packageFile } from '../package.js';

/** The path of a directory to remove, or the ID of a process to kill. A negative ID stands for a process group. */
export type Leftover = string | number;

/** How long an idle reaper is kept, so that consecutive clusters share one. */
const idleMs = 5_000;

const leftovers = new Set<Leftover>();
let reaper: Writable | undefined;
let idleTimer: NodeJS.Timeout | undefined;

/** Kills the child if it is still running when this process exits. */
export function killOnExit(child: ChildProcess): void {
  const { pid } = child;
  if (pid === undefined) return;
  noteLeftover(pid);
  child.once('exit', () => forgetLeftover(pid));
}

export function noteLeftover(leftover: Leftover): void {
  leftovers.add(leftover);
  updateReaper();
}

export function forgetLeftover(leftover: Leftover): void {
  if (leftovers.delete(leftover)) updateReaper();
}

function updateReaper(): void {
  reaper ??= startReaper();
  reaper.write(`${JSON.stringify([...leftovers] satisfies Leftover[])}\n`);
  clearTimeout(idleTimer);
  if (leftovers.size > 0) return;
  idleTimer = setTimeout(() => {
    reaper?.end();
    reaper = undefined;
  }, idleMs).unref();
}

function startReaper(): Writable {
  const child = spawn(process.execPath, [packageFile('dist/base/system/reaper.js')], {
    stdio: ['pipe', 'ignore', 'ignore'],
    // Its own process group lets it survive a signal to this one's.
    detached: true,
    windowsHide: true,
    env: { ...process.env, NODE_OPTIONS: '' },
  });
  // If the reaper dies, the next update starts another.
  const forget = () => {
    if (reaper === child.stdin) reaper = undefined;
  };
  child.once('error', forget).once('exit', forget).unref();
  return child.stdin.on('error', forget);
}
