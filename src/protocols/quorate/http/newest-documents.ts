import type { Key } from '../../../base/ids.js';
import { prefixRange } from '../../../base/ranges.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import type { KeyChange } from '../../../core/machine/types.js';
import { CONFIG_ROOT } from '../../../core/model/config-keys.js';
import { need } from '../../../core/model/grant.js';
import type { Permissions } from '../../../core/model/permissions.js';
import type { Watcher } from '../../../replica/watch/types.js';
import type { Calls } from '../../../server/call/calls.js';
import { type InTurns, keysBelow, walkKeys } from '../../../server/paging/walk.js';

const maxChanges = 20;
const cacheTtlMs = 60_000;
/** After this many documents have changed, a new scan replaces the old one. */
const maxUpdates = 1_000;

interface Changed {
  readonly key: Key;
  readonly revision: number;
}

export function newest<Item extends { readonly revision: number }>(items: readonly Item[]): Item[] {
  return items.toSorted((a, b) => b.revision - a.revision).slice(0, maxChanges);
}

/**
 * Finds the most recently changed documents. Every open overview page requests them after each change, so callers with
 * the same permissions share one scan, and the documents written since are added to its result.
 */
export class NewestDocuments implements InTurns {
  private readonly cache = new Map<Permissions, Promise<Changed[]>>();
  /** The revisions of the documents that were written since the watch started. */
  private updates = new Map<Key, number>();
  private watcher: Watcher | undefined;
  private expiry: NodeJS.Timeout | undefined;

  constructor(private readonly calls: Calls) {}

  async visibleTo(permissions: Permissions): Promise<Key[]> {
    if (!this.watcher?.live) this.watch();
    const { updates } = this;
    const scan = this.cache.get(permissions) ?? this.find(permissions);
    this.cache.set(permissions, scan);
    const found = (await scan).filter(({ key }) => !updates.has(key));
    for (const [key, revision] of updates)
      if (permissions.allows(need.keys('read', key))) found.push({ key, revision });
    // One revision's documents are listed by key, as in a scan.
    return newest(found.sort((a, b) => (a.key < b.key ? -1 : 1))).map(({ key }) => key);
  }

  /** A shared scan can outlive the request that started it. It reads only the in-memory index, so it cannot fail. */
  inTurns(step: (machine: StateMachine) => boolean): void {
    this.calls.longWork.add(() => step(this.calls.replica.machine));
  }

  private async find(permissions: Permissions): Promise<Changed[]> {
    let found: Changed[] = [];
    const visit = (key: Key, machine: StateMachine): boolean => {
      found.push({ key, revision: machine.lastChange({ key, end: undefined }) });
      if (found.length > 10 * maxChanges) found = newest(found);
      return true;
    };
    await new Promise((done) =>
      walkKeys(this, permissions.readableKeys.intersection(keysBelow(CONFIG_ROOT)), visit, done),
    );
    return newest(found);
  }

  private watch(): void {
    const { hub, machine } = this.calls.replica;
    this.invalidate();
    const sink = { isOwn: true, onChanges: this.onChanges, onCompacted: this.invalidate } as const;
    this.watcher = hub.watch([prefixRange(CONFIG_ROOT as Key)], machine.revision, sink);
    this.expiry = setTimeout(this.invalidate, cacheTtlMs).unref();
  }

  /** After a deletion, only a scan can tell which document moves up into the list. */
  private readonly onChanges = (revision: number, changes: readonly KeyChange[]): true => {
    if (this.updates.size + changes.length > maxUpdates || changes.some(({ current }) => current.deleted))
      return this.invalidate();
    for (const { current } of changes) this.updates.set(current.key, revision);
    return true;
  };

  private readonly invalidate = (): true => {
    clearTimeout(this.expiry);
    this.watcher?.cancel();
    this.cache.clear();
    this.updates = new Map();
    return true;
  };
}
