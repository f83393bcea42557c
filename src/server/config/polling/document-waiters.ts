/** Wakes long polls when their own documents change. All waiters share one watch, which exists only while some wait. */
import type { Key, Revision } from '../../../base/ids.js';
import { prefixRange } from '../../../base/ranges.js';
import type { Change } from '../../../core/machine/types.js';
import { type DocumentName, fullName, HISTORY_ROOT, parseHistoryKey } from '../../../core/model/config-keys.js';
import { parseRelease, RELEASE_ROOT } from '../../../core/model/release.js';
import type { Replica } from '../../../replica/types.js';
import type { Watcher, WatchSink } from '../../../replica/watch/types.js';

export interface DocumentWaiter {
  /** Called once when a document may have changed, never during the dispatch of watch events. Must not throw. */
  wake(): void;
}

const ranges = [prefixRange(HISTORY_ROOT), prefixRange(RELEASE_ROOT as Key)];
/** Bounded, so that a change with many waiters does not delay Raft heartbeats. */
const maxWokenPerTurn = 256;

export class DocumentWaiters implements WatchSink {
  readonly isOwn = true;
  private readonly byName = new Map<string, Set<DocumentWaiter>>();
  private readonly names = new Map<DocumentWaiter, readonly string[]>();
  private readonly due = new Set<DocumentWaiter>();
  private watcher: Watcher | undefined;
  private isWaking = false;

  constructor(private readonly replica: Pick<Replica, 'hub' | 'machine'>) {}

  /**
   * Wakes the waiter at the next publication, deletion or release transition of one of the documents, whose names are
   * compared without regard to case. Call this in the event loop turn in which the documents were read.
   */
  add(waiter: DocumentWaiter, documents: readonly DocumentName[]): void {
    this.remove(waiter);
    const names = documents.map(foldedName);
    this.names.set(waiter, names);
    for (const name of names) this.byName.set(name, (this.byName.get(name) ?? new Set<DocumentWaiter>()).add(waiter));
    this.watcher ??= this.replica.hub.watch(ranges, this.replica.machine.revision, this);
  }

  remove(waiter: DocumentWaiter): void {
    for (const name of this.names.get(waiter) ?? []) {
      const waiters = this.byName.get(name);
      if (waiters?.delete(waiter) && waiters.size === 0) this.byName.delete(name);
    }
    this.names.delete(waiter);
    this.due.delete(waiter);
    if (this.names.size === 0) this.stopWatching();
  }

  /** Wakes a waiter although its documents have not changed. Does nothing if it is not waiting. */
  wake(waiter: DocumentWaiter): void {
    if (!this.names.has(waiter)) return;
    this.due.add(waiter);
    if (!this.isWaking) setImmediate(this.wakeSome);
    this.isWaking = true;
  }

  onChanges(_revision: Revision, changes: readonly Change[]): boolean {
    for (const name of new Set(changes.flatMap(documentsOf).map(foldedName)))
      for (const waiter of this.byName.get(name) ?? []) this.wake(waiter);
    return true;
  }

  onCompacted(): void {
    this.stopWatching();
    for (const waiter of this.names.keys()) this.wake(waiter);
  }

  private stopWatching(): void {
    this.watcher?.cancel();
    this.watcher = undefined;
  }

  private readonly wakeSome = (): void => {
    let woken = 0;
    for (const waiter of this.due) {
      this.remove(waiter);
      waiter.wake();
      if (++woken === maxWokenPerTurn) break;
    }
    this.isWaking = this.due.size > 0;
    if (this.isWaking) setImmediate(this.wakeSome);
  };
}

function foldedName(name: DocumentName): string {
  return fullName(name).toLowerCase();
}

function documentsOf({ current }: Change): DocumentName[] {
  const name = parseHistoryKey(current.key);
  if (name) return [name];
  if (current.deleted || !current.key.startsWith(RELEASE_ROOT)) return [];
  const { namespace, versions } = parseRelease(current.value);
  return versions.map(({ key }) => ({ namespace, key }));
}
