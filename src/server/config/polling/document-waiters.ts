/** Wakes long polls when their own documents change. All waiters share one watch, which exists only while some wait. */
import type { Key, Revision } from '../../../base/ids.js';
import { prefixRange } from '../../../base/ranges.js';
import type { KeyChange } from '../../../core/machine/types.js';
import { type DocumentName, fullName, HISTORY_ROOT, parseHistoryKey } from '../../../core/model/config-keys.js';
import { parseRelease, RELEASE_ROOT } from '../../../core/model/releases/release.js';
import type { Replica } from '../../../replica/types.js';
import type { Watcher, WatchSink } from '../../../replica/watch/types.js';
import { type Waiter, WakeQueue } from '../../call/wake-queue.js';

const ranges = [prefixRange(HISTORY_ROOT), prefixRange(RELEASE_ROOT as Key)];
const maxWokenPerTurn = 256;

export class DocumentWaiters implements WatchSink {
  readonly isOwn = true;
  private readonly byName = new Map<string, Set<Waiter>>();
  private readonly names = new Map<Waiter, readonly string[]>();
  private readonly due = new WakeQueue(maxWokenPerTurn, (waiter) => this.remove(waiter));
  private watcher: Watcher | undefined;

  constructor(private readonly replica: Pick<Replica, 'hub' | 'machine'>) {}

  /**
   * Wakes the waiter at the next publication, deletion or release transition of one of the documents, whose names are
   * compared without regard to case. Call this in the event loop turn in which the documents were read.
   */
  add(waiter: Waiter, documents: readonly DocumentName[]): void {
    this.remove(waiter);
    const names = documents.map(foldedName);
    this.names.set(waiter, names);
    for (const name of names) this.byName.set(name, (this.byName.get(name) ?? new Set<Waiter>()).add(waiter));
    this.watcher ??= this.replica.hub.watch(ranges, this.replica.machine.revision, this);
  }

  remove(waiter: Waiter): void {
    for (const name of this.names.get(waiter) ?? []) {
      const waiters = this.byName.get(name);
      if (waiters?.delete(waiter) && waiters.size === 0) this.byName.delete(name);
    }
    this.names.delete(waiter);
    this.due.delete(waiter);
    if (this.names.size === 0) this.stopWatching();
  }

  /** Wakes a waiter although its documents have not changed. Does nothing if it is not waiting. */
  wake(waiter: Waiter): void {
    if (this.names.has(waiter)) this.due.add(waiter);
  }

  onChanges(_revision: Revision, changes: readonly KeyChange[]): boolean {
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
}

function foldedName(name: DocumentName): string {
  return fullName(name).toLowerCase();
}

function documentsOf({ current }: KeyChange): DocumentName[] {
  const name = parseHistoryKey(current.key);
  if (name) return [name];
  if (current.deleted || !current.key.startsWith(RELEASE_ROOT)) return [];
  const { namespace, versions } = parseRelease(current.value);
  return versions.map(({ key }) => ({ namespace, key }));
}
