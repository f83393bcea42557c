import type { Cluster } from '../cluster/cluster.js';

/** What one row measured in one run of one store. */
export interface Measured {
  /** What the table shows. */
  readonly value: number;
  /** Whatever else was seen; for the file of results. */
  readonly details?: Readonly<Record<string, number>>;
  /** What went wrong, in sentences. With any of them this is not a result. */
  readonly failures: readonly string[];
}

export interface Setting {
  readonly cluster: Cluster;
  /** How long a load is measured, and how long it runs before. */
  readonly ms: number;
  readonly warmUpMs: number;
  /** Everything is to be smaller. */
  readonly quick: boolean;
  /** How many runs there are in all. */
  readonly runs: number;
  /** What a row gave before in the same run; undefined when it did not run. */
  earlier(row: string, store: 'etcd' | 'quorate'): number | undefined;
  /** What the rows of one run tell each other, of either store. */
  readonly notes: Map<string, number>;
  /** Called when the measured time of a load begins and ends. */
  readonly onBegin?: () => Promise<void>;
  readonly onEnd?: () => Promise<void>;
}

export type Unit = '/s' | 'µs' | 'ms' | 'MiB' | 's' | 'bytes' | '%';

/** One line of the table. */
export interface Row {
  readonly name: string;
  readonly about: string;
  readonly unit: Unit;
  readonly better: 'higher' | 'lower';
  /** What the ratio of Quorate to etcd should reach, or not exceed. */
  readonly bar?: number;
  /** The bar is for what Quorate shows, whatever etcd does. */
  readonly absolute?: boolean;
  /** The ratio is etcd's divided by Quorate's, and should reach the bar. */
  readonly isCost?: boolean;
  /** Part of a quick run. */
  readonly quick?: boolean;
  measure(setting: Setting): Promise<Measured>;
}

/** Rows that share a cluster with fresh data. */
export interface Stage {
  readonly name: string;
  readonly rows: readonly Row[];
  /** Fills the store. */
  prepare(setting: Setting): Promise<void>;
}
