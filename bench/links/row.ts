/** What the rows of the benchmark have in common. */
import type { StoreKind } from '../cluster/cluster.js';
import type { DistantCluster, Layout } from './distant-cluster.js';

export interface Store {
  readonly kind: StoreKind;
  /** The built checkout that has Quorate's client and CLI. Undefined for etcd. */
  readonly checkout: string | undefined;
}

/** One value of one of a row's figures. */
export interface Sample {
  /** Distinguishes the figures of a row that has several. */
  readonly label?: string;
  readonly value: number;
  readonly failovers?: number;
  /** The errors of the calls that failed. */
  readonly failures?: readonly string[];
}

export interface Load {
  /** Runs one round. */
  measure(): Promise<readonly Sample[]>;
  close?(): Promise<unknown>;
}

export interface Row {
  readonly name: string;
  readonly unit: 'round trips' | 's' | 'MB/s';
  readonly layout: Layout;
  /** Stores what the row needs, and then sets the cluster's delay. */
  prepare(cluster: DistantCluster, store: Store): Promise<Load>;
}
