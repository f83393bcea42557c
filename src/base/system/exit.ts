/**
 * process.exit() waits for libuv's threads, so it never returns while one of them is blocked on a disk. No JavaScript
 * runs by then, and only another process can end the wait.
 */
import { spawn } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';

/** Kills its parent after three seconds, unless the pipe closes first because the parent has exited. */
const watchdog = `
  process.stdin.on('close', () => process.exit()).resume();
  setTimeout(() => {
    if (process.ppid === ${process.pid}) process.kill(process.ppid, 'SIGKILL');
    process.exit();
  }, 3000);
`;
const drain = { polls: 25, pollMs: 20 };

/**
 * Has this process killed unless it exits soon. Use it only if a thread seems blocked, because the watchdog inherits
 * LevelDB's open files, and so keeps the volume busy for a moment after the exit.
 */
export function killUnlessExiting(): void {
  spawn(process.execPath, ['--eval', watchdog], {
    env: { ...process.env, NODE_OPTIONS: '' },
    stdio: ['pipe', 'ignore', 'ignore'],
    windowsHide: true,
  }).on('error', () => {});
}

/** Waits briefly for the file system requests in flight. Returns false if some are still pending. */
export async function drainFileRequests(): Promise<boolean> {
  for (let poll = 0; poll < drain.polls; poll++) {
    if (!process.getActiveResourcesInfo().some((type) => /^(FSReq|CloseReq)/.test(type))) return true;
    await sleep(drain.pollMs);
  }
  return false;
}
