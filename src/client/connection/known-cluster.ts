/**
 * Recognizes a client's cluster at an address that nobody configured. Members advertise addresses that may lead to another
 * cluster from where the client is, such as a laptop's own while it reaches staging through a tunnel. A restored copy
 * is another cluster too. It looks just like a restore in place, so only a configured endpoint can introduce a new era.
 */
import { eraOf } from '../../base/lineage.js';
import type { ResponseHeader } from '../../wire/proto/gen/quorate.js';

/** `unknown` is a member with the right cluster ID and no lineage: it has no data yet, or its cluster is just starting. */
export type Verdict = 'same' | 'other' | 'unknown';

export const otherClusterText = 'the address leads to another cluster';
export const otherClusterWarning =
  'ignoring an advertised address that leads to another cluster from this host, or to a restore that no configured endpoint has shown yet';

/** Returns the cluster's era, or else its ID, which is the first part of that and only hashes its name. */
export function clusterOf({ clusterId, timelineId }: Pick<ResponseHeader, 'clusterId' | 'timelineId'>): string {
  return eraOf({ clusterId, eraId: timelineId }) ?? clusterId.toString(16);
}

export class KnownCluster {
  /** The cluster that each configured endpoint last reported with a quorum, and any that it has reported since without one. */
  private readonly reports = new Map<string, { readonly current: string; readonly stale?: string }>();

  get isEmpty(): boolean {
    return this.reports.size === 0;
  }

  /**
   * Records the response of a configured endpoint, which may lead to a rebuilt cluster at any time. A member without data or
   * without a quorum does not prove that the previous cluster is gone.
   * @param cluster see clusterOf()
   */
  note(address: string, cluster: string, isStale = false): void {
    const { current } = this.reports.get(address) ?? {};
    if (current !== undefined && refines(current, cluster)) return;
    const isDoubtful = isStale && current !== undefined && !refines(cluster, current);
    this.reports.set(address, isDoubtful ? { current, stale: cluster } : { current: cluster });
  }

  verdictOn(cluster: string): Verdict {
    const known = [...this.reports.values()].flatMap(({ current, stale }) => (stale ? [current, stale] : [current]));
    if (known.includes(cluster)) return 'same';
    const namesakes = known.filter((each) => idOf(each) === idOf(cluster));
    if (namesakes.length === 0) return 'other';
    if (cluster === idOf(cluster)) return 'unknown';
    return namesakes.every((each) => each === idOf(each)) ? 'same' : 'other';
  }
}

/** Whether `name` says more than `prefix` about the same cluster. */
function refines(name: string, prefix: string): boolean {
  return name.startsWith(`${prefix}-`);
}

function idOf(cluster: string): string {
  return cluster.split('-', 1)[0] ?? cluster;
}
