/** A member's memory budget for data, from the settings or else from the V8 heap limit. */
import { mebibytes } from '../../base/bytes.js';
import { ExitCode, FatalError } from '../../base/errors.js';
import { MiB } from '../../base/limits/units.js';
import { type MemoryPlan, minMemoryBytes } from '../../base/memory/budgets.js';
import type { ConfiguredLimits } from '../../base/quotas/caller-limits.js';
import { heapLimitFor, heapMiBFor, heapPerMember, maxStartupDataOf, quotaOf } from '../../base/system/memory.js';

export interface MemoryBudget {
  /** Above this size, writes that add data are rejected. */
  readonly quotaBytes: number;
  /** Above this size, the member refuses to start. */
  readonly maxBytes: number;
}

/**
 * @param configured the quota from the settings
 * @param heapBytes the V8 heap limit
 * @param plannedBytes the part of it from which the default quota derives
 * @throws FatalError SETTINGS if the quota does not fit in the heap
 */
export function holdingOf(configured: number | undefined, heapBytes: number, plannedBytes = heapBytes): MemoryBudget {
  const maxBytes = maxStartupDataOf(heapBytes);
  if (configured === undefined) return { quotaBytes: quotaOf(plannedBytes), maxBytes };
  if (configured <= maxBytes) return { quotaBytes: configured, maxBytes };
  throw new FatalError(
    `the quota is ${mebibytes(configured)}, but the V8 heap of ${mebibytes(heapBytes)} can hold only ${mebibytes(maxBytes)} of data: lower the quota, or give the member enough memory and start it with NODE_OPTIONS=--max-old-space-size=${heapMiBFor(configured)}`,
    ExitCode.SETTINGS,
  );
}

const limitSettings = {
  requestBufferBytes: 'limits.requestBuffers',
  responseBufferBytes: 'limits.responseBuffers',
  watchMemoryBytes: 'limits.watchMemory',
} as const;

/** Returns a warning if the member's quota and budgets, or its heap, do not fit its memory. */
export function overcommitmentOf(
  { memoryBytes, totalBytes }: MemoryPlan,
  { quotaBytes, limits }: { readonly quotaBytes?: number | undefined; readonly limits: ConfiguredLimits },
  heapBytes: number,
): string | undefined {
  const oldGenerationBytes = heapBytes - heapLimitFor(0);
  const neededBytes = Math.max(totalBytes, oldGenerationBytes);
  if (neededBytes <= memoryBytes) return undefined;
  const problem = `this member has ${mebibytes(memoryBytes)} of memory, but its settings allow it to use ${mebibytes(neededBytes)}, so the kernel may kill it under load`;
  if (memoryBytes < minMemoryBytes) return `${problem}: give it at least ${mebibytes(minMemoryBytes)}`;
  const fittingHeapBytes = heapPerMember(1, memoryBytes);
  const remedies = [
    'give it more memory',
    ...(quotaBytes === undefined ? [] : ['lower "quota"']),
    ...Object.entries(limitSettings).flatMap(([name, setting]) =>
      limits[name as keyof typeof limitSettings] === undefined ? [] : `lower "${setting}"`,
    ),
    ...(oldGenerationBytes > fittingHeapBytes
      ? [`start it with NODE_OPTIONS=--max-old-space-size=${fittingHeapBytes / MiB}`]
      : []),
  ];
  return `${problem}: ${remedies.join(', or ')}`;
}
