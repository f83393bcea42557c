import type { Key, LeaseId, Revision } from '../../base/ids.js';

/** One version of a key (a tombstone when `deleted`: then only key and revision mean something). Immutable. */
export interface KeyVersion {
  readonly key: Key;
  readonly value: Uint8Array;
  readonly createRevision: Revision;
  readonly modRevision: Revision;
  /** Position among the changes of its revision, from 0. */
  readonly sub: number;
  readonly version: number;
  readonly lease: LeaseId;
  readonly deleted: boolean;
}
