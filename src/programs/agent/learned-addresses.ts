/** Keeps the agent away from advertised addresses that lead to another cluster from this host (see known-cluster.ts). */
import type { Socket } from 'node:net';
import type { Log } from '../../base/log.js';
import { KnownCluster, otherClusterWarning, type Verdict } from '../../client/connection/known-cluster.js';
import { defaultTuning } from '../../client/options.js';

interface Shown {
  readonly cluster: string;
  /** While one of these connections is open, the same process has the address. */
  readonly sockets: Set<Socket>;
}

export class LearnedAddresses {
  private readonly cluster = new KnownCluster();
  private readonly shown = new Map<string, Shown>();
  /** When each address that has led to another cluster is due for another probe, by performance.now(). */
  private readonly recheckAt = new Map<string, number>();

  constructor(private readonly log: Log | undefined) {}

  /** Records the lineage in a response from a configured endpoint. */
  onConfigured(address: string, lineage: string, mayBeStale: boolean): void {
    this.cluster.note(address, lineage, mayBeStale);
  }

  isVerified(address: string): boolean {
    const shown = this.shown.get(address);
    if (this.cluster.isEmpty) return true;
    return shown !== undefined && shown.sockets.size > 0 && this.cluster.verdictOn(shown.cluster) === 'same';
  }

  isForeign(address: string): boolean {
    const shown = this.shown.get(address);
    return shown !== undefined && this.cluster.verdictOn(shown.cluster) === 'other';
  }

  /** Returns true, at most every few seconds, if the address has led to another cluster and should be probed again. */
  takeRecheck(address: string): boolean {
    const now = performance.now();
    if (!this.isForeign(address) || now < (this.recheckAt.get(address) ?? 0)) return false;
    this.recheckAt.set(address, now + defaultTuning.deniedMs);
    return true;
  }

  /** @param cluster the lineage in the response to the probe. A member without data sends none. */
  judge(address: string, socket: Socket, cluster: string | undefined): Verdict {
    if (cluster === undefined) return 'unknown';
    if (this.shown.get(address)?.cluster !== cluster) this.shown.set(address, { cluster, sockets: new Set() });
    this.onSocket(address, socket);
    const verdict = this.cluster.verdictOn(cluster);
    if (verdict !== 'other') return verdict;
    if (!this.recheckAt.has(address)) this.log?.warn({ address }, otherClusterWarning);
    this.recheckAt.set(address, performance.now() + defaultTuning.deniedMs);
    return verdict;
  }

  /** Call this for each connection that has had a response since the address was probed. */
  onSocket(address: string, socket: Socket): void {
    const sockets = this.shown.get(address)?.sockets;
    if (!sockets || sockets.has(socket) || socket.destroyed) return;
    sockets.add(socket.once('close', () => sockets.delete(socket)));
  }

  /** After a failure, the other connections may be dead too. */
  onFailure(address: string): void {
    this.shown.get(address)?.sockets.clear();
  }
}
