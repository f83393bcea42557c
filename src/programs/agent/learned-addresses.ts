/** Keeps the agent away from advertised addresses that lead to another cluster from this host (see known-cluster.ts). */
import type { Log } from '../../base/log.js';
import { KnownCluster, otherClusterWarning, type Verdict } from '../../client/connection/known-cluster.js';
import { defaultTuning } from '../../client/options.js';

export class LearnedAddresses {
  private readonly cluster = new KnownCluster();
  /** The cluster that each address has shown to its last probe. */
  private readonly shown = new Map<string, string>();
  /** When each address that has led to another cluster is due for another probe, by performance.now(). */
  private readonly recheckAt = new Map<string, number>();

  constructor(private readonly log: Log | undefined) {}

  /** False until a configured endpoint has named the cluster. */
  get canJudge(): boolean {
    return !this.cluster.isEmpty;
  }

  /** Records the cluster in a response from a configured endpoint. */
  onConfigured(address: string, cluster: string, mayBeStale: boolean): void {
    this.cluster.note(address, cluster, mayBeStale);
  }

  isOwn(address: string): boolean {
    const shown = this.shown.get(address);
    return shown !== undefined && this.cluster.verdictOn(shown) === 'same';
  }

  isForeign(address: string): boolean {
    const shown = this.shown.get(address);
    return shown !== undefined && this.cluster.verdictOn(shown) === 'other';
  }

  /** Returns true, at most every few seconds, if the address has led to another cluster and should be probed again. */
  takeRecheck(address: string): boolean {
    const now = performance.now();
    if (!this.isForeign(address) || now < (this.recheckAt.get(address) ?? 0)) return false;
    this.recheckAt.set(address, now + defaultTuning.deniedMs);
    return true;
  }

  /** @param cluster from the response to the probe. A member without data sends none. */
  judge(address: string, cluster: string | undefined): Verdict {
    if (cluster === undefined) return 'unknown';
    this.shown.set(address, cluster);
    const verdict = this.cluster.verdictOn(cluster);
    if (verdict !== 'other') return verdict;
    if (!this.recheckAt.has(address)) this.log?.warn({ address }, otherClusterWarning);
    this.recheckAt.set(address, performance.now() + defaultTuning.deniedMs);
    return verdict;
  }
}
