/**
 * Ties processes and directories to the lifetime of this process. Exit handlers do not run after SIGKILL, and a paused
 * member cannot notice that its parent is gone, so a separate process (reaper.ts) cleans up.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { Writable } from 'node:stream';
import { clearTimeout, setTimeout } from 'node:timers';
import { packageFile } from '../base/package.js';

export interface Leftovers {
  readonly pids: readonly number[];
  readonly directories: readonly string[];
}

/** How long an idle reaper is kept, so that consecutive clusters share one. */
const idleMs = 5_000;

const pids = new Set<number>();
const directories = new Set<string>();
let reaper: Writable | undefined;
let idleTimer: NodeJS.Timeout | undefined;

/** Kills the child if it is still running when this process exits. */
export function killOnExit(child: ChildProcess): void {
  const { pid } = child;
  if (pid === undefined) return;
  pids.add(pid);
  updateReaper();
  child.once('exit', () => {
    pids.delete(pid);
    updateReaper();
  });
}

/** Creates a directory that is removed when this process exits, at the latest. */
export function temporaryDirectory(prefix = 'quorate-', parent = tmpdir()): string {
  const directory = mkdtempSync(path.resolve(parent, prefix));
  directories.add(directory);
  updateReaper();
  return directory;
}

export async function removeDirectory(directory: string): Promise<void> {
  await rm(directory, { recursive: true, force: true, maxRetries: 3 });
  if (directories.delete(directory)) updateReaper();
}

function updateReaper(): void {
  reaper ??= startReaper();
  const leftovers: Leftovers = { pids: [...pids], directories: [...directories] };
  reaper.write(`${JSON.stringify(leftovers)}\n`);
  clearTimeout(idleTimer);
  if (pids.size + directories.size > 0) return;
  idleTimer = setTimeout(() => {
    reaper?.end();
    reaper = undefined;
  }, idleMs).unref();
}

function startReaper(): Writable {
  const child = spawn(process.execPath, [packageFile('dist/testing/reaper.js')], {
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
