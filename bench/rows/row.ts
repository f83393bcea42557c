import type { Cluster } from '../cluster/cluster.js';

/** What one row measured in one run of one store. */
export interface Measured {
  /** The value shown in the table. */
  readonly value: number;
  /** Additional measurements for the results file. */
  readonly details?: Readonly<Record<string, number>>;
  /** Failure messages. Any failure invalidates the result. */
  readonly failures: readonly string[];
}

export interface Setting {
  readonly cluster: Cluster;
  /** The duration of the measurement, which follows a warm-up of `warmUpMs`. */
  readonly ms: number;
  readonly warmUpMs: number;
  /** Whether this is a quick run, with smaller sizes. */
  readonly quick: boolean;
  /** The total number of runs. */
  readonly runs: number;
  /** Returns an earlier row's value in the same run, or undefined if it did not run. */
  earlier(row: string, store: 'etcd' | 'quorate'): number | undefined;
  /** Values shared between the rows and stores of one run. */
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
  /** The target for the ratio of Quorate to etcd: a minimum or a maximum, depending on `better`. */
  readonly bar?: number;
  /** Whether `bar` applies to Quorate's own value instead of the ratio. */
  readonly absolute?: boolean;
  /** Whether the ratio is etcd's value divided by Quorate's, with `bar` as its minimum. */
  readonly isCost?: boolean;
  /** Whether the row is part of a quick run. */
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
