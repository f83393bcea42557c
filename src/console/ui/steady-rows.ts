const newForMs = 4000;

/**
 * Keeps a live list from shifting under the pointer. Values update in place and rows keep their order. Rows are added
 * or removed only while the user is not interacting with the list.
 */
export class SteadyRows<Row> {
  rows: readonly Row[];
  /** The number of new rows that are not shown yet. */
  waiting = 0;
  /** The keys of removed rows that are still shown so that the other rows do not move. */
  gone: ReadonlySet<string> = new Set();
  private given: readonly Row[];
  private readonly arrivals = new Map<string, number>();

  constructor(
    rows: readonly Row[],
    private readonly keyOf: (row: Row) => string,
  ) {
    this.rows = rows;
    this.given = rows;
  }

  update(given: readonly Row[], isInteracting: boolean, now: number): void {
    for (const [key, at] of this.arrivals) if (now - at >= newForMs) this.arrivals.delete(key);
    if (given === this.given && (isInteracting || this.waiting + this.gone.size === 0)) return;
    this.given = given;
    const current = new Map(given.map((row) => [this.keyOf(row), row]));
    const shown = new Set(this.rows.map(this.keyOf));
    if (isInteracting && shown.size > 0) this.hold(current, shown);
    else this.merge(current, shown, now);
  }

  isNew(key: string): boolean {
    return this.arrivals.has(key);
  }

  /** When the last new row loses its highlight, or undefined if no row is new. */
  get settlesAt(): number | undefined {
    const last = [...this.arrivals.values()].at(-1);
    return last === undefined ? undefined : last + newForMs;
  }

  private hold(current: ReadonlyMap<string, Row>, shown: ReadonlySet<string>): void {
    this.rows = this.rows.map((row) => current.get(this.keyOf(row)) ?? row);
    this.gone = new Set([...shown].filter((key) => !current.has(key)));
    this.waiting = current.size - (shown.size - this.gone.size);
  }

  /**
   * Inserts new rows at their positions in the given order. Existing rows fill the other positions in their previous
   * order.
   */
  private merge(current: ReadonlyMap<string, Row>, shown: ReadonlySet<string>, now: number): void {
    const kept = [...shown].filter((key) => current.has(key)).values();
    this.rows = [...current].map(([key, row]) => {
      if (shown.has(key)) return current.get(kept.next().value ?? key) ?? row;
      this.arrivals.set(key, now);
      return row;
    });
    this.gone = new Set();
    this.waiting = 0;
  }
}
