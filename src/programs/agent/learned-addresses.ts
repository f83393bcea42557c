/** Keeps the agent away from advertised addresses that lead to another cluster from this host (see known-cluster.ts). */
import type { OutgoingHttpHeaders } from 'node:http';
import type { Socket } from 'node:net';
import type { Log } from '../../base/log.js';
import { identify } from '../../client/connection/identify.js';
import { clusterOf, KnownCluster, otherClusterWarning, type Verdict } from '../../client/connection/known-cluster.js';
import type { TlsOptions } from '../../client/connection/tls.js';
import { defaultTuning } from '../../client/options.js';
import type { SentMetadata } from '../../net/grpc/call-headers.js';
import { lightTransport } from '../../terminal/connect/light-transport.js';

export interface LearnedOptions {
  readonly log?: Log;
  /** The agent's own credentials, which members before 0.4.0 may need before they identify themselves. */
  readonly credentials?: () => OutgoingHttpHeaders;
}

interface Shown {
  readonly cluster: string;
  /** While one of these connections is open, the same process has the address. */
  readonly sockets: Set<Socket>;
}

/** How often a configured endpoint that has not identified its cluster is asked again. */
const askAgainMs = 30_000;

export class LearnedAddresses {
  private readonly cluster = new KnownCluster();
  private readonly shown = new Map<string, Shown>();
  /** When each address that has led to another cluster is due for another probe, by performance.now(). */
  private readonly recheckAt = new Map<string, number>();
  /** A configured endpoint that must be asked for its cluster. */
  private toAsk: string | undefined;
  private askAgainAt = 0;

  constructor(
    private readonly tls: TlsOptions | undefined,
    private readonly options: LearnedOptions,
  ) {}

  /** Records the lineage in a response from a configured endpoint. */
  onConfigured(address: string, lineage: string, mayBeStale: boolean): void {
    if (this.toAsk === address) this.toAsk = undefined;
    this.cluster.note(address, lineage, mayBeStale);
  }

  /** Call this after a join or heartbeat without a lineage, which members before 0.6.0 send only over gRPC. */
  onMissingLineage(address: string, isJoin: boolean): void {
    if (isJoin || (!this.cluster.has(address) && performance.now() >= this.askAgainAt)) this.toAsk = address;
  }

  /** Call this when the agent has learned addresses. Otherwise it need not know its cluster. */
  async identifyCluster(): Promise<void> {
    const address = this.toAsk;
    if (address === undefined) return;
    this.toAsk = undefined;
    this.askAgainAt = performance.now() + askAgainMs;
    const cluster = await this.askOverGrpc(address);
    if (cluster !== undefined) this.cluster.note(address, cluster);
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

  /** @param lineage from the response to the probe, which has none before 0.11.0 */
  async judge(address: string, socket: Socket, lineage: string | undefined): Promise<Verdict> {
    const cluster = lineage ?? (await this.askOverGrpc(address));
    if (cluster === undefined) return 'unknown';
    if (this.shown.get(address)?.cluster !== cluster) this.shown.set(address, { cluster, sockets: new Set() });
    this.onSocket(address, socket);
    const verdict = this.cluster.verdictOn(cluster);
    if (verdict !== 'other') return verdict;
    if (!this.recheckAt.has(address)) this.options.log?.warn({ address }, otherClusterWarning);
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

  private askOverGrpc(address: string): Promise<string | undefined> {
    const transport = lightTransport(address, this.tls, defaultTuning);
    const credentials = (): SentMetadata => {
      const { authorization } = this.options.credentials?.() ?? {};
      return authorization ? { authorization } : {};
    };
    return new Promise((resolve) => {
      identify(transport, { credentials, deadline: Date.now() + defaultTuning.hedgeAfterMs }, (_failure, header) => {
        transport.close();
        resolve(header ? clusterOf(header) : undefined);
      });
    });
  }
}
