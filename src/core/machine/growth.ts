/** Estimates the memory that a command would add. Computed from the current state, before the command is proposed. */
import { type Key, NO_LEASE } from '../../base/ids.js';
import { LEASED_KEY_BYTES, memoryOfKey } from './footprint.js';
import type { Parts } from './parts.js';
import { surchargeOf } from './surcharge.js';
import { growthOfDiscovery } from './znodes/discovery/growth.js';

/**
 * How a command affects the size of the state:
 * - `new`: it adds records.
 * - `change`: it adds a version to an existing record, which a compaction can reclaim.
 * - `none`: it frees memory or keeps something alive.
 */
export type GrowthKind = 'none' | 'change' | 'new';

export interface Growth {
  readonly kind: GrowthKind;
  /** Growth in flat charges (footprint.ts), excluding history. */
  readonly bytes: number;
  /** Growth in surcharges for large records (surcharge.ts). Negative if the records shrink. */
  readonly surcharge: number;
  /** True if `bytes` is for new versions of existing documents. Like key history, these may exceed the quota. */
  readonly isVersions?: boolean;
}

/** Default estimates for commands that write one short key. */
export const plainGrowth: Readonly<Record<GrowthKind, Growth>> = {
  none: { kind: 'none', bytes: 0, surcharge: 0 },
  change: { kind: 'change', bytes: 0, surcharge: 0 },
  new: { kind: 'new', bytes: 512, surcharge: 0 },
};

export function growthOfPut(parts: Parts, key: Key, value: Uint8Array, lease = NO_LEASE): Growth {
  const { keys, znodes } = parts;
  const derived = growthOfDiscovery(parts, key, value);
  const surcharge = surchargeOf(key, value) - keys.surcharges.of(key) + derived.surcharge;
  if (keys.index.get(key)?.live) return { kind: derived.bytes > 0 ? 'new' : 'change', bytes: derived.bytes, surcharge };
  const bytes = memoryOfKey(key) + (lease === NO_LEASE ? 0 : LEASED_KEY_BYTES) + znodes.bytesToIndex(key);
  return { kind: 'new', bytes: bytes + derived.bytes, surcharge };
}
