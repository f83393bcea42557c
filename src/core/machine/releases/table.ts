/** Looks up releases, now or at a past revision. Derived from the release records in the key space. */

import { decodeJson } from '../../../base/bytes.js';
import { RecentMap } from '../../../base/collections/recent-map.js';
import { type Key, NO_LEASE, type Revision, revision as revisionOf } from '../../../base/ids.js';
import { prefixRange } from '../../../base/ranges.js';
import { type ConfigVersion, historyKey, parseHistoryKey, parseHistoryRecord } from '../../model/config-keys.js';
import type { KeyVersion } from '../../model/key-version.js';
import { withoutQuote } from '../../model/messages/message.js';
import { type AnalysisResult, analysisResultKey } from '../../model/releases/analysis.js';
import {
  isOpen,
  parseRelease,
  RELEASE_ROOT,
  type Release,
  releaseKey,
  releasePrefix,
  releaseRecord,
} from '../../model/releases/release.js';
import type { DocumentVersions } from '../config/document-versions.js';
import type { KeyEntry } from '../kv/key-index.js';
import type { KeySpace } from '../kv/key-space.js';
import { replaySince } from '../replay-levels.js';

/** The state of a document whose newest version is not its stable version. */
export interface CanaryState {
  /** The release that contains the newest version. It is either open or aborted. */
  readonly release: Release;
  /** The version that the canaries receive, or received until the release was aborted. */
  readonly released: ConfigVersion;
  /** The stable version, which may be a deletion. Undefined if the document never had one. */
  readonly base: ConfigVersion | undefined;
  /** The last revision at which a release based on this stable version was aborted, or 0 if none was. */
  readonly takenBackAt: number;
}

const now = revisionOf(0);
/** Size of the cache of parsed releases. It can be small, because all watch streams read the same few records. */
const maxCachedReleases = 256;
/** An analysis round reads its last result several times. */
const maxCachedResults = 16;

export class ReleaseTable {
  /** Open releases by id. */
  private readonly opened = new Map<number, Release>();
  /** Maps a history record's key to the id of the release that introduced that version. */
  private readonly origins = new Map<Key, number>();
  /** The ids of open releases that have canary analysis. */
  private readonly timed = new Set<number>();
  /** Versions that canary analysis has rolled back, ascending. Keyed by `{namespace}/{key}`. */
  private readonly rejected = new Map<string, readonly number[]>();
  /**
   * The last revision that changed a release, by namespace. A restart forgets the releases that were deleted and
   * compacted, so members can differ in it, and it only skips searches that would find nothing.
   */
  private readonly written = new Map<string, number>();
  private readonly parsed = new RecentMap<string, Release>(maxCachedReleases);
  private readonly results = new RecentMap<string, AnalysisResult>(maxCachedResults);

  constructor(
    private readonly keys: KeySpace,
    private readonly documents: DocumentVersions,
    private readonly level: () => number,
  ) {}

  get isUnused(): boolean {
    return this.written.size === 0;
  }

  /** True if canary analysis is timing a release, in which case the leader must keep the cluster clock advancing. */
  get hasTimed(): boolean {
    return this.timed.size > 0;
  }

  get openCount(): number {
    return this.opened.size;
  }

  /** Returns the open releases of one namespace, or of all namespaces. */
  open(namespace?: string): readonly Release[] {
    const found = [...this.opened.values()].filter((each) => namespace === undefined || each.namespace === namespace);
    // Sort by id, because a snapshot restores releases in the order of their last change.
    return found.sort((a, b) => a.id - b.id);
  }

  openAt(namespace: string, revision: Revision): readonly Release[] {
    if (revision === now || revision >= (this.written.get(namespace) ?? 0)) return this.open(namespace);
    const found: Release[] = [];
    const { key, end } = prefixRange(releasePrefix(namespace));
    this.keys.index.scan(key, end, (_key, entry) => {
      const mayBe = entry.modRevision > revision || this.opened.has(entry.createRevision);
      const release = mayBe ? this.read(entry, revision) : undefined;
      if (release && isOpen(release)) found.push(release);
      return true;
    });
    return found;
  }

