/** Reads this process's CPU usage from the operating system. Only Linux reports waits and quotas. */
import { type Cgroup, ownCgroups, type ReadFile, readIfPresent } from './cgroups.js';
import { platform } from './platform.js';

/** A cgroup's CPU quota, and its counters of scheduling periods. */
export interface CpuQuota {
  readonly cores: number;
  readonly periods: number;
  /** The periods in which the quota ran out. */
  readonly throttledPeriods: number;
}

export interface Cpu {
  /** The CPU time that all threads have used. */
  usedMs(): number;
  /** The time that the main thread has been runnable without a CPU, because of a quota or of other processes. */
  waitedMs(): number | undefined;
  /** The smallest quota of this process's cgroup and its ancestors. */
  quota(): CpuQuota | undefined;
  /** How late a timer can fire on an idle host. */
  readonly timerSlackMs: number;
}

export class SystemCpu implements Cpu {
  readonly timerSlackMs = platform.timerSlackMs;
  private readonly cgroups: readonly Cgroup[];

  /** The files are in memory, so reading them never waits for a disk. */
  constructor(private readonly read: ReadFile = readIfPresent) {
    this.cgroups = ownCgroups('cpu', read);
  }

  usedMs(): number {
    const { user, system } = process.cpuUsage();
    return (user + system) / 1_000;
  }

  waitedMs(): number | undefined {
    // A kernel that does not collect these statistics reports that the thread has never run.
    const waitedNs = /^\d+ (\d+) [1-9]/.exec(this.read('/proc/self/schedstat') ?? '')?.[1];
    return waitedNs === undefined ? undefined : Number(waitedNs) / 1e6;
  }

  quota(): CpuQuota | undefined {
    const limited = this.cgroups
      .map((each) => ({ ...each, cores: this.coresOf(each) }))
      .filter(({ cores }) => cores > 0);
    const [smallest] = limited.sort((a, b) => a.cores - b.cores);
    if (!smallest) return undefined;
    const stat = this.read(`${smallest.directory}/cpu.stat`) ?? '';
    const counter = (name: string) => Number(new RegExp(`^${name} (\\d+)`, 'm').exec(stat)?.[1] ?? 0);
    return { cores: smallest.cores, periods: counter('nr_periods'), throttledPeriods: counter('nr_throttled') };
  }

  /** Without a quota, the result is negative or NaN. */
  private coresOf({ directory, version }: Cgroup): number {
    if (version === 2) {
      const [quotaUs, periodUs] = this.read(`${directory}/cpu.max`)?.split(' ') ?? [];
      return Number(quotaUs) / Number(periodUs);
    }
    const quotaUs = Number(this.read(`${directory}/cpu.cfs_quota_us`));
    return quotaUs > 0 ? quotaUs / Number(this.read(`${directory}/cpu.cfs_period_us`)) : quotaUs;
  }
}
