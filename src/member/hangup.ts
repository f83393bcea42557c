/** What a SIGHUP means: terminals send it when they go, and people for other reasons. */
import { closeSync, openSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { isatty } from 'node:tty';

/**
 * Our terminal has gone: `left` when we were to end with it, `kept` when we were started to outlive it (nohup). `sent`: it is still there, or there never was
 * one, so somebody means something else.
 */
export type Hangup = 'left' | 'kept' | 'sent';

/** A shell that ends may send the signal before its terminal is gone. */
const patienceMs = 500;

/**
 * Node forgets that nohup has the signal ignored. What is left of nohup is that neither output nor, on Linux, input is a terminal: elsewhere it may leave the
 * input alone.
 */
const tied = (process.platform === 'linux' ? [0, 1, 2] : [1, 2]).some((fd) => isatty(fd));
const hadTerminal = hasTerminal();

/** Call it when a SIGHUP has come. */
export async function hangup(): Promise<Hangup> {
  // A console window that is closed ends us soon, whatever we do.
  if (process.platform === 'win32') return 'left';
  if (!hadTerminal) return 'sent';
  if (hasTerminal()) await pause(patienceMs);
  if (hasTerminal()) return 'sent';
  return tied ? 'left' : 'kept';
}

function hasTerminal(): boolean {
  try {
    closeSync(openSync('/dev/tty', 'r'));
    return true;
  } catch {
    return false;
  }
}
