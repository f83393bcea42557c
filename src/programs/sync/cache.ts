/** Tracks the files that an earlier run left in the directory, on which a program can start during an outage. */
import { errorMessage } from '../../base/thrown.js';
import type { Documents } from '../../client/binding/document-tree.js';
import type { Stored } from '../../client/binding/local-file.js';
import { type Loss, LostVersions } from '../../client/binding/lost-versions.js';
import { ageOf, type CacheLabel, type CacheOrigin, mismatchOf } from '../../client/cache-label.js';
import type { ConfigDocument } from '../../client/config/document.js';
import type { SyncDirectory } from './directory.js';

export class SyncCache {
  /** True if the files had to be repaired, so a running program must reload them. */
  wasRepaired = false;
  /** True once the program may have started on the files. */
  isInUse = false;
  /** The cached files, until they are replaced, confirmed or ignored. */
  private stored: Stored | undefined;
  private readonly lost = new LostVersions();

  /** @param origin identifies the cluster, as far as its responses have shown */
  constructor(
    private readonly directory: SyncDirectory | undefined,
    private readonly origin: () => CacheOrigin,
    private readonly warn: (message: string) => void,
  ) {}

  async load(): Promise<void> {
    const { stored, changed = false } = (await this.directory?.recover()) ?? {};
    this.stored = stored;
    this.wasRepaired = changed;
    this.lost.era = stored?.label?.timeline;
  }

  /** The cached files. Those written for other endpoints do not count until the cluster turns out to be the same. */
  get files(): Stored | undefined {
    return this.mismatch ? undefined : this.stored;
  }

  /** Returns true, with a warning, if the files are another cluster's. They stay on disk until they are replaced. */
  ignoreIfForeign(): boolean {
    const { mismatch } = this;
    if (!mismatch) return false;
    this.warn(`ignoring the cache in ${this.directory?.path}: ${mismatch}`);
    if (!this.isInUse) this.forget();
    return true;
  }

  /** Records that the program may start now, and warns once if it would run on cached files. */
  noteStart(): void {
    if (!this.stored?.label || this.isInUse) return;
    this.isInUse = true;
    this.warn(`starting from the cache files in ${this.directory?.path} (age ${ageOf(this.stored.label)})`);
  }

  forget(): void {
    this.stored = undefined;
  }

  /** Returns the label to store with the documents. Files that no member has confirmed keep theirs. */
  labelOf(documents: Documents): CacheLabel | undefined {
    const { stored } = this;
    const isCached = stored && (documents === stored.documents || documents === stored.stable);
    return isCached ? stored.label : { ...this.origin(), asOfMs: Date.now() };
  }

  /** Finds the stable versions that the cluster no longer has, for example after a restore. */
  lossIn(snapshot: readonly ConfigDocument[], stable: Documents | undefined): Loss | undefined {
    return this.lost.check(stable, snapshot, this.origin().timeline);
  }

  /** Saves the documents before they are replaced, because they may be the only copy of the lost versions. */
  async keepCopy(stable: Documents, { message, revision }: Loss): Promise<void> {
    const outcome = await this.directory?.keepLost(stable, revision).then(
      (copy) => `keeping a copy in ${copy}`,
      (cause: unknown) => `cannot keep a copy: ${errorMessage(cause)}`,
    );
    this.warn(`${message}; ${outcome ?? 'there is no directory, so no copy is kept'}`);
  }

  private get mismatch(): string | undefined {
    return mismatchOf(this.stored?.label ?? {}, this.origin());
  }
}