  get(namespace: string, id: number, revision = now): Release | undefined {
    const entry = this.keys.index.get(releaseKey(namespace, id));
    return entry && this.read(entry, revision);
  }

  /**
   * Returns the namespace's release ids below `before`, descending. The index can only be scanned in ascending order,
   * so this scans backward in windows of doubling size.
   */
  idsBefore(namespace: string, before: number, max: number): readonly number[] {
    let ids: readonly number[] = [];
    for (let end = before, span = max; end > 0 && ids.length < max; end -= span, span *= 2) {
      const found: number[] = [];
      this.keys.index.scan(
        releaseKey(namespace, Math.max(0, end - span)),
        releaseKey(namespace, end),
        (_key, entry) => {
          if (entry.live) found.push(entry.createRevision);
          return true;
        },
      );
      ids = ids.concat(found.reverse());
    }
    return ids.slice(0, max);
  }

  /** Returns the ids of the releases that introduced the document's retained versions, newest first. */
  idsOf(namespace: string, key: string): readonly number[] {
    return this.documents
      .keptVersions(namespace, key)
      .flatMap((version) => this.origins.get(historyKey(namespace, key, version)) ?? [])
      .reverse();
  }

  /** Returns the release's latest analysis result. */
  analysisResultOf(release: Release): AnalysisResult | undefined {
    const entry = this.keys.index.get(analysisResultKey(release));
    if (!entry?.live) return undefined;
    const name = `${release.id}.${entry.modRevision}`;
    const result = this.results.get(name) ?? decodeJson<AnalysisResult>(this.keys.newest(entry).value);
    this.results.set(name, result);
    return result;
  }

  /** Returns the retained versions that canary analysis has rolled back, ascending. */
  rejectedVersions(namespace: string, key: string): readonly number[] {
    return this.rejected.get(`${namespace}/${key}`) ?? [];
  }

  /** Returns the open release that contains the document, if any. */
  openReleaseOf(namespace: string, key: string): Release | undefined {
    if (this.opened.size === 0) return undefined;
    const id = this.origins.get(historyKey(namespace, key, this.documents.lastVersion(namespace, key)));
    return id === undefined ? undefined : this.opened.get(id);
  }

  /** Returns the release that introduced a retained version, whatever its state. */
  ofVersion(namespace: string, key: string, version: number): Release | undefined {
    const id = this.origins.size === 0 ? undefined : this.origins.get(historyKey(namespace, key, version));
    return id === undefined ? undefined : this.get(namespace, id);
  }

  /**
   * Returns the document's canary state at the revision, or undefined if its newest version is stable or it has none.
   */
  canaryState(namespace: string, key: string, revision = now): CanaryState | undefined {
    if (!this.written.has(namespace)) return undefined;
    const { documents } = this;
    const isCurrent = revision === now || revision === this.keys.revision;
    if (isCurrent && documents.stableVersion(namespace, key) === documents.lastVersion(namespace, key))
      return undefined;
    const released = this.version(namespace, key, documents.versionAt(namespace, key, revision), revision);
    if (released?.release === undefined) return undefined;
    const release = this.get(namespace, released.release, revision);
    const named = release?.versions.find((each) => each.key === key);
    if (!release || !named) return undefined;
    const takenBackAt = isOpen(release) ? named.takenBackAt : release.movedAt;
    return { release, released, base: this.version(namespace, key, named.base, revision), takenBackAt };
  }

  /** Writes the release in the open revision. Call this after writing its history records. */
  write(release: Release): void {
    const version = this.keys.put(releaseKey(release.namespace, release.id), releaseRecord(release), NO_LEASE);
    // Lower levels keep the object itself, in which an undefined field reserves its place in later records.
    if (this.level() >= replaySince.derivedFromStored) this.load(version);
    else this.track(release);
  }

