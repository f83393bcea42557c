/** Measures the CPU time of a process tree. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';

/** USER_HZ, the unit of the times in /proc. */
const ticksPerSecond = 100;

/** `seconds` includes the children that the process has waited for. */
function readProcess(pid: number): { pid: number; parent: number; seconds: number }[] {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    // The fields after the name, which may contain spaces, start with the third in proc_pid_stat(5).
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    const ticks = fields.slice(11, 15).reduce((sum, field) => sum + Number(field), 0);
    return [{ pid, parent: Number(fields[1]), seconds: ticks / ticksPerSecond }];
  } catch {
    // The process has exited.
    return [];
  }
}

/**
 * Returns the CPU time of this process and its descendants, running or not, except those that have outlived their parent.
 * Without /proc, it counts only this process.
 */
export function treeCpuSeconds(): number {
  if (!existsSync('/proc/self/stat')) {
    const { user, system } = process.cpuUsage();
    return (user + system) / 1e6;
  }
  const processes = readdirSync('/proc').map(Number).filter(Number.isInteger).flatMap(readProcess);
  const sumOf = (roots: typeof processes): number =>
    roots.reduce((sum, { pid, seconds }) => sum + seconds + sumOf(processes.filter(({ parent }) => parent === pid)), 0);
  return sumOf(processes.filter(({ pid }) => pid === process.pid));
}
