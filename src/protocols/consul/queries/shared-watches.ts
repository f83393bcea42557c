import type { Revision } from '../../../base/ids.js';
import type { KeyChange, KeyRange, KeyVersion, Watcher } from '../../../replica/watch/types.js';
import { type Waiter, WakeQueue } from '../../../server/call/wake-queue.js';
import type { HttpCall } from '../../../server/http/http-call.js';

export interface QueryWaiter extends Waiter {
  readonly call: Pick<HttpCall, 'watch'>;
  readonly queryKey: string;
  /** The ranges to watch, which are identical for all waiters with the same query key. */
  readonly ranges: readonly KeyRange[];
}

/**
 * Returns false for a change that cannot affect a result. A watch has the filter of its first waiter, so this must hold
 * whatever a caller's permissions are.
 */
export type ChangeFilter = (version: KeyVersion) => boolean;

interface Watch {
  readonly after: Revision;
  readonly watcher: Watcher;
  readonly waiters: Set<QueryWaiter>;
}

/**
 * The maximum number of blocking queries woken per event loop turn. It is high because woken clients poll again
 * immediately, and reading those requests would delay the remaining responses. It is bounded so that Raft heartbeats
 * are not delayed.
 */
export const maxWokenPerTurn = 1024;

/**
 * Shares one watch among all blocking queries with the same key, regardless of their permissions. The watch only wakes
 * them, and each then reads with its own permissions.
 */
export class SharedWatches {
  private readonly watches = new Map<string, Watch>();
  private readonly due = new WakeQueue(maxWokenPerTurn);

  /** Wakes the waiter once, no later than the first relevant change after the given revision. */
  add(waiter: QueryWaiter, after: Revision, dependsOn?: ChangeFilter): void {
    const { call, queryKey, ranges } = waiter;
    const known = this.watches.get(queryKey);
    if (known && known.after <= after) {
      known.waiters.add(waiter);
      return;
    }
    // Start the watch at this query's revision, replacing any existing watch. A slow query may have read a revision
    // from before the existing watch started, and would miss the changes in between.
    const onChanges = (_revision: Revision, changes: readonly KeyChange[]): boolean => {
      if (!dependsOn || changes.some(({ current }) => mayMatter(current, dependsOn))) this.onChange(queryKey);
      return true;
    };
    const watcher = call.watch(ranges, after, { onChanges, onCompacted: () => this.onChange(queryKey) });
    known?.watcher.cancel();
    this.watches.set(queryKey, { after, watcher, waiters: (known?.waiters ?? new Set<QueryWaiter>()).add(waiter) });
  }

  remove(waiter: QueryWaiter): void {
    this.due.delete(waiter);
    const watch = this.watches.get(waiter.queryKey);
    if (watch?.waiters.delete(waiter) && watch.waiters.size === 0) this.end(waiter.queryKey);
  }

  private end(queryKey: string): void {
    this.watches.get(queryKey)?.watcher.cancel();
    this.watches.delete(queryKey);
  }

  /** Wakes all waiters with this query key. */
  onChange(queryKey: string): void {
    for (const waiter of this.watches.get(queryKey)?.waiters ?? []) this.due.add(waiter);
    this.end(queryKey);
  }
}

/** An exception would cancel the watch and leave its queries waiting. Run again, they report the error themselves. */
function mayMatter(version: KeyVersion, dependsOn: ChangeFilter): boolean {
  try {
    return dependsOn(version);
  } catch {
    return true;
  }
}
