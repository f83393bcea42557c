/** The requests or connections that are open, for a shutdown that waits for them. */
export class OpenSet<Item> {
  private readonly items = new Map<Item, (() => void) | undefined>();

  [Symbol.iterator](): Iterator<Item> {
    return this.items.keys();
  }

  has(item: Item): boolean {
    return this.items.has(item);
  }

  add(item: Item): void {
    this.items.set(item, undefined);
  }

  delete(item: Item): void {
    this.items.get(item)?.();
    this.items.delete(item);
  }

  /** Resolves once the items that are open now have been deleted. Call it only once. */
  async ended(): Promise<void> {
    await Promise.all([...this].map((item) => new Promise<void>((resolve) => this.items.set(item, resolve))));
  }
}
