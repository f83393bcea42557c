/** Groups instances by application and by VIP address, so that a list is rebuilt only if one of its own has changed. */
import type { Key } from '../../base/ids.js';
import type { Entry } from './entry.js';
import type { Status } from './status.js';

const vipKinds = ['vipAddress', 'secureVipAddress'] as const;
export type GroupKind = 'app' | (typeof vipKinds)[number];

/** A group per name would take far more memory than such an instance. These share one group, which lookups search. */
const maxVipNames = 8;
const manyVips = 'many';

export class ListingGroups {
  /** The number of instances in each status, without those that a traffic split withholds. */
  readonly statusCounts = new Map<Status, number>();
  private readonly groups = new Map<string, { readonly keys: Set<Key>; generation: number }>();
  private readonly known = new Map<Key, { readonly entry: Entry; readonly isWithheld: boolean }>();
  private generation = 0;

  keysOf(kind: GroupKind, name: string): Key[] {
    const own = [...(this.groups.get(`${kind} ${name}`)?.keys ?? [])];
    if (kind === 'app') return own;
    const hasName = (key: Key) => this.known.get(key)?.entry.details.verbatim[kind]?.split(',').includes(name);
    return [...own, ...[...(this.groups.get(manyVips)?.keys ?? [])].filter(hasName)];
  }

  /** Returns a value that changes whenever one of the group's instances does. */
  versionOf(kind: GroupKind, name: string): string {
    const names = kind === 'app' ? [`app ${name}`] : [`${kind} ${name}`, manyVips];
    return names.map((each) => this.groups.get(each)?.generation).join();
  }

  set(entry: Entry, isWithheld: boolean): void {
    this.delete(entry.key);
    this.known.set(entry.key, { entry, isWithheld });
    if (!isWithheld) this.count(entry.status, 1);
    for (const name of groupNamesOf(entry)) {
      const keys = this.groups.get(name)?.keys ?? new Set();
      this.groups.set(name, { keys: keys.add(entry.key), generation: ++this.generation });
    }
  }

  delete(key: Key): void {
    const before = this.known.get(key);
    if (!before) return;
    this.known.delete(key);
    if (!before.isWithheld) this.count(before.entry.status, -1);
    for (const name of groupNamesOf(before.entry)) {
      const group = this.groups.get(name);
      if (!group?.keys.delete(key)) continue;
      group.generation = ++this.generation;
      if (group.keys.size === 0) this.groups.delete(name);
    }
  }

  private count(status: Status, by: number): void {
    const count = (this.statusCounts.get(status) ?? 0) + by;
    if (count > 0) this.statusCounts.set(status, count);
    else this.statusCounts.delete(status);
  }
}

function groupNamesOf({ details }: Entry): string[] {
  const vips = vipKinds.flatMap((kind) => details.verbatim[kind]?.split(',').map((name) => `${kind} ${name}`) ?? []);
  return [`app ${details.app}`, ...(vips.length > maxVipNames ? [manyVips] : vips)];
}
