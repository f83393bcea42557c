/**
 * A child process with its descendants. Launchers such as npm and sh often exit before the server that they started, so
 * stopping a program means stopping all of them.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { errorCode } from '../thrown.js';
import { descriptorStats } from './descriptor-stats.js';
import { platform } from './platform.js';

interface Process {
  readonly pid: number;
  readonly parent: number;
  readonly session: number;
  /** The device number of its controlling terminal, if another job is in the foreground there. */
  readonly backgroundOf: number | undefined;
  /** The process ID and start time, because IDs are reused. */
  readonly identity: string;
}

const pollMs = 50;

export class ProcessTree {
  private known: readonly Process[] = [];

  /** @param pid the child's. If it was started with `detached`, its orphans are found too. */
  constructor(private readonly pid: number | undefined) {}

  /** Records the current descendants. Call it before the child exits, because an orphan no longer names its parent. */
  track(): void {
    if (!platform.hasProcFs || this.pid === undefined) return;
    const all = runningProcesses();
    const identities = new Set(this.known.map(({ identity }) => identity));
    const isRoot = ({ pid, parent, session, identity }: Process): boolean =>
      (pid === this.pid && parent === process.pid) || session === this.pid || identities.has(identity);
    const found = new Set(all.filter(isRoot));
    for (const { pid } of found) for (const each of all) if (each.parent === pid) found.add(each);
    this.known = [...found];
  }

  /** Signals every process, and returns false if none is left. The signal 0 only checks that. */
  signal(signal: NodeJS.Signals | 0): boolean {
    if (this.pid === undefined || !platform.hasSignals) return false;
    if (!platform.hasProcFs) return kill(-this.pid, signal);
    this.track();
    // The group also covers a process that was forked just now.
    if (signal === 'SIGKILL' && this.known.length > 0) kill(-this.pid, signal);
    return this.known.filter(({ pid }) => kill(pid, signal)).length > 0;
  }

  /** Signals every process, and waits until all have exited. Kills those that remain after `graceMs`. */
  async stop(signal: NodeJS.Signals, graceMs: number): Promise<void> {
    const killAt = performance.now() + graceMs;
    for (
      let isAlive = this.signal(signal);
      isAlive;
      isAlive = this.signal(performance.now() < killAt ? 0 : 'SIGKILL')
    ) {
      // A process in uninterruptible sleep survives SIGKILL.
      if (performance.now() > killAt + 5_000) return;
      await sleep(pollMs);
    }
  }
}

/** Returns false if the process is gone, or belongs to another user. */
function kill(pid: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(pid, signal);
  } catch {
    return false;
  }
}

/** Without /proc, a process that has exited counts as running until its parent has waited for it. */
export function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
  } catch (error) {
    return errorCode(error) !== 'ESRCH';
  }
  const stat = platform.hasProcFs ? readStat(String(pid)) : undefined;
  return stat === undefined || parseStat(String(pid), stat) !== undefined;
}

/** Requires `hasProcFs`. */
export function parentOf(pid: number): number | undefined {
  return runningProcess(String(pid))?.parent;
}

/** Returns true if this process is a background job of the terminal that is its standard input. Linux only. */
export function isInBackground(): boolean {
  return platform.hasProcFs && runningProcess(String(process.pid))?.backgroundOf === Number(descriptorStats(0).rdev);
}

function runningProcesses(): Process[] {
  return readdirSync('/proc').flatMap((name) => (/^\d+$/.test(name) && runningProcess(name)) || []);
}

function runningProcess(pid: string): Process | undefined {
  const stat = readStat(pid);
  return stat === undefined ? undefined : parseStat(pid, stat);
}

/** Returns undefined for a zombie, which stays forever in a container without an init process. See proc_pid_stat(5). */
function parseStat(pid: string, stat: string): Process | undefined {
  // The fields follow the program's name, which may contain spaces and parentheses.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const [state, parent, group, session, terminal, foregroundGroup] = fields;
  // A zombie with threads left still has its files and ports open.
  if (state === 'Z' && fields[17] === '1') return undefined;
  const backgroundOf = Number(foregroundGroup) > 0 && foregroundGroup !== group ? Number(terminal) : undefined;
  return {
    pid: Number(pid),
    parent: Number(parent),
    session: Number(session),
    backgroundOf,
    identity: `${pid} ${fields[19]}`,
  };
}

function readStat(pid: string): string | undefined {
  try {
    return readFileSync(`/proc/${pid}/stat`, 'latin1');
  } catch {
    return undefined;
  }
}
