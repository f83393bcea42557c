/** All versions of all documents in revision order, as read from the cluster at the end of the run. */
import type { Version } from '../history.js';

export class RevisionLog {
  /** By key, in the order of versions. */
  readonly ofKey = new Map<string, Version[]>();
  /** All versions of one revision, in the order of revisions. */
  readonly revisions: { readonly revision: number; readonly versions: Version[] }[] = [];
  readonly ofRevision = new Map<number, readonly Version[]>();
  /** By the marker of the write that created them. */
  readonly byMarker = new Map<string, Version[]>();

  constructor(versions: readonly Version[]) {
    for (const version of [...versions].sort((a, b) => a.revision - b.revision || a.version - b.version)) {
      push(this.ofKey, version.key, version);
      if (!version.deleted) push(this.byMarker, markerOf(version), version);
      let last = this.revisions[this.revisions.length - 1];
      if (last?.revision !== version.revision) {
        last = { revision: version.revision, versions: [] };
        this.revisions.push(last);
        this.ofRevision.set(version.revision, last.versions);
      }
      last.versions.push(version);
    }
  }

  get lastRevision(): number {
    return this.revisions[this.revisions.length - 1]?.revision ?? 0;
  }

  version(key: string, version: number): Version | undefined {
    const found = this.ofKey.get(key)?.[version - 1];
    return found?.version === version ? found : undefined;
  }

  /** Returns the newest version of a document at a revision, which may be a deletion. */
  at(key: string, revision: number): Version | undefined {
    return this.ofKey.get(key)?.findLast((version) => version.revision <= revision);
  }

  /** Returns the version that a condition is compared with at a revision, or 0 if the document does not exist. */
  currentVersion(key: string, revision: number): number {
    const version = this.at(key, revision);
    return version === undefined || version.deleted ? 0 : version.version;
  }

  /** Returns the revisions in (after, upTo] that changed documents. */
  between(after: number, upTo: number): readonly { readonly revision: number; readonly versions: Version[] }[] {
    return this.revisions.slice(this.indexAfter(after), this.indexAfter(upTo));
  }

  /** Returns the number of revisions at or below this one. */
  private indexAfter(revision: number): number {
    let [low, high] = [0, this.revisions.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.revisions[middle]?.revision ?? 0) <= revision) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/** Returns the marker that identifies the write behind a version. Not valid for deletions. */
export function markerOf({ value, rollback }: Version): string {
  return rollback ?? value;
}

function push<Key, Value>(map: Map<Key, Value[]>, key: Key, value: Value): void {
  const list = map.get(key);
  if (list) list.push(value);
  else map.set(key, [value]);
}

/** Formats a version for a message. */
export function nameOf({ key, version, revision, value, deleted }: Version): string {
  return `${key} version ${version} (${deleted ? 'deleted' : value}, revision ${revision})`;
}
