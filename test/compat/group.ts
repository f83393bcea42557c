import type { Checks } from './checks.js';
import type { Versions } from './versions.js';

export interface Play {
  readonly versions: Versions;
  readonly checks: Checks;
  /** Installs the last release beside this version, for a group that also runs an earlier one. */
  last(): Promise<Versions>;
  /** If true, run only the checks that find the most problems for their cost. */
  readonly short: boolean;
  /** If true, members of this version use TLS, but still accept plain text clients on loopback. */
  readonly tls: boolean;
  /** If true, the working directory is kept after the run. */
  readonly keep: boolean;
}

/** A group of checks on one subject. */
export type Group = (play: Play) => Promise<void>;
