/** History records for etcd's API (see history.ts). */

/** The state of one key after a write or an event. */
export interface RawChange {
  readonly key: string;
  /** Absent for a deletion. Otherwise unique within a run. */
  readonly value?: string;
}

/** One etcd KV request: a put, a key or range deletion, or a txn. */
export interface RawCall {
  readonly caller: string;
  readonly begin: number;
  readonly end: number;
  /** The changes that the request may make. For an acknowledged range deletion, the keys that it deleted. */
  readonly changes: readonly RawChange[];
  /** For a range deletion, the prefix of the deleted keys. */
  readonly deletedPrefix?: string;
  /** `refused` means that nothing changed. `unknown` means that the request may take effect at any time, or never. */
  readonly outcome: 'ok' | 'refused' | 'unknown';
  readonly reason?: string;
  /** The revision in the response header. Absent if nothing changed. */
  readonly revision?: number;
}

export interface RawEvent extends RawChange {
  readonly revision: number;
  /** For a put, the key's version. `created` is its create revision. */
  readonly version: number;
  readonly created: number;
  /** The revision of prev_kv, if it was sent. */
  readonly previous?: number;
}

export interface RawWatched {
  readonly watcher: string;
  readonly at: number;
  /**
   * - begin: a watch was requested from `revision`.
   * - created: the watch was created at `revision`.
   * - events: a message with `revision` in its header.
   * - progress: everything up to `revision` has been delivered.
   * - compacted: the watch ended because history before `revision` is compacted.
   */
  readonly kind: 'begin' | 'created' | 'events' | 'progress' | 'compacted';
  readonly revision: number;
  /** Set only for `begin`. */
  readonly prefix?: string;
  readonly events?: readonly RawEvent[];
}

/** A raw key at the end of the run. */
export interface RawFinal extends RawChange {
  readonly revision: number;
  readonly version: number;
}
