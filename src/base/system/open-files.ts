/** The limit on this process's open file descriptors, which include sockets. */
import { readFileSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { LastKnown } from '../async/last-known.js';

/** Advice appended to errors about the open file limit. */
export const raiseFileLimitHint =
  'raise the open file limit ' +
  '(ulimit -n 65536, LimitNOFILE=65536 in a systemd unit, or docker run --ulimit nofile=65536)';

let cachedLimit: number | undefined;

/**
 * Returns the open file limit, or Infinity if there is none. Node raises the soft limit to the hard limit at startup.
 */
export function openFilesLimit(): number {
  cachedLimit ??= fromLinux() ?? fromReport();
  return cachedLimit;
}

/** A stalled disk can block the whole thread pool, which must not block the metrics that report it. */
const openFiles = new LastKnown(async () => (await readdir('/dev/fd').catch(() => undefined))?.length, undefined);

/** Returns the number of open file descriptors, or undefined if the OS does not expose it. */
export function countOpenFiles(): Promise<number | undefined> {
  return openFiles.get();
}

function fromLinux(): number | undefined {
  try {
    return parseLimits(readFileSync('/proc/self/limits', 'latin1'));
  } catch {
    return undefined;
  }
}

/** Extracts the soft open file limit from the contents of /proc/self/limits. Returns undefined if it is not listed. */
export function parseLimits(text: string): number | undefined {
  const soft = /^Max open files\s+(\S+)/m.exec(text)?.[1];
  return soft === undefined ? undefined : numberOf(soft);
}

/** Reads the limit from Node's diagnostic report, which takes tens of milliseconds to generate. */
function fromReport(): number {
  const { report } = process;
  // Without `excludeNetwork`, the diagnostic report does a reverse DNS lookup for every open socket.
  Object.assign(report, { excludeNetwork: true });
  const found: { userLimits?: { open_files?: { soft?: number | string } } } = Object(report.getReport());
  return numberOf(found.userLimits?.open_files?.soft ?? 'unlimited');
}

function numberOf(limit: number | string): number {
  const number = Number(limit);
  return Number.isFinite(number) ? number : Number.POSITIVE_INFINITY;
}
