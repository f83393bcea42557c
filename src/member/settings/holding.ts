/** How much data a member can hold: by the settings, or else by what V8's heap has room for. */
import { ExitCode, FatalError } from '../../base/errors.js';
import { heapMiBFor, mostDataOf, quotaOf } from '../../base/memory.js';

export interface Holding {
  /** From there on it takes nothing new. */
  readonly quotaBytes: number;
  /** With more it does not start. */
  readonly mostBytes: number;
}

/**
 * @param wanted by the settings
 * @param heapBytes V8's limit
 * @throws FatalError SETTINGS: more is wanted than there is room for
 */
export function holdingOf(wanted: number | undefined, heapBytes: number): Holding {
  const mostBytes = mostDataOf(heapBytes);
  if (wanted === undefined) return { quotaBytes: quotaOf(heapBytes), mostBytes };
  if (wanted <= mostBytes) return { quotaBytes: wanted, mostBytes };
  throw new FatalError(
    `the quota is ${mib(wanted)}, and V8's heap of ${mib(heapBytes)} has room for ${mib(mostBytes)} of data: lower the quota, or start the member with NODE_OPTIONS=--max-old-space-size=${heapMiBFor(wanted)}`,
    ExitCode.SETTINGS,
  );
}

function mib(bytes: number): string {
  return `${Math.round(bytes / 1024 ** 2)} MiB`;
}
