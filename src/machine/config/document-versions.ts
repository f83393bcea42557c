/** The last version number of every document, deleted ones too. Derived from the history keys of the key space. */

import { configKey, HISTORY_ROOT, historyKey, parseHistoryKey } from '../../model/config-keys.js';
import type { KeyVersion } from '../../model/key-version.js';
import type { KeySpace } from '../key-space.js';

export class DocumentVersions {
  /** By `{namespace}/{key}`. */
  private readonly last = new Map<string, number>();
  /** The version for all, where the last one is in a release or was taken back. */
  private readonly behind = new Map<string, number>();

  constructor(private readonly keys: KeySpace) {}

  /** 0: never existed. */
  lastVersion(namespace: string, key: string): number {
    return this.last.get(`${namespace}/${key}`) ?? 0;
  }

  nextVersion(namespace: string, key: string): number {
    return this.lastVersion(namespace, key) + 1;
  }

  /** It may be a deletion; 0: there never was one. */
  versionForAll(namespace: string, key: string): number {
    const name = `${namespace}/${key}`;
    return this.behind.get(name) ?? this.last.get(name) ?? 0;
  }

  /** What `if_version` and preconditions compare with: 0 when the document does not exist now. */
  currentVersion(namespace: string, key: string): number {
    return this.keys.index.get(configKey(namespace, key))?.live ? this.versionForAll(namespace, key) : 0;
  }

  /** The newest version made at or before `revision` (0: now), for all or not; 0: none that is known. */
  versionAt(namespace: string, key: string, revision: number): number {
    let low = 0;
    let high = this.lastVersion(namespace, key);
    if (revision === 0) return high;
    while (low < high) {
      const middle = (low + high + 1) >> 1;
      // A version without an entry was pruned and compacted away: it is older than any revision that can be asked for.
      const entry = this.keys.index.get(historyKey(namespace, key, middle));
      if (entry === undefined || entry.firstRevision <= revision) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  published(namespace: string, key: string, version: number): void {
    const name = `${namespace}/${key}`;
    this.last.set(name, version);
    this.behind.delete(name);
  }

  /** The record of the release that has `version` says which one is for all. */
  released(namespace: string, key: string, version: number, forAll: number): void {
    if (version < this.lastVersion(namespace, key)) return;
    this.published(namespace, key, version);
    if (forAll !== version) this.behind.set(`${namespace}/${key}`, forAll);
  }

  /** Sees every version of an image, in revision order. */
  load(version: KeyVersion): void {
    if (version.deleted || !version.key.startsWith(HISTORY_ROOT)) return;
    const name = parseHistoryKey(version.key);
    // Records are written again, old ones too.
    if (name !== undefined && name.version > this.lastVersion(name.namespace, name.key))
      this.published(name.namespace, name.key, name.version);
  }
}