  /** Erases outside error text from a release that has ended, in the open revision. That is no transition. */
  eraseQuotes(release: Release): void {
    const why = release.byGuard ? withoutQuote(release.why) : release.why;
    if (why !== release.why)
      this.keys.put(releaseKey(release.namespace, release.id), releaseRecord({ ...release, why }), NO_LEASE);
    const result = this.analysisResultOf(release);
    // The memory has the text of the latest failure, and only serves the next round.
    if (!result || (!result.memory && withoutQuote(result.why) === result.why)) return;
    const erased: AnalysisResult = { ...result, why: withoutQuote(result.why), memory: undefined };
    this.keys.put(analysisResultKey(release), Buffer.from(JSON.stringify(erased)), NO_LEASE);
  }

  /** Forgets a version whose history record was deleted. A release is deleted along with the last of its versions. */
  pruned(namespace: string, key: string, version: number): void {
    const release = this.ofVersion(namespace, key, version);
    if (!release) return;
    this.forgetVersion(namespace, key, version);
    if (release.versions.some((each) => this.isKept(namespace, each.key, each.version))) return;
    this.keys.deleteIfLive(releaseKey(namespace, release.id));
    this.keys.deleteIfLive(analysisResultKey(release));
  }

  /** Forgets the namespaces whose releases have all been deleted and compacted. */
  forgetCompacted(): void {
    for (const [namespace, revision] of this.written) {
      if (revision > this.keys.compactedRevision) continue;
      if (!this.keys.index.hasPrefix(releasePrefix(namespace))) this.written.delete(namespace);
    }
  }

  /** Derives the index from a stored record. A snapshot passes every key version, in revision order. */
  load({ key, value, deleted }: KeyVersion): void {
    if (!deleted && key.startsWith(RELEASE_ROOT)) this.track(parseRelease(value));
  }

  /** A release's record may name versions that have since been pruned or purged. */
  finishLoad(): void {
    for (const record of this.origins.keys()) {
      const name = this.keys.index.get(record)?.live ? undefined : parseHistoryKey(record);
      if (name) this.forgetVersion(name.namespace, name.key, name.version);
    }
  }

  /** Replaces the open releases with what a restarted member would parse from their records. */
  reparseOpen(): void {
    for (const [id, release] of this.opened) this.opened.set(id, parseRelease(releaseRecord(release)));
  }

  private forgetVersion(namespace: string, key: string, version: number): void {
    this.origins.delete(historyKey(namespace, key, version));
    const others = this.rejectedVersions(namespace, key).filter((each) => each !== version);
    if (others.length > 0) this.rejected.set(`${namespace}/${key}`, others);
    else this.rejected.delete(`${namespace}/${key}`);
  }

  private track(release: Release): void {
    const { namespace, id, state } = release;
    if (isOpen(release)) this.opened.set(id, release);
    else this.opened.delete(id);
    if (release.guard && isOpen(release)) this.timed.add(id);
    else this.timed.delete(id);
    // A snapshot has a release whose quotes were erased after newer ones, and perhaps twice.
    this.written.set(namespace, Math.max(release.movedAt, this.written.get(namespace) ?? 0));
    for (const { key, version, base } of release.versions) {
      this.origins.set(historyKey(namespace, key, version), id);
      this.documents.released(namespace, key, version, state === 'FOR_ALL' ? version : base);
      if (state !== 'TAKEN_BACK' || !release.byGuard) continue;
      const rejected = new Set([...this.rejectedVersions(namespace, key), version]);
      this.rejected.set(
        `${namespace}/${key}`,
        [...rejected].sort((a, b) => a - b),
      );
    }
  }

  private isKept(namespace: string, key: string, version: number): boolean {
    return this.keys.index.get(historyKey(namespace, key, version))?.live ?? false;
  }

  private read(entry: KeyEntry, revision: Revision): Release | undefined {
    const ref = entry.liveAt(revision === now ? entry.modRevision : revision);
    if (ref === undefined) return undefined;
    const name = `${ref.revision}.${ref.sub}`;
    const release = this.parsed.get(name) ?? parseRelease(this.keys.read(ref).value);
    this.parsed.set(name, release);
    return release;
  }

  private version(namespace: string, key: string, version: number, revision: Revision): ConfigVersion | undefined {
    const entry = this.keys.index.get(historyKey(namespace, key, version));
    const record = entry && this.keys.at(entry, revision);
    return record && parseHistoryRecord(record);
  }
}
