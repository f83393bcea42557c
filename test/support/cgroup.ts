/**
 * A cgroup (v1 or v2) that limits one member, as a container runtime would.
 */
import { randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { cgroupsOf } from '../../src/base/system/cgroups.js';

export interface CgroupLimits {
  /** Swap is disabled, as on Kubernetes. */
  readonly memoryBytes?: number;
  readonly cores?: number;
  /** Runs the member in a child without limits, as in a systemd slice. */
  readonly isParent?: boolean;
}

type Controller = 'memory' | 'cpu';

interface Directory {
  readonly path: string;
  readonly version: 1 | 2;
}

/** The CFS period of Docker and Kubernetes. */
const periodUs = 100_000;

const read = (...file: string[]): string => readFileSync(path.join(...file), 'utf8');

/**
 * Returns the cgroup in which to create a child. In v1, that is this process's own, whose limits then still apply. In v2,
 * only the root can both hold processes and limit its children, so it is the nearest ancestor that enables both controllers.
 * @param proc stands in for /proc/self
 * @throws if there is none
 */
export function parentCgroup(controller: Controller, proc = '/proc/self'): Directory {
  const cgroups = cgroupsOf(controller, read(proc, 'cgroup'), read(proc, 'mountinfo'));
  const [own] = cgroups;
  if (!own) throw new Error(`the ${controller} controller of cgroups is not mounted`);
  for (const { directory, version } of cgroups)
    if (version === 1 || enablesBoth(directory)) return { path: directory, version };
  throw new Error(
    `no cgroup above ${own.directory} enables the memory and cpu controllers; start a container with --cgroupns=host`,
  );
}

function enablesBoth(directory: string): boolean {
  const enabled = read(directory, 'cgroup.subtree_control').split(/\s/);
  return enabled.includes('memory') && enabled.includes('cpu');
}

export class Cgroup {
  private readonly directories = new Map<Controller, Directory>();
  private readonly children: string[] = [];

  /** @param proc stands in for /proc/self */
  constructor({ memoryBytes, cores, isParent }: CgroupLimits, proc?: string) {
    const name = `quorate-test-${randomUUID()}`;
    const create = (controller: Controller): void => {
      const parent = parentCgroup(controller, proc);
      const directory = { ...parent, path: path.join(parent.path, name) };
      mkdirSync(directory.path, { recursive: true });
      this.directories.set(controller, directory);
    };
    try {
      if (memoryBytes !== undefined) {
        create('memory');
        this.limitMemory(memoryBytes);
      }
      if (cores !== undefined) {
        create('cpu');
        this.limitCpu(cores);
      }
      for (const each of isParent ? this.paths : []) {
        mkdirSync(path.join(each, 'member'));
        this.children.push(path.join(each, 'member'));
      }
    } catch (error) {
      this.remove();
      throw error;
    }
  }

  /** A command prefix that runs the rest of the command line in this cgroup, with the same process ID. */
  get launcher(): string[] {
    return (this.children.length > 0 ? this.children : this.paths).flatMap((each) => [
      'sh',
      '-c',
      'echo $$ > "$0/cgroup.procs" && exec "$@"',
      each,
    ]);
  }

  /** Changes the quota of a cgroup that was created with `cores`. Infinity lifts it. */
  limitCpu(cores: number): void {
    const { path: directory, version } = this.directory('cpu');
    const quotaUs = Number.isFinite(cores) ? Math.round(cores * periodUs) : undefined;
    if (version === 2) writeFileSync(path.join(directory, 'cpu.max'), `${quotaUs ?? 'max'} ${periodUs}`);
    else {
      writeFileSync(path.join(directory, 'cpu.cfs_period_us'), String(periodUs));
      writeFileSync(path.join(directory, 'cpu.cfs_quota_us'), String(quotaUs ?? -1));
    }
  }

  /** Sets or raises the limit of a cgroup that was created with `memoryBytes`. */
  limitMemory(bytes: number): void {
    const { path: directory, version } = this.directory('memory');
    // The file is missing if the kernel does not account for swap. In v1, it limits the sum of memory and swap, and must
    // never be below the limit of memory.
    const swap = path.join(directory, version === 1 ? 'memory.memsw.limit_in_bytes' : 'memory.swap.max');
    if (version === 1 && existsSync(swap)) writeFileSync(swap, '-1');
    writeFileSync(path.join(directory, version === 1 ? 'memory.limit_in_bytes' : 'memory.max'), String(bytes));
    if (existsSync(swap)) writeFileSync(swap, String(version === 1 ? bytes : 0));
  }

  /** The number of processes that the kernel has killed for lack of memory. */
  get oomKills(): number {
    return this.counter('memory', ['memory.oom_control', 'memory.events'], 'oom_kill');
  }

  /** The memory that the kernel cannot reclaim, without its own. */
  get anonymousBytes(): number {
    return this.counter(
      'memory',
      ['memory.stat', 'memory.stat'],
      this.directory('memory').version === 1 ? 'total_rss' : 'anon',
    );
  }

  get throttledPeriods(): number {
    return this.counter('cpu', ['cpu.stat', 'cpu.stat'], 'nr_throttled');
  }

  /** Its processes must have exited. */
  remove(): void {
    for (const each of [...this.children.splice(0), ...this.paths]) rmdirSync(each);
    this.directories.clear();
  }

  private get paths(): string[] {
    return [...new Set([...this.directories.values()].map((each) => each.path))];
  }

  private counter(controller: Controller, files: readonly [v1: string, v2: string], name: string): number {
    const { path: directory, version } = this.directory(controller);
    const file = version === 1 ? files[0] : files[1];
    const value = new RegExp(`^${name} (\\d+)$`, 'm').exec(read(directory, file))?.[1];
    if (value === undefined) throw new Error(`${path.join(directory, file)} has no ${name}`);
    return Number(value);
  }

  private directory(controller: Controller): Directory {
    const found = this.directories.get(controller);
    if (!found) throw new Error(`this cgroup was created without a ${controller} limit`);
    return found;
  }
}
