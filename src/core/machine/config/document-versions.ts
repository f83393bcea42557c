/** The version numbers of every document, deleted ones too. Derived from the history, release and purge records of the key space. */

import { decodeJson } from '../../../base/bytes.js';
import { NO_LEASE } from '../../../base/ids.js';
import {
  configKey,
  type DocumentName,
  HISTORY_ROOT,
  historyKey,
  PURGED_ROOT,
  parseHistoryKey,
  purgedKey,
  splitNamespace,
} from '../../model/config-keys.js';
import type { KeyVersion } from '../../model/key-version.js';
import type { KeySpace } from '../kv/key-space.js';

interface Versions {
  last: number;
  /** Lower than `last` while that is in a release, or after it was aborted. */
  forAll: number;
  /** The versions that have a history record, ascending. Replaced rather than changed, so that it has no spare capacity. */
  kept: readonly number[];
  /** The versions that are in an open release or were aborted. */
  unstable: readonly number[];
}

const none: readonly number[] = [];

export class DocumentVersions {
  /** By `{namespace}/{key}`. */
  private readonly documents = new Map<string, Versions>();
  /** The highest version that was purged, by namespace. */
  private readonly purgedUpTo = new Map<string, number>();

  constructor(private readonly keys: KeySpace) {}

  /** Returns 0 if the document never existed or was purged. */
  lastVersion(namespace: string, key: string): number {
    return this.find(namespace, key)?.last ?? 0;
  }

  /** Purged documents leave no trace, so any new document might be one of them and starts above all their versions. */
  nextVersion(namespace: string, key: string): number {
    const { last = 0, kept = none } = this.find(namespace, key) ?? {};
    return (kept.length > 0 ? last : Math.max(last, this.highestPurged(namespace))) + 1;
  }

  /** It may be a deletion; 0: there never was one. */
  versionForAll(namespace: string, key: string): number {
    return this.find(namespace, key)?.forAll ?? 0;
  }

  /** What `if_version` and preconditions compare with: 0 when the document does not exist now. */
  currentVersion(namespace: string, key: string): number {
    return this.keys.index.get(configKey(namespace, key))?.live ? this.versionForAll(namespace, key) : 0;
  }

  /** Ascending, and possibly with gaps. */
  keptVersions(namespace: string, key: string): readonly number[] {
    return this.find(namespace, key)?.kept ?? none;
  }

  /** The kept versions that are in an open release or were aborted, ascending. */
  unstableVersions(namespace: string, key: string): readonly number[] {
    return this.find(namespace, key)?.unstable ?? none;
  }

  /** Every document that has a history. The iteration stays valid while the state changes. */
  *names(): Generator<DocumentName> {
    for (const path of this.documents.keys()) {
      const name = splitNamespace(path);
      if (name) yield name;
    }
  }

  /** The newest version made at or before `revision` (0: now), for all or not; 0: none that is known. */
  versionAt(namespace: string, key: string, revision: number): number {
    const last = this.lastVersion(namespace, key);
    if (revision === 0) return last;
    const purged = this.highestPurged(namespace);
    const entryOf = (version: number) => this.keys.index.get(historyKey(namespace, key, version));
    let low = 0;
    let high = last || purged;
    while (low < high) {
      const middle = (low + high + 1) >> 1;
      // A version without an entry was pruned and compacted away: it is older than any revision that can be asked for.
      const entry = entryOf(middle);
      if (entry === undefined || entry.firstRevision <= revision) low = middle;
      else high = middle - 1;
    }
    // After a purge, it may also be a number that was skipped.
    return low > 0 && low <= purged && !entryOf(low) ? this.scanForVersion(namespace, key, low, revision) : low;
  }

  /** A history record was written. The record of its release follows, if it has one. */
  added(namespace: string, key: string, version: number, isStable: boolean): void {
    const versions = this.findOrAdd(namespace, key);
    versions.kept = including(versions.kept, version);
    if (!isStable) versions.unstable = including(versions.unstable, version);
    else if (version > versions.last) Object.assign(versions, { last: version, forAll: version });
  }

  /** The record of the release that has `version` says which one is for all. */
  released(namespace: string, key: string, version: number, forAll: number): void {
    const versions = this.findOrAdd(namespace, key);
    versions.unstable = (forAll === version ? excluding : including)(versions.unstable, version);
    if (version >= versions.last) Object.assign(versions, { last: version, forAll });
  }

  /** A history record was deleted. */
  pruned(namespace: string, key: string, version: number): void {
    const versions = this.find(namespace, key);
    if (!versions) return;
    versions.kept = excluding(versions.kept, version);
    versions.unstable = excluding(versions.unstable, version);
  }

  /** Forgets documents whose history records were all deleted, in the revision that is being made. */
  purged(namespace: string, keys: readonly string[]): void {
    const highest = Math.max(0, ...keys.map((key) => this.lastVersion(namespace, key)));
    for (const key of keys) this.documents.delete(`${namespace}/${key}`);
    if (highest <= this.highestPurged(namespace)) return;
    this.purgedUpTo.set(namespace, highest);
    this.keys.put(purgedKey(namespace), Buffer.from(String(highest)), NO_LEASE);
  }

  /** Sees every version of an image, in revision order. */
  load({ key, value, deleted }: KeyVersion): void {
    if (key.startsWith(PURGED_ROOT) && !deleted)
      this.purgedUpTo.set(key.slice(PURGED_ROOT.length), decodeJson<number>(value));
    const name = key.startsWith(HISTORY_ROOT) ? parseHistoryKey(key) : undefined;
    if (!name) return;
    if (deleted) this.pruned(name.namespace, name.key, name.version);
    else this.added(name.namespace, name.key, name.version, true);
  }

  /** A release's record may name versions that have since been pruned or purged. */
  finishLoad(): void {
    for (const [path, versions] of this.documents) {
      const { last, kept, unstable } = versions;
      if (unstable.length > 0) versions.unstable = unstable.filter((version) => kept.includes(version));
      if (kept.length === 0 && last <= this.highestPurged(splitNamespace(path)?.namespace ?? ''))
        this.documents.delete(path);
    }
  }

  private highestPurged(namespace: string): number {
    return this.purgedUpTo.get(namespace) ?? 0;
  }

  private scanForVersion(namespace: string, key: string, below: number, revision: number): number {
    let found = 0;
    this.keys.index.scan(historyKey(namespace, key, 1), historyKey(namespace, key, below), (recordKey, entry) => {
      const name = parseHistoryKey(recordKey);
      if (name?.key === key && entry.firstRevision <= revision) found = name.version;
      return true;
    });
    return found;
  }

  private find(namespace: string, key: string): Versions | undefined {
    return this.documents.get(`${namespace}/${key}`);
  }

  private findOrAdd(namespace: string, key: string): Versions {
    const known = this.find(namespace, key);
    if (known) return known;
    const versions = { last: 0, forAll: 0, kept: none, unstable: none };
    this.documents.set(`${namespace}/${key}`, versions);
    return versions;
  }
}

function including(versions: readonly number[], version: number): readonly number[] {
  const before = versions.findLastIndex((each) => each <= version);
  return versions[before] === version ? versions : versions.toSpliced(before + 1, 0, version);
}

function excluding(versions: readonly number[], version: number): readonly number[] {
  const at = versions.indexOf(version);
  return at < 0 ? versions : versions.toSpliced(at, 1);
}
