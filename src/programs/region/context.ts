/** The settings and state that the parts of the region sync share. */
import { remoteLeaseTtlMs } from '../../base/registry/remote-use.js';
import type { Connection } from '../../client/connection/connection.js';
import type { ElectionContext } from '../reconcile/election.js';
import { replicaTiming } from '../reconcile/timing.js';
import type { RegionMetrics } from './metrics.js';

export const defaultTiming = {
  ...replicaTiming,
  /** How long a service must have had enough healthy local instances before its remote ones are drained. */
  failbackMs: 30_000,
  /** The TTL of the remote instances. It outlasts a takeover that coincides with a leader election. */
  leaseTtlMs: remoteLeaseTtlMs,
  renewMs: 5_000,
  /** A watch of the source is outdated after this long without a confirmation. It outlasts a leader election there. */
  confirmationMs: 15_000,
  /** How long instances get to register again in a source that was rebuilt or restored. */
  rebuildMs: 60_000,
  /** The timeout of a probe or a list of services. */
  requestMs: 5_000,
  /** How often the stored evacuations are read. */
  evacuationMs: 1_000,
  /** How often deadlines are checked. */
  tickMs: 250,
};
export type Timing = Readonly<typeof defaultTiming>;

/** `connection` and `registry` belong to the local cluster. The origin's ID is the source's cluster ID. */
export interface RegionContext extends ElectionContext {
  readonly source: Connection;
  readonly always: boolean;
  readonly timing: Timing;
  readonly metrics: RegionMetrics;
  /** Returns since when this replica has been active, by performance.now(), or undefined if it may not write. */
  readonly activeSince: () => number | undefined;
}
