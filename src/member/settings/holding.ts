/** A member's memory budget for data, from the settings or else from the V8 heap limit. */
import { ExitCode, FatalError } from '../../base/errors.js';
import { heapMiBFor, mostDataOf, quotaOf } from '../../base/memory.js';

export interface Holding {
  /** Above this size, writes that add data are rejected. */
  readonly quotaBytes: number;
  /** Above this size, the member refuses to start. */
  readonly mostBytes: number;
}

/**
 * @param configured the quota from the settings
 * @param heapBytes the V8 heap limit
 * @throws FatalError SETTINGS if the quota does not fit in the heap
 */
export function holdingOf(wanted: number | undefined, heapBytes: number): Holding {
  const mostBytes = mostDataOf(heapBytes);
  if (wanted === undefined) return { quotaBytes: quotaOf(heapBytes), mostBytes };
  if (wanted <= mostBytes) return { quotaBytes: wanted, mostBytes };
  throw new FatalError(
    `the quota is ${mib(wanted)}, but the V8 heap of ${mib(heapBytes)} can hold only ${mib(mostBytes)} of data: lower the quota, or start the member with NODE_OPTIONS=--max-old-space-size=${heapMiBFor(wanted)}`,
    ExitCode.SETTINGS,
  );
}

function mib(bytes: number): string {
  return `${Math.round(bytes / 1024 ** 2)} MiB`;
}
