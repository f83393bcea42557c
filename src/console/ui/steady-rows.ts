const newForMs = 4000;

/** Keeps a list from moving under the hand: values change in place, while rows keep their order, and come and go only when the hand is away. */
export class SteadyRows<Row> {
  rows: readonly Row[];
  /** New rows that are held back. */
  waiting = 0;
  /** Keys of rows that are only shown so that the others stay where they are. */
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

  update(given: readonly Row[], underHand: boolean, now: number): void {
    for (const [key, at] of this.arrivals) if (now - at >= newForMs) this.arrivals.delete(key);
    if (given === this.given && (underHand || this.waiting + this.gone.size === 0)) return;
    this.given = given;
    const current = new Map(given.map((row) => [this.keyOf(row), row]));
    const shown = new Set(this.rows.map(this.keyOf));
    if (underHand && shown.size > 0) this.hold(current, shown);
    else this.merge(current, shown, now);
  }

  isNew(key: string): boolean {
    return this.arrivals.has(key);
  }

  /** When the last row stops being new; undefined: none is. */
  get settlesAt(): number | undefined {
    const last = [...this.arrivals.values()].at(-1);
    return last === undefined ? undefined : last + newForMs;
  }

  private hold(current: ReadonlyMap<string, Row>, shown: ReadonlySet<string>): void {
    this.rows = this.rows.map((row) => current.get(this.keyOf(row)) ?? row);
    this.gone = new Set([...shown].filter((key) => !current.has(key)));
    this.waiting = current.size - (shown.size - this.gone.size);
  }

  /** New rows take the places that they have in the given order; the others fill the rest in their old order. */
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
