/** How the files that this process may open are shared out. */
import { limits } from '../../base/limits.js';
import type { Log } from '../../base/log.js';
import { moreFiles, openFilesLimit } from '../../base/open-files.js';
import { Connections } from './connections.js';

export interface FileShares {
  readonly connections: number;
  /** Health checks at once: each has a connection to an instance. */
  readonly probes: number;
}

/** @param files that the process may open */
export function sharesOf(files: number): FileShares {
  const probes = Math.min(limits.healthProbesAtOnce, Math.ceil(files / 8));
  return { probes, connections: Math.max(files - probes - limits.ownFiles, Math.ceil(files / 4)) };
}

interface Resources {
  /** V8's limit. */
  readonly heapBytes: number;
  /** `limits.connectionsPerAddress` */
  readonly perAddress?: number | undefined;
  readonly files?: number;
}

/** An idle connection takes about 6 KiB, so all of them together take a quarter of the heap at most. */
const heapPerConnection = 24 * 1024;

/** Shares out what there is, and warns when that is little for a server. */
export function shareFiles(
  log: Log,
  { perAddress, heapBytes, files = openFilesLimit() }: Resources,
): { connections: Connections; probes: number } {
  const { connections, probes } = sharesOf(files);
  const room = Math.min(connections, Math.floor(heapBytes / heapPerConnection));
  if (files < limits.fewFiles)
    log.warn(
      { files, connections: room },
      `this process may open only ${files} files, which leaves room for ${room} connections of clients: ${moreFiles}`,
    );
  return { connections: new Connections({ room, perAddress, log }), probes };
}
