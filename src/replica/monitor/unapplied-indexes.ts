/** More indexes only make the times of a member that is far behind less exact. */
const maxLength = 4_096;

/** Log indexes that this member has yet to apply, each with a time, oldest first. */
export class UnappliedIndexes {
  private readonly queue: { readonly index: number; readonly at: number }[] = [];

  /** @param spacingMs an index is ignored if its time is this close to the previous one's */
  constructor(private readonly spacingMs = 0) {}

  /** Infinity if there is none. */
  get oldestAt(): number {
    return this.queue[0]?.at ?? Number.POSITIVE_INFINITY;
  }

  add(index: number, at: number): void {
    const last = this.queue.at(-1);
    if (last && (index < last.index || at - last.at < this.spacingMs || this.queue.length >= maxLength)) return;
    this.queue.push({ index, at });
  }

  /** Drops the older indexes above this one. Those that were given up in an accepted data loss would block the queue. */
  supersede(index: number, at: number): void {
    for (let last = this.queue.at(-1); last && last.index > index && last.at <= at; last = this.queue.at(-1))
      this.queue.pop();
  }

  /** Drops the indexes that are applied, or dated before a time. Returns the time of the last one. */
  drop(applied: number, before = Number.NEGATIVE_INFINITY): number | undefined {
    let at: number | undefined;
    for (let [first] = this.queue; first && (first.index <= applied || first.at < before); [first] = this.queue)
      at = this.queue.shift()?.at;
    return at;
  }
}
