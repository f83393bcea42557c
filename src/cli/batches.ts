import { limits } from '../base/limits.js';

interface Sized {
  readonly name: string;
  readonly value?: Uint8Array | undefined;
}

/** Splits changes into as few batches as the publish limits allow. Each batch becomes one revision. */
export function inBatches<Change extends Sized>(changes: readonly Change[]): Change[][] {
  const batches: Change[][] = [];
  let remainingBytes = 0;
  for (const change of changes) {
    const bytes = change.name.length + (change.value?.length ?? 0);
    if (bytes > remainingBytes || batches.at(-1)?.length === limits.changesPerPublish) {
      batches.push([]);
      remainingBytes = limits.configValueBytes;
    }
    batches.at(-1)?.push(change);
    remainingBytes -= bytes;
  }
  return batches;
}
