import { readdir, readFile } from 'node:fs/promises';

export interface Usage {
  readonly cpuSeconds: number;
  readonly residentMiB: number;
}

/**
 * Reads CPU time from the scheduler's per-thread nanosecond counters. The times in /proc/PID/stat are sampled at the
 * 100 Hz tick, which is biased for a process that wakes on timers.
 */
export async function usage(pid: number): Promise<Usage> {
  let nanoseconds = 0;
  for (const thread of await readdir(`/proc/${pid}/task`)) {
    const [onCpu] = (await readFile(`/proc/${pid}/task/${thread}/schedstat`, 'utf8')).split(' ');
    nanoseconds += Number(onCpu);
  }
  const status = await readFile(`/proc/${pid}/status`, 'utf8');
  return { cpuSeconds: nanoseconds / 1e9, residentMiB: Number(/VmRSS:\s+(\d+)/.exec(status)?.[1]) / 1_024 };
}

/**
 * Returns a process's total CPU time, including exited threads, with a resolution of 10 ms. The kernel scales user and
 * system time so that their sum is exact.
 */
export function secondsSinceStart(pid: number): Promise<number> {
  return userAndSystemSeconds(pid, 14);
}

/** Returns the total CPU time of this process's children that have ended, with a resolution of 10 ms. */
export function childSeconds(): Promise<number> {
  return userAndSystemSeconds(process.pid, 16);
}

/** @param field the number of the user time in proc_pid_stat(5). The system time follows it. */
async function userAndSystemSeconds(pid: number, field: number): Promise<number> {
  const stat = await readFile(`/proc/${pid}/stat`, 'utf8');
  // Field 2, the program name in parentheses, may contain spaces.
  const [user, system] = stat
    .slice(stat.lastIndexOf(')') + 2)
    .split(' ')
    .slice(field - 3);
  return (Number(user) + Number(system)) / 100;
}

/** Returns how often the running threads of a process have gone to sleep, and so have had to be woken. */
export async function wakeUps(pid: number): Promise<number> {
  let count = 0;
  for (const thread of await readdir(`/proc/${pid}/task`)) {
    const status = await readFile(`/proc/${pid}/task/${thread}/status`, 'utf8');
    count += Number(/^voluntary_ctxt_switches:\s+(\d+)/m.exec(status)?.[1]);
  }
  return count;
}

/** Returns how many read and write system calls a process has made, on sockets and files. */
export async function ioCalls(pid: number): Promise<number> {
  const io = await readFile(`/proc/${pid}/io`, 'utf8');
  return Number(/syscr: (\d+)/.exec(io)?.[1]) + Number(/syscw: (\d+)/.exec(io)?.[1]);
}
