/**
 * Remembers when keys were deleted after a compaction has removed their tombstones. Consul's index is the last change
 * to a result, so it must neither fall back when a deletion is compacted, nor move when other keys are.
 *
 * A grave records that some key with a prefix was deleted at a revision. While there is room, that prefix is the whole
 * key. Otherwise it is the longest prefix that the key shares with an indexed key, and replaces the graves that share
 * no more than that. The number of graves then depends on the stored keys and not on the deletions. The result stays
 * exact for every prefix that has keys, and can be too high only for an empty one.
 */
import type { Key, Revision } from '../../../base/ids.js';
import { prefixEnd, upperBound } from '../../../base/ranges.js';
import { nodeRoot } from '../../model/agent-record.js';
import { HISTORY_ROOT } from '../../model/config-keys.js';
import { lockRoot, sessionRoot } from '../../model/consul-keys.js';
import { REGISTRY_ROOT } from '../../model/registry-keys.js';
import type { Journal } from './journal.js';
import type { KeySpace } from './key-space.js';
import { SortedMap } from './sorted-map.js';

/** The internal records that Consul's results are built from. Its KV entries are the keys that start with no slash. */
const roots = [REGISTRY_ROOT, HISTORY_ROOT, nodeRoot, sessionRoot];

const GRAVE_PREFIX = 'grave/';
const HORIZON_RECORD = 'grave-horizon';
/** The memory of a grave, excluding its characters. */
const GRAVE_BYTES = 64;

/** Stored as JSON, so the field names are part of the storage format. */
export interface Horizon {
  /** Deletions before this revision may have no grave. */
  readonly revision: Revision;
  /** The compacted revision when this was written. */
  readonly compacted: Revision;
}

export interface GraveyardSize {
  /** Up to this size, a grave names the whole key. */
  readonly exactBytes: number;
  /** Beyond this size, the horizon advances instead. */
  readonly maxBytes: number;
}

export class Graveyard {
  private readonly graves = new SortedMap<Key, Revision>();
  private bytes = 0;
  private stored: Horizon | undefined;

  /** @param size replicated, so a change needs a feature level */
  constructor(
    private readonly keys: KeySpace,
    private readonly journal: Journal,
    private readonly size: GraveyardSize = { exactBytes: 2 ** 20, maxBytes: 16 * 2 ** 20 },
  ) {}

  /**
   * Deletions before this revision may have no grave. It is the compacted revision if something else has raised that:
   * a compaction at an earlier feature level, or a recovery that skipped revisions.
   */
  get horizon(): Revision {
    const { compactedRevision } = this.keys;
    return this.stored?.compacted === compactedRevision ? this.stored.revision : compactedRevision;
  }

  /** Returns a revision that no compacted deletion in the range is newer than. */
  lastDeletionIn(key: Key, end: Key | undefined): Revision {
    let last = this.horizon;
    this.graves.scan(key, upperBound(key, end), (_prefix, revision) => {
      if (revision > last) last = revision;
      return true;
    });
    // A shorter grave may stand for a key in the range, but then any indexed key with this prefix is newer.
    if (key.startsWith(lockRoot) || (end === prefixEnd(key) && this.keys.index.hasPrefix(key))) return last;
    for (let length = rootOf(key)?.length ?? key.length; length < key.length; length++) {
      const revision = this.graves.get(key.slice(0, length) as Key) ?? last;
      if (revision > last) last = revision;
    }
    return last;
  }

  /** Returns when the end of a session last released the lock on a key, if that has been compacted, or else 0. */
  lastRelease(key: Key): Revision {
    return this.graves.get((lockRoot + key) as Key) ?? (0 as Revision);
  }

  /** Call before the compacted revision is raised. */
  beforeCompaction(compacted: Revision): void {
    this.setHorizon({ revision: this.horizon, compacted });
  }

  /** Call after a deleted key has been removed from the index. */
  bury(key: Key, revision: Revision): void {
    if (key.startsWith(lockRoot)) {
      this.buryLock(key, revision);
      return;
    }
    const root = rootOf(key);
    if (root === undefined) return;
    const lock = (lockRoot + key) as Key;
    let last = Math.max(revision, this.graves.get(lock) ?? 0);
    this.remove(lock);
    if (this.bytes < this.size.exactBytes) {
      this.add(key, last as Revision);
      return;
    }
    const shared = this.sharedLength(key, root.length);
    if (shared < key.length) {
      const vacant = key.slice(0, shared + 1) as Key;
      const merged: Key[] = [];
      this.graves.scan(vacant, upperBound(vacant, prefixEnd(vacant)), (prefix, each) => {
        merged.push(prefix);
        last = Math.max(last, each);
        return true;
      });
      for (const prefix of merged) this.remove(prefix);
    }
    this.add(key.slice(0, shared) as Key, last as Revision);
  }

  /** Restores a record from a snapshot. Ignores records of other kinds. */
  load(name: string, json: string): void {
    if (name === HORIZON_RECORD) this.stored = JSON.parse(json) as Horizon;
    else if (name.startsWith(GRAVE_PREFIX)) this.set(name.slice(GRAVE_PREFIX.length) as Key, Number(json) as Revision);
  }

  /** A session's end releases a lock without writing its key. That stays the entry's last change until the next write. */
  private buryLock(lock: Key, revision: Revision): void {
    const key = lock.slice(lockRoot.length) as Key;
    const entry = this.keys.index.get(key);
    if (!entry) this.bury(key, revision);
    else if (entry.modRevision < revision) this.add(lock, revision);
  }

  /** Returns the length of the key's longest prefix that an indexed key has too, or `least` if that is longer. */
  private sharedLength(key: Key, least: number): number {
    let low = least;
    let high = key.length;
    while (low < high) {
      const middle = (low + high + 1) >> 1;
      if (this.keys.index.hasPrefix(key.slice(0, middle) as Key)) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  private add(prefix: Key, revision: Revision): void {
    const known = this.graves.get(prefix);
    if (known !== undefined && known >= revision) return;
    if (known !== undefined || this.bytes < this.size.maxBytes) {
      this.set(prefix, revision);
      this.journal.write({ kind: 'named', name: GRAVE_PREFIX + prefix, json: String(revision) });
    } else if (revision >= this.horizon)
      this.setHorizon({ revision: (revision + 1) as Revision, compacted: this.keys.compactedRevision });
  }

  private set(prefix: Key, revision: Revision): void {
    if (this.graves.get(prefix) === undefined) this.bytes += GRAVE_BYTES + prefix.length;
    this.graves.set(prefix, revision);
  }

  private remove(prefix: Key): void {
    if (this.graves.get(prefix) === undefined) return;
    this.graves.delete(prefix);
    this.bytes -= GRAVE_BYTES + prefix.length;
    this.journal.write({ kind: 'named', name: GRAVE_PREFIX + prefix, json: undefined });
  }

  private setHorizon(horizon: Horizon): void {
    this.stored = horizon;
    this.journal.write({ kind: 'named', name: HORIZON_RECORD, json: JSON.stringify(horizon) });
  }
}

/** Returns the shortest prefix that the key's grave may have, or undefined if the key gets none. */
function rootOf(key: Key): string | undefined {
  return key.startsWith('/') ? roots.find((root) => key.startsWith(root)) : '';
}
