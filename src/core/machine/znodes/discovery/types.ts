import type { Key, Principal } from '../../../../base/ids.js';
import type { BasePath } from '../../../../base/settings/base-paths.js';
import type { InstanceZnode } from './paths.js';

export interface Registration extends InstanceZnode {
  readonly json: Uint8Array;
}

/** The part of service discovery that commands and background work use. */
export interface DiscoveryView {
  /** The base paths in effect. */
  readonly paths: readonly BasePath[];
  /** Returns the instance that a znode with this data describes, whether or not the caller may register it. */
  registrationOf(path: Key, data: Uint8Array | null): Registration | undefined;
  /** Returns true if the caller may see this instance's derived znodes, or register it with a znode. */
  allows(verb: 'read' | 'register', instance: Key, principal?: Principal): boolean;
  /** Returns true if a znode registered the instance. */
  hasSource(instance: Key): boolean;
  /** Starts a sweep for a feature level that gives more instances a derived znode. */
  restartSweep(): void;
  /** Does one log entry's share of a sweep. */
  continueSweep(): void;
}
