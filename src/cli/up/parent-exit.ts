/** Detects that the program that started this one is gone. */

import { descriptorStats } from '../../base/system/descriptor-stats.js';
import { isRunning } from '../../base/system/process-tree.js';

const pollMs = 200;

/** Calls the listener when the parent process has exited. */
export function onParentExit(listener: () => void): void {
  const parent = process.ppid;
  const timer = setInterval(() => {
    // An orphan gets a new parent, except on Windows.
    if (process.ppid === parent && isRunning(parent)) return;
    clearInterval(timer);
    listener();
  }, pollMs).unref();
}

/**
 * Calls the listener when standard input ends, if it is a pipe. Unlike the parent's ID, a pipe also reaches through a
 * wrapper such as npx or a shell.
 */
export function onInputClosed(listener: () => void): void {
  const input = descriptorStats(0);
  if (input.isFIFO() || input.isSocket()) process.stdin.once('end', listener).once('error', listener).resume().unref();
}
