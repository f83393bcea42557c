/** Finds the directories of a process's cgroups, in v1 or v2. */
import { readFileSync } from 'node:fs';
import path from 'node:path';

export interface Cgroup {
  readonly directory: string;
  readonly version: 1 | 2;
}

/** Returns undefined for a file that cannot be read. */
export type ReadFile = (file: string) => string | undefined;

export function readIfPresent(file: string): string | undefined {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return undefined;
  }
}

/** Like cgroupsOf, for this process. */
export function ownCgroups(controller: string, read: ReadFile): Cgroup[] {
  return cgroupsOf(controller, read('/proc/self/cgroup') ?? '', read('/proc/self/mountinfo') ?? '');
}

/**
 * Returns a process's cgroup of a controller, followed by the ancestors that are mounted.
 * @param membership the content of /proc/PID/cgroup
 * @param mountInfo the content of /proc/PID/mountinfo
 */
export function cgroupsOf(controller: string, membership: string, mountInfo: string): Cgroup[] {
  const hasController = (list = '') => list.split(',').includes(controller);
  const groups = [...membership.matchAll(/^\d+:([^:\n]*):(.*)$/gm)];
  // A host with both versions has each controller in only one of them.
  const v1 = groups.find(([, controllers]) => hasController(controllers));
  const own = (v1 ?? groups.find(([, controllers]) => controllers === ''))?.[2];
  if (own === undefined) return [];
  const mounts = mountInfo.matchAll(/^(?:\S+ ){3}(\S+) (\S+) .*- (cgroup2?) \S+ (\S+)$/gm);
  for (const [, root = '', mountPoint = '', type, options] of mounts) {
    if (v1 ? !hasController(options) : type !== 'cgroup2') continue;
    // A container mounts only its own part of the hierarchy.
    const names = path.posix.relative(unescaped(root), own).split('/').filter(Boolean);
    if (names.includes('..')) continue;
    return Array.from({ length: names.length + 1 }, (_, up) => ({
      directory: path.posix.join(unescaped(mountPoint), ...names.slice(0, names.length - up)),
      version: v1 ? 1 : 2,
    }));
  }
  return [];
}

/** mountinfo writes spaces and backslashes in octal. */
function unescaped(field: string): string {
  return field.replace(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8)));
}
