/** Estimates the memory that a command would add, from the current state before the command enters the log. */
import { type Key, NO_LEASE } from '../../base/ids.js';
import { LEASED_KEY_BYTES, memoryOfKey } from './footprint.js';
import type { Parts } from './parts.js';
import { surchargeOf } from './surcharge.js';

/**
 * `new`: the state has more records afterwards. `change`: an existing record gets another version, which a compaction reclaims. `none`: the command frees memory
 * or keeps something alive.
 */
export type GrowthKind = 'none' | 'change' | 'new';

export interface Growth {
  readonly kind: GrowthKind;
  /** Flat charges (footprint.ts), without history. */
  readonly bytes: number;
  /** For large records (surcharge.ts). Negative if they shrink. */
  readonly surcharge: number;
  /** `bytes` is for new versions of existing documents, which may exceed the quota as old versions of keys may. */
  readonly isVersions?: boolean;
}

/** For commands that write one key with a short name. */
export const plainGrowth: Readonly<Record<GrowthKind, Growth>> = {
  none: { kind: 'none', bytes: 0, surcharge: 0 },
  change: { kind: 'change', bytes: 0, surcharge: 0 },
  new: { kind: 'new', bytes: 512, surcharge: 0 },
};

export function growthOfPut({ keys, znodes }: Parts, key: Key, value: Uint8Array, lease = NO_LEASE): Growth {
  const surcharge = surchargeOf(key, value) - keys.surcharges.of(key);
  if (keys.index.get(key)?.live) return { kind: 'change', bytes: 0, surcharge };
  const bytes = memoryOfKey(key) + (lease === NO_LEASE ? 0 : LEASED_KEY_BYTES) + znodes.bytesToIndex(key);
  return { kind: 'new', bytes, surcharge };
}
