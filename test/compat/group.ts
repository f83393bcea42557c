import type { Checks } from './checks.js';
import type { Versions } from './versions.js';

export interface Play {
  readonly versions: Versions;
  readonly checks: Checks;
  /** Only what finds most for its time. */
  readonly short: boolean;
  /** Members of this version have certificates; programs without any are let in from loopback. */
  readonly tls: boolean;
}

/** Checks of one subject. */
export type Group = (play: Play) => Promise<void>;
