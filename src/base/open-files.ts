/** How many files, connections among them, this process may have open at once. */
import { readFileSync } from 'node:fs';
import { readdir } from 'node:fs/promises';

/** What to do when it may not open enough. */
export const moreFiles =
  'let it open more files (ulimit -n 65536, LimitNOFILE=65536 in a unit of systemd, docker run --ulimit nofile=65536)';

let known: number | undefined;

/** Infinity where there is no such limit. Node raises it to the highest that it may have when it starts. */
export function openFilesLimit(): number {
  known ??= fromLinux() ?? fromReport();
  return known;
}

/** How many it has open; undefined where the system does not tell. */
export function countOpenFiles(): Promise<number | undefined> {
  return readdir('/dev/fd').then(
    (names) => names.length,
    () => undefined,
  );
}

function fromLinux(): number | undefined {
  try {
    return parseLimits(readFileSync('/proc/self/limits', 'latin1'));
  } catch {
    return undefined;
  }
}

/** @param text of /proc/self/limits; undefined: it does not say */
export function parseLimits(text: string): number | undefined {
  const soft = /^Max open files\s+(\S+)/m.exec(text)?.[1];
  return soft === undefined ? undefined : numberOf(soft);
}

/** Takes some tens of milliseconds. */
function fromReport(): number {
  const { report } = process;
  // Else it would ask name servers for whom it is connected to.
  Object.assign(report, { excludeNetwork: true });
  const found: { userLimits?: { open_files?: { soft?: number | string } } } = Object(report.getReport());
  return numberOf(found.userLimits?.open_files?.soft ?? 'unlimited');
}

function numberOf(limit: number | string): number {
  const number = Number(limit);
  return Number.isFinite(number) ? number : Number.POSITIVE_INFINITY;
}
