/**
 * Settings for glibc's malloc in a small member. By default it keeps freed buffers in an arena for each thread, which
 * after a burst of large writes hold over 100 MiB. With these, large buffers go back to the kernel, at the cost of page
 * faults. They can only be set in the environment, before the process starts.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { availableMemory, fullSizeMemoryBytes } from './memory.js';
import { platform } from './platform.js';

const variables = {
  MALLOC_MMAP_THRESHOLD_: String(128 * 1024),
  MALLOC_TRIM_THRESHOLD_: String(2 * 1024 * 1024),
  MALLOC_ARENA_MAX: '2',
};

/** Returns the variables that a member on this host should have, and does not have yet. */
export function missingAllocatorVariables(
  env: NodeJS.ProcessEnv = process.env,
  hostBytes = availableMemory(),
): Record<string, string> {
  if (!platform.hasMallocVariables || hostBytes >= fullSizeMemoryBytes) return {};
  return Object.fromEntries(Object.entries(variables).filter(([name]) => env[name] === undefined));
}

/**
 * Replaces this process with one that has the missing variables, under the same process ID. Returns instead if none are
 * missing, if Node.js is older than 22.15, or if the member needs a file descriptor that would be closed. Call it before
 * installing signal handlers, because a signal that they have caught but not yet handled would be lost.
 */
export function restartWithAllocatorVariables(): void {
  const { execve } = process as { execve?(file: string, args: string[], env: NodeJS.ProcessEnv): never };
  if (!execve) return;
  const missing = missingAllocatorVariables();
  if (Object.keys(missing).length === 0) return;
  const words = [...process.argv, ...Object.values(process.env)].join(' ');
  if (process.channel || /\/(dev|proc\/self)\/fd\//.test(words) || holdsFileLock()) return;
  execve(process.execPath, [process.argv0, ...process.execArgv, ...process.argv.slice(1)], {
    ...process.env,
    ...missing,
  });
}

/** Whether this process has inherited a lock, as from flock(1). See proc_pid_fdinfo(5). */
function holdsFileLock(): boolean {
  if (!platform.hasProcFs) return false;
  return readdirSync('/proc/self/fd').some((fd) => {
    try {
      return /^lock:/m.test(readFileSync(`/proc/self/fdinfo/${fd}`, 'latin1'));
    } catch {
      // The list includes the descriptor that it was read through, which is closed by now.
      return false;
    }
  });
}

/** Returns a warning if this process lacks the variables. */
export function allocatorWarning(missing = missingAllocatorVariables()): string | undefined {
  const settings = Object.entries(missing).map(([name, value]) => `${name}=${value}`);
  if (settings.length === 0) return undefined;
  return `malloc may keep over 100 MiB of freed memory, which this small member cannot spare: start it with ${settings.join(' ')} in its environment`;
}
