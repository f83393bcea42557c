import type { Key, LeaseId, Revision } from '../../base/ids.js';

/**
 * One immutable version of a key. If `deleted` is set, it is a tombstone and only the key and revision are meaningful.
 */
export interface KeyVersion {
  readonly key: Key;
  readonly value: Uint8Array;
  readonly createRevision: Revision;
  readonly modRevision: Revision;
  /** The sub-revision: the zero-based position of this change within its revision. */
  readonly sub: number;
  readonly version: number;
  readonly lease: LeaseId;
  readonly deleted: boolean;
}
