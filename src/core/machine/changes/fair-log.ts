/**
 * A bounded sequence of replicated records, stored outside the key space. Namespaces share it fairly, and so do the
 * sources within a namespace. Eviction depends only on the retained records, so it is the same after a restart.
 */
import { FairMap } from '../../../base/collections/fair-map.js';
import type { Stamp } from '../../model/change-entry.js';
import type { Journal } from '../kv/journal.js';

export interface Retention<Item> {
  /** The most that the weights may add up to. */
  capacity(): number;
  weightOf(item: Item, json: string): number;
  /** Names the item's source within its namespace. */
  sourceOf(item: Item): string;
  /** Whether the item's source may use only a hundredth of the capacity, even while there is room. */
  isCapped(item: Item): boolean;
  /** The names under which `tagged` finds the item. */
  tagsOf?(item: Item): readonly string[];
}

/** In a full log, items of this age go first. Otherwise retired namespaces would keep their shares forever. */
const STALE_MS = 30 * 86_400_000;

interface Slot<Item> {
  readonly id: number;
  readonly revision: number;
  /** Undefined once it is evicted. */
  item: Item | undefined;
}

export class FairLog<Item extends Stamp & { readonly namespace: string }> {
  size = 0;
  /** Sorted by ID. Evicted slots are removed in bulk. */
  private slots: Slot<Item>[] = [];
  /** The position before which all slots are evicted. */
  private head = 0;
  /** Each namespace is its own owner, and has its slots by source. */
  private readonly namespaces = new FairMap<string, FairMap<number, Slot<Item>>>();
  private readonly tags = new Map<string, Set<Slot<Item>>>();
  private loaded: { readonly item: Item; readonly weight: number }[] = [];

  constructor(
    private readonly journal: Journal,
    private readonly prefix: string,
    private readonly retention: Retention<Item>,
  ) {}

  /** The newest item is never evicted, so IDs are not reused. */
  get newest(): Item | undefined {
    return this.slots.at(-1)?.item;
  }

  get(id: number): Item | undefined {
    const slot = this.slots[this.positionOf(id)];
    return slot?.id === id ? slot.item : undefined;
  }

  /** Yields the items below an ID, newest first. The iteration stays valid while the log changes. */
  *before(id = Number.POSITIVE_INFINITY): Generator<Item> {
    const { slots } = this;
    for (let at = this.positionOf(id) - 1; at >= 0; at--) {
      const item = slots[at]?.item;
      if (item) yield item;
    }
  }

  newestOf(namespace: string, source: string): Item | undefined {
    return this.namespaces.get(namespace)?.value.newestOf(source)?.value.item;
  }

  /** Yields a source's items, newest first. Finish the iteration before the log changes. */
  *allOf(namespace: string, source: string): Generator<Item> {
    for (const { item } of this.namespaces.get(namespace)?.value.valuesOf(source) ?? []) if (item) yield item;
  }

  /** Returns the items with a tag, oldest first. */
  tagged(tag: string): Item[] {
    return [...(this.tags.get(tag) ?? [])].flatMap(({ item }) => item ?? []);
  }

  /** Returns the items that have the same revision as this one, oldest first. */
  sameRevision({ id, revision }: Stamp): Item[] {
    const { slots } = this;
    let from = this.positionOf(id);
    let to = from;
    while (slots[from - 1]?.revision === revision) from--;
    while (slots[to]?.revision === revision) to++;
    return slots.slice(from, to).flatMap(({ item }) => item ?? []);
  }

  /** @param floor a number that the new ID must exceed */
  append(create: (id: number) => Item, floor = 0): void {
    const { item, json } = this.store(create(Math.max(this.slots.at(-1)?.id ?? 0, floor) + 1));
    const own = this.add(item, this.retention.weightOf(item, json));
    const capacity = this.retention.capacity();
    const source = this.retention.sourceOf(item);
    if (this.retention.isCapped(item))
      while (own.weightOf(source) > capacity / 100) if (!this.evict(own.oldestOf(source)?.value)) break;
    while (this.namespaces.weight > capacity) if (!this.evict(this.victim(item, capacity))) break;
  }

  /** Rewrites an item in place. Its source, tags and weight must stay the same. */
  replace(item: Item): void {
    const slot = this.slots[this.positionOf(item.id)];
    if (slot?.id === item.id && slot.item) slot.item = this.store(item).item;
  }

  /** Loads a stored record. Ignores records with a different prefix. */
  load(name: string, json: string): void {
    if (!name.startsWith(this.prefix)) return;
    const item = JSON.parse(json) as Item;
    this.loaded.push({ item, weight: this.retention.weightOf(item, json) });
  }

  finishLoad(): void {
    for (const { item, weight } of this.loaded.sort((a, b) => a.item.id - b.item.id)) this.add(item, weight);
    this.loaded = [];
  }

  /** Returns the item as a restart would load it. */
  private store(item: Item): { item: Item; json: string } {
    const json = JSON.stringify(item);
    this.journal.write({ kind: 'named', name: this.nameOf(item.id), json });
    return { item: JSON.parse(json) as Item, json };
  }

  /** Padded, so that storage keeps new records together. */
  private nameOf(id: number): string {
    return this.prefix + String(id).padStart(12, '0');
  }

  private add(item: Item, weight: number): FairMap<number, Slot<Item>> {
    const slot = { id: item.id, revision: item.revision, item };
    const own = this.namespaces.get(item.namespace)?.value ?? new FairMap();
    own.set(item.id, slot, this.retention.sourceOf(item), weight);
    this.namespaces.set(item.namespace, own, item.namespace, own.weight);
    this.slots.push(slot);
    for (const tag of this.retention.tagsOf?.(item) ?? [])
      this.tags.set(tag, (this.tags.get(tag) ?? new Set<Slot<Item>>()).add(slot));
    this.size++;
    return own;
  }

  /** The largest namespace loses the oldest item of its largest source, or its oldest if all its sources are small. */
  private victim(added: Item, capacity: number): Slot<Item> | undefined {
    while (this.head < this.slots.length && !this.slots[this.head]?.item) this.head++;
    const oldest = this.slots[this.head];
    if (oldest?.item && added.atMs - oldest.item.atMs > STALE_MS) return oldest;
    const own = this.namespaces.oldestOfLargest?.value;
    const largest = own?.oldestOfLargest;
    const isLarge = largest && largest.key !== added.id && largest.share.weight > capacity / 1_000;
    const chosen = isLarge ? largest : own?.oldest;
    return chosen?.key === added.id ? oldest : chosen?.value;
  }

  private evict(slot: Slot<Item> | undefined): boolean {
    if (!slot?.item || slot === this.slots.at(-1)) return false;
    const { namespace } = slot.item;
    const own = this.namespaces.get(namespace)?.value;
    own?.delete(slot.id);
    if (own?.size) this.namespaces.set(namespace, own, namespace, own.weight);
    else this.namespaces.delete(namespace);
    this.journal.write({ kind: 'named', name: this.nameOf(slot.id), json: undefined });
    for (const tag of this.retention.tagsOf?.(slot.item) ?? []) {
      const tagged = this.tags.get(tag);
      if (tagged?.delete(slot) && tagged.size === 0) this.tags.delete(tag);
    }
    slot.item = undefined;
    if (--this.size < this.slots.length / 2) {
      this.slots = this.slots.filter(({ item }) => item);
      this.head = 0;
    }
    return true;
  }

  /** Returns the position of the first slot whose ID is at least `id`. */
  private positionOf(id: number): number {
    let [low, high] = [0, this.slots.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.slots[middle]?.id ?? id) < id) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
