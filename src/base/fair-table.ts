/**
 * A map with a memory budget that several owners share. An owner may use all of it while nobody else needs it. When it
 * is full, the largest owner gives way, so every owner can get at least an equal share.
 */

interface Share {
  readonly owner: string;
  /** Least recently set first. */
  readonly keys: Set<string>;
  bytes: number;
}

interface Entry<V> {
  readonly value: V;
  readonly share: Share;
  readonly bytes: number;
}

export class FairTable<V> {
  private readonly entries = new Map<string, Entry<V>>();
  private readonly shares = new Map<string, Share>();
  private bytes = 0;

  /** @param onFull receives the owner whose entry was rejected or evicted */
  constructor(
    private readonly maxBytes: () => number,
    private readonly onFull: (owner: string) => void,
  ) {}

  get(key: string): V | undefined {
    return this.entries.get(key)?.value;
  }

  /** Adds or replaces an entry. Returns false if there is no room, and no other owner has more than this one would. */
  set(key: string, value: V, owner: string, bytes: number): boolean {
    const growth = () => bytes - (this.entries.get(key)?.bytes ?? 0);
    while (growth() > 0 && this.bytes + growth() > this.maxBytes()) {
      const larger = this.largestAbove((this.shares.get(owner)?.bytes ?? 0) + growth());
      this.onFull(larger?.owner ?? owner);
      const [oldest] = larger?.keys ?? [];
      if (oldest === undefined) return false;
      this.delete(oldest);
    }
    this.release(key);
    const share = this.shares.get(owner) ?? { owner, keys: new Set(), bytes: 0 };
    this.shares.set(owner, share);
    this.entries.set(key, { value, share, bytes });
    share.keys.add(key);
    share.bytes += bytes;
    this.bytes += bytes;
    return true;
  }

  delete(key: string): void {
    this.release(key);
    this.entries.delete(key);
  }

  *values(): IterableIterator<V> {
    for (const { value } of this.entries.values()) yield value;
  }

  private release(key: string): void {
    const entry = this.entries.get(key);
    if (!entry) return;
    const { share, bytes } = entry;
    share.keys.delete(key);
    share.bytes -= bytes;
    this.bytes -= bytes;
    if (share.keys.size === 0) this.shares.delete(share.owner);
  }

  private largestAbove(bytes: number): Share | undefined {
    let largest: Share | undefined;
    for (const share of this.shares.values()) if (share.bytes > (largest?.bytes ?? bytes)) largest = share;
    return largest;
  }
}
