import type { Revision } from '../../base/ids.js';
import type { KeyRange, Watcher } from '../../replica/watch/types.js';
import type { HttpCall } from '../../server/http/http-call.js';

export interface Sleeper {
  readonly call: Pick<HttpCall, 'watch'>;
  readonly question: string;
  /** The ranges to watch, which are identical for all waiters with the same query key. */
  readonly ranges: readonly KeyRange[];
  /** Called when the result may have changed. Must not throw. */
  wake(): void;
}

interface Watch {
  readonly after: Revision;
  readonly watcher: Watcher;
  readonly sleepers: Set<Sleeper>;
}

/**
 * Maximum blocking queries woken per event loop turn. Each client re-polls immediately, and reading its request costs
 * more than responding, so many are woken before any is read. The cap keeps heartbeats from being delayed.
 */
export const wokenInTurn = 1024;

/**
 * Shares one watch among all blocking queries with the same key, regardless of their permissions. The watch only wakes
 * them, and each then reads with its own permissions.
 */
export class SharedWatches {
  private readonly watches = new Map<string, Watch>();
  private due = new Set<Sleeper>();
  private isWaking = false;

  /** Wakes the waiter once, no later than the first change after the given revision. */
  add(sleeper: Sleeper, after: Revision): void {
    const { call, question, ranges } = sleeper;
    const known = this.watches.get(question);
    if (known && known.after <= after) {
      known.sleepers.add(sleeper);
      return;
    }
    // A query that took several event loop turns may predate the existing watch, so restart the watch from its
    // revision.
    const onChange = (): boolean => {
      this.onChange(question);
      return true;
    };
    const watcher = call.watch(ranges, after, { onChanges: onChange, onCompacted: onChange });
    known?.watcher.cancel();
    this.watches.set(question, { after, watcher, sleepers: (known?.sleepers ?? new Set<Sleeper>()).add(sleeper) });
  }

  remove(sleeper: Sleeper): void {
    this.due.delete(sleeper);
    const watch = this.watches.get(sleeper.question);
    if (watch?.sleepers.delete(sleeper) && watch.sleepers.size === 0) this.end(sleeper.question);
  }

  private end(question: string): void {
    this.watches.get(question)?.watcher.cancel();
    this.watches.delete(question);
  }

  /** Wakes all waiters with this query key. */
  onChange(question: string): void {
    for (const sleeper of this.watches.get(question)?.sleepers ?? []) this.due.add(sleeper);
    this.end(question);
    // Defer, so that waiters do not run in the middle of watch event dispatch.
    if (!this.isWaking) setImmediate(this.wakeSome);
    this.isWaking = true;
  }

  private readonly wakeSome = (): void => {
    let woken = 0;
    for (const sleeper of this.due) {
      this.due.delete(sleeper);
      sleeper.wake();
      if (++woken === wokenInTurn) break;
    }
    this.isWaking = this.due.size > 0;
    if (this.isWaking) setImmediate(this.wakeSome);
    // Replace the Set, because one in the old generation keeps its removed entries alive (see StreamTable).
    else this.due = new Set();
  };
}
