const newForMs = 4000;

/**
 * Keeps a live list from shifting under the pointer. Values update in place. Rows are added, removed or reordered
 * only while the user is not interacting with the list.
 */
export class SteadyRows<Row> {
  rows: readonly Row[];
  /** The number of new rows that are not shown yet. */
  waiting = 0;
  /** The keys of removed rows that are still shown so that the other rows do not move. */
  gone: ReadonlySet<string> = new Set();
  /** True if the rows are shown otherwise than they were given. */
  isHeld = false;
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
    if (given === this.given && (isInteracting || !this.isHeld)) return;
    this.given = given;
    const current = new Map(given.map((row) => [this.keyOf(row), row]));
    const shown = new Set(this.rows.map(this.keyOf));
    if (isInteracting && shown.size > 0) this.hold(current, shown);
    else this.show(current, shown, now);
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
    this.isHeld = this.waiting > 0 || this.rows.some((row, at) => row !== this.given[at]);
  }

  private show(current: ReadonlyMap<string, Row>, shown: ReadonlySet<string>, now: number): void {
    for (const key of current.keys()) if (!shown.has(key)) this.arrivals.set(key, now);
    this.rows = [...current.values()];
    this.isHeld = false;
    this.gone = new Set();
    this.waiting = 0;
  }
}
