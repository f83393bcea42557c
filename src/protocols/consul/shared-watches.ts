import type { Revision } from '../../base/ids.js';
import type { KeyRange, Watcher } from '../../replica/watch/types.js';
import type { HttpCall } from '../../server/http/http-call.js';

export interface Sleeper {
  readonly call: Pick<HttpCall, 'watch'>;
  readonly question: string;
  /** The same for all with its question. */
  readonly ranges: readonly KeyRange[];
  /** Something may have changed. It must not throw. */
  wake(): void;
}

interface Watch {
  readonly after: Revision;
  readonly watcher: Watcher;
  readonly sleepers: Set<Sleeper>;
}

/**
 * Who has an answer asks again at once, and to read that costs more than to answer: so many are woken before anything is read. Not all, for the sake of
 * heartbeats.
 */
export const wokenInTurn = 1024;

/** One watch for all that wait with the same question, whatever their rights: it only wakes them, and each looks by its own. */
export class SharedWatches {
  private readonly watches = new Map<string, Watch>();
  private due = new Set<Sleeper>();
  private isWaking = false;

  /** Wakes it once, at the latest for the first change after a revision. */
  add(sleeper: Sleeper, after: Revision): void {
    const { call, question, ranges } = sleeper;
    const known = this.watches.get(question);
    if (known && known.after <= after) {
      known.sleepers.add(sleeper);
      return;
    }
    // A look that took some turns may be older than the watch, which then begins anew from there.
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

  /** Wakes all that wait with the question. */
  onChange(question: string): void {
    for (const sleeper of this.watches.get(question)?.sleepers ?? []) this.due.add(sleeper);
    this.end(question);
    // Not in the midst of what is being handed out.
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
    // A Set that has grown old keeps alive the calls that were in it: see StreamTable.
    else this.due = new Set();
  };
}
