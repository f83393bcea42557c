/** Rows that share their data. Each group has its own file, and a line in main.ts. */
export interface Group {
  /** The names of the rows, for `--only`. */
  readonly rows: readonly string[];
  /** A small and a large amount of data. A cost that differs between them grows with the store. */
  readonly sizes: readonly [small: number, large: number];
  /** Starts the servers of a built checkout, and stores the data. */
  prepare(checkout: string, size: number): Promise<Fixture>;
  /** The same on a real Consul, if it has these calls. */
  prepareConsul?(program: string, size: number): Promise<Fixture>;
}

export interface Fixture {
  /** Makes one change, and measures its cost. Throws if the result does not show the change. */
  measure(row: string): Promise<Figures>;
  close(): Promise<void>;
}

/** A row's figures by their labels, which include the unit, such as `{ 'server CPU, ms': 12, calls: 52 }`. */
export type Figures = Readonly<Record<string, number>>;
