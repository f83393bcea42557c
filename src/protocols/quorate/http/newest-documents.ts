import type { Key } from '../../../base/ids.js';
import { prefixRange } from '../../../base/ranges.js';
import type { Machine } from '../../../core/machine/machine.js';
import { CONFIG_ROOT } from '../../../core/model/config-keys.js';
import type { Rights } from '../../../core/model/rights.js';
import type { Watcher } from '../../../replica/watch/types.js';
import type { Calls } from '../../../server/call/calls.js';
import { type InTurns, keysBelow, walkKeys } from '../../../server/paging/walk.js';

const mostChanges = 20;
const keptMs = 60_000;

export function newest<Item extends { readonly revision: number }>(items: readonly Item[]): Item[] {
  return items.toSorted((a, b) => b.revision - a.revision).slice(0, mostChanges);
}

/**
 * Finds the most recently changed documents. Every open overview page requests them after each change, so callers with
 * the same permissions share one scan until a document changes.
 */
export class NewestDocuments implements InTurns {
  private readonly known = new Map<Rights, Promise<Key[]>>();
  private watcher: Watcher | undefined;
  private expiry: NodeJS.Timeout | undefined;

  constructor(private readonly calls: Calls) {}

  shownTo(rights: Rights): Promise<Key[]> {
    if (!this.watcher?.live) this.watch();
    const keys = this.known.get(rights) ?? this.find(rights);
    this.known.set(rights, keys);
    return keys;
  }

  /** A shared scan can outlive the request that started it. It reads only the in-memory index, so it cannot fail. */
  inTurns(step: (machine: Machine) => boolean): void {
    this.calls.longWork.add(() => step(this.calls.replica.machine));
  }

  private async find(rights: Rights): Promise<Key[]> {
    let found: { readonly key: Key; readonly revision: number }[] = [];
    const visit = (key: Key, machine: Machine): boolean => {
      found.push({ key, revision: machine.lastChange({ key, end: undefined }) });
      if (found.length > 10 * mostChanges) found = newest(found);
      return true;
    };
    await new Promise((done) => walkKeys(this, rights.readableKeys.intersection(keysBelow(CONFIG_ROOT)), visit, done));
    return newest(found).map(({ key }) => key);
  }

  private watch(): void {
    const { hub, machine } = this.calls.replica;
    this.forget();
    const sink = { isOwn: true, onChanges: this.forget, onCompacted: this.forget } as const;
    this.watcher = hub.watch([prefixRange(CONFIG_ROOT as Key)], machine.revision, sink);
    this.expiry = setTimeout(this.forget, keptMs).unref();
  }

  private readonly forget = (): true => {
    clearTimeout(this.expiry);
    this.watcher?.cancel();
    this.known.clear();
    return true;
  };
}
