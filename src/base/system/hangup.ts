/** Deals with a closing terminal, and tells its SIGHUP from one that was sent explicitly. */

import { closeSync, openSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { isatty } from 'node:tty';
import { platform } from './platform.js';
import { isInBackground } from './process-tree.js';

/**
 * - `left`: the terminal closed, and the process should exit with it.
 * - `kept`: the terminal closed, but the process was started to outlive it (nohup).
 * - `sent`: the terminal is still open or never existed, so the signal was sent explicitly.
 */
export type Hangup = 'left' | 'kept' | 'sent';

/** An exiting shell may send SIGHUP shortly before its terminal closes. */
const terminalCloseDelayMs = 500;

const terminalDescriptors = [0, 1, 2].filter((fd) => isatty(fd));

/**
 * Node.js resets the ignored SIGHUP that nohup sets up. The only remaining sign of nohup is that stdout and stderr are
 * not terminals. On Linux, nohup also redirects stdin.
 */
const attachedToTerminal = terminalDescriptors.some((fd) => fd > 0 || platform.nohupRedirectsStdin);
const hadTerminal = hasTerminal();

/** Classifies the SIGHUP that was just received. */
export async function classifyHangup(): Promise<Hangup> {
  // Windows terminates the process soon after its console window closes, regardless of any handler.
  if (!platform.hasSignals) return 'left';
  if (!hadTerminal) return 'sent';
  if (hasTerminal()) await sleep(terminalCloseDelayMs);
  if (hasTerminal()) return 'sent';
  return attachedToTerminal ? 'left' : 'kept';
}

/**
 * Call this on exit. Node.js then restores the settings of its terminal, and version 20 aborts with an assertion in
 * ResetStdio if the terminal has closed. It skips a descriptor that refers to another file by then.
 */
export function releaseClosedTerminal(): void {
  if (!platform.hasSignals) return;
  for (const fd of terminalDescriptors.filter((each) => !isatty(each))) {
    try {
      closeSync(fd);
      // This takes the lowest free descriptor, so that later exit handlers can still write to it.
      openSync('/dev/null', 'r+');
    } catch {
      // A closed descriptor is skipped too.
    }
  }
}

/**
 * Returns the standard input for a program that gets its own session. A background job that writes to files does not pass
 * on the terminal: the program could read what is typed for the shell, and on Node.js 20 would abort as described above.
 */
export function programInput(): 'inherit' | 'ignore' {
  return terminalDescriptors.join() === '0' && isInBackground() ? 'ignore' : 'inherit';
}

function hasTerminal(): boolean {
  try {
    closeSync(openSync('/dev/tty', 'r'));
    return true;
  } catch {
    return false;
  }
}
