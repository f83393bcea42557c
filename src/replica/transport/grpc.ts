/**
 * The production peer transport: one gRPC stream from each member to every other, plus one per Raft snapshot transfer.
 */

import { assert } from '../../base/assert.js';
import type { ClusterId, MemberId, Term } from '../../base/ids.js';
import { MIN_LEVEL } from '../../base/levels.js';
import type { Log } from '../../base/log.js';
import { parseAddress } from '../../base/settings/address.js';
import type { SnapshotMeta } from '../../core/raft/types.js';
import { Connections } from '../../net/connections/connections.js';
import type { PeerTls } from '../../net/tls/member-tls.js';
import { BootstrapGate } from './bootstrap-gate.js';
import { snapshotChannel } from './channel.js';
import { type Handshake, handshakeMetadata, type RejectionDetails } from './handshake.js';
import { type ClusterHistory, isCommitted, mayExchange } from './history.js';
import { type LinkEvents, PeerLink } from './peer-link.js';
import { type LocalMember, PeerServer } from './peer-server.js';
import { countChunks, PeerTraffic } from './peer-traffic.js';
import { RestoreFence, type RestoreState } from './restore-fence.js';
import { isOutdated, type ProcessRun } from './runs.js';
import { SnapshotStreamError, streamSnapshot } from './snapshot-stream.js';
import type { Summary } from './summary.js';
import type { PeerAddress, PeerMessage, PeerStatus, Transport, TransportHandlers } from './transport.js';

export interface GrpcTransportOptions {
  readonly self: LocalMember;
  /** The other members. */
  readonly peers: readonly PeerAddress[];
  readonly clusterId: ClusterId;
  /** Must increase with every start of this member. */
  readonly incarnation: number;
  /** Returns this member's status for each handshake. */
  readonly peerStatus: () => PeerStatus;
  /** The term and log index that this member's previous process reached, according to its data directory. */
  readonly lastRun?: ProcessRun | undefined;
  /**
   * Called if a peer has seen this member get further than its data directory shows, so the directory is an old copy.
   * The transport stops, and the member should too.
   */
  readonly onOutdated?: (witness: string) => void;
  /** Called if another process is already running as this member. This process should stop. */
  readonly onDuplicate?: (message: string) => void;
  /** True if this member has no data, and cannot know whether the cluster in its settings already exists. */
  readonly waitsToBootstrap?: boolean;
  readonly restore?: RestoreState;
  /** Called with the peers that reject this member because they share a restore of a backup that it was not part of. */
  readonly onSuperseded?: (peers: ReadonlySet<MemberId>) => void;
  /** Describes this member to the peers that it cannot connect to. */
  readonly summary?: () => Summary;
  /** Called on each attempt to connect, in either direction, with a member that has another cluster's data. */
  readonly onOtherCluster?: (other: OtherMember) => void;
  readonly log: Log;
  /** The process-wide connection limit. Unlimited by default. */
  readonly connections?: Connections;
  /** If undefined, peer connections are neither encrypted nor authenticated. */
  readonly tls?: PeerTls | undefined;
}

export interface OtherMember {
  readonly id: MemberId;
  readonly history: ClusterHistory | undefined;
  readonly summary: Summary | undefined;
}

export class GrpcTransport implements Transport {
  readonly bootstrap: BootstrapGate;
  private readonly links = new Map<MemberId, PeerLink>();
  private readonly stopping = new AbortController();
  private server: PeerServer | undefined;
  private wasAccepted = false;
  private listening = false;
  private handlers: TransportHandlers | undefined;
  private readonly peerNames = new Map<MemberId, string>();
  private readonly removed = new Set<MemberId>();
  /** Peers that have connected to this member but are not listed by setPeers() yet. */
  private readonly guests = new Set<MemberId>();

  private readonly restore: RestoreFence;
  /** The restore ID of each such peer. Undefined if its version does not report it. */
  private readonly supersededBy = new Map<MemberId, number | undefined>();
  private level = MIN_LEVEL;

  constructor(private readonly options: GrpcTransportOptions) {
    this.bootstrap = new BootstrapGate(this.links, options.peerStatus, options.log);
    this.restore = new RestoreFence(options.restore, () => {
      this.server?.dropAll('this member now follows another era');
      for (const link of this.links.values()) link.reconnect();
    });
  }

  /**
   * Opens the peer port ahead of start(), to tell empty peers that this member has data. They would otherwise bootstrap
   * while it loads that data. For every other purpose, they count it as down.
   * @throws FatalError if the port is in use
   */
  announceLoading(): Promise<void> {
    this.server ??= this.createServer();
    return this.server.listen();
  }

  async start(handlers: TransportHandlers): Promise<void> {
    assert(!this.handlers, 'a transport is started once');
    this.handlers = handlers;
    this.server ??= this.createServer();
    if (this.links.size === 0) this.setPeers(this.options.peers, []);
    await this.server.start(handlers);
    if (this.stopping.signal.aborted) return;
    this.listening = true;
    if (this.options.waitsToBootstrap) this.bootstrap.wait(() => handlers.onAlone?.());
    for (const link of this.links.values()) link.connect();
  }

  private createServer(): PeerServer {
    const { self, clusterId, peerStatus, log, connections = Connections.unbounded(), tls } = this.options;
    const { peerNames, removed, restore } = this;
    return new PeerServer({
      ...{ self, clusterId, restore, peerNames, removed, peerStatus, log, connections, tls },
      level: () => this.level,
      summary: () => this.options.summary?.(),
      historyAt: (peer) => [this.statusOf(peer)?.history].find(isCommitted),
      isGuest: (peer) => this.guests.has(peer),
      trafficOf: (peer) => this.links.get(peer)?.traffic ?? new PeerTraffic(),
      onHandshake: (caller) => this.bootstrap.onCall(caller),
      onCaller: ({ from, address }) => this.links.get(from)?.onCall(address),
      onUnknown: (caller, name) => this.acceptUnknown(caller, name),
      onForward: (peer) => this.links.get(peer)?.notices.onForward(),
      onOtherCluster: ({ from: id, history, summary }) => this.options.onOtherCluster?.({ id, history, summary }),
    });
  }

  setPeers(peers: readonly PeerAddress[], removed: readonly MemberId[]): void {
    if (this.stopping.signal.aborted) return;
    for (const id of removed) this.removed.add(id);
    for (const id of [...this.links.keys()]) {
      const named = peers.some((peer) => peer.id === id);
      const stays = named || (this.guests.has(id) && !this.removed.has(id));
      if (!stays) this.forget(id);
    }
    for (const peer of peers) {
      this.guests.delete(peer.id);
      const link = this.links.get(peer.id);
      if (link) {
        this.peerNames.set(peer.id, peer.name);
        link.moveTo(peer);
      } else if (!this.removed.has(peer.id)) this.link(peer);
    }
  }

  /** Handles a connection from an unknown member. It is accepted if it has a non-empty log and gives its address. */
  private acceptUnknown({ from, bootstrapped, address }: Handshake, name: string | undefined): boolean {
    if (!bootstrapped || !parseAddress(address) || this.stopping.signal.aborted) return false;
    this.guests.add(from);
    this.link({ id: from, name: name ?? from.toString(16), isNameless: name === undefined, address });
    return true;
  }

  private link(peer: PeerAddress): void {
    const { handlers } = this;
    this.peerNames.set(peer.id, peer.name);
    assert(handlers, 'the transport is started');
    const { log } = this.options;
    const events = this.eventsOf(peer, handlers);
    const link = new PeerLink(peer, () => this.handshakeWith(peer.id), events, Math.random, log, this.outboundTls);
    this.links.set(peer.id, link);
    if (this.listening) link.connect();
  }

  private eventsOf({ id, name }: PeerAddress, handlers: TransportHandlers): LinkEvents {
    const { lastRun, onOutdated, onDuplicate } = this.options;
    return {
      onConnected: (peer, peerStatus) => {
        this.supersededBy.delete(peer);
        this.server?.dropOtherHistories();
        handlers.onConnected(peer, peerStatus);
      },
      onRefused: (refusal) => this.onRefused(id, refusal, handlers),
      onSuperseded: () => this.onSuperseded(id),
      onDisconnected: (peer, refused) => handlers.onDisconnected(peer, refused),
      onRemoved: () => {
        if (!this.mayHaveBeenSuccessor(id)) handlers.onRemoved?.();
      },
      onFirstAccepted: (seen) => {
        this.wasAccepted = true;
        if (!lastRun || !seen || !isOutdated(lastRun, seen)) return true;
        void this.stop();
        onOutdated?.(name);
        return false;
      },
      onDuplicate: (message) => {
        // Stop as a duplicate only if no peer has accepted this process yet. Once accepted, it may be the original, and
        // the duplicate merely reached a restarted peer first.
        if (!this.wasAccepted) onDuplicate?.(message);
      },
    };
  }

  private onRefused(id: MemberId, { cause, status, summary }: RejectionDetails, handlers: TransportHandlers): void {
    const history = status.history;
    const own = this.options.peerStatus().history;
    if (isCommitted(history) && !isCommitted(own) && !mayExchange(own, history)) handlers.onOtherHistory?.();
    else if (cause === 'history' || cause === 'restore') this.options.onOtherCluster?.({ id, history, summary });
  }

  private onSuperseded(id: MemberId): void {
    const restoreId = this.links.get(id)?.refusal?.summary?.restoreId;
    // If this member was restored too, each host may have made a restore of its own.
    if (restoreId === undefined && this.restore.id !== undefined) return;
    this.supersededBy.set(id, restoreId);
    const together = [...this.supersededBy].flatMap(([peer, each]) => (each === restoreId ? peer : []));
    this.options.onSuperseded?.(new Set(together));
  }

  /**
   * A listed member without data takes the ID that its name gives. If the peer has removed that ID but still has the
   * name, the lost directory may be that of the member which replaced it.
   */
  private mayHaveBeenSuccessor(peer: MemberId): boolean {
    const { self, waitsToBootstrap = false, peerStatus } = this.options;
    const names = this.links.get(peer)?.refusal?.summary?.members ?? [];
    return waitsToBootstrap && !peerStatus().bootstrapped && names.includes(self.name);
  }

  private forget(id: MemberId): void {
    this.links.get(id)?.stop();
    this.links.delete(id);
    this.peerNames.delete(id);
    this.guests.delete(id);
    this.server?.drop(id);
  }

  send(message: PeerMessage): void {
    this.links.get(message.to)?.send(message);
  }

  flush(isUrgent = false): void {
    for (const link of this.links.values()) link.flush(isUrgent);
  }

  async sendSnapshot(
    to: MemberId,
    term: Term,
    meta: SnapshotMeta,
    chunks: AsyncIterable<Uint8Array>,
    sha256: () => Promise<string>,
    signal?: AbortSignal,
  ): Promise<boolean> {
    const peer = this.links.get(to);
    if (!peer || this.stopping.signal.aborted) return false;
    const metadata = handshakeMetadata(this.handshakeWith(to));
    const sent = countChunks(chunks, (bytes) => {
      peer.traffic.sentBytes += bytes;
    });
    const signals = signal ? [this.stopping.signal, signal] : [this.stopping.signal];
    try {
      const snapshot = { term, meta, chunks: sent, sha256 };
      const channel = snapshotChannel(peer, this.outboundTls, this.options.log);
      return await streamSnapshot(channel, metadata, snapshot, signals);
    } catch (error) {
      if (!(error instanceof SnapshotStreamError)) throw error;
      peer.traffic.sendFailures++;
      if (!signals.some(({ aborted }) => aborted)) {
        const fields = { peer: peer.name, error: error.message };
        this.options.log.warn(fields, `snapshot to ${peer.name} failed: ${error.message}`);
      }
      return false;
    }
  }

  /** The TLS configuration for outbound connections. Undefined means plaintext. */
  private get outboundTls(): PeerTls | undefined {
    const { tls } = this.options;
    return tls?.mode === 'accept' ? undefined : tls;
  }

  setLevel(level: number): void {
    this.level = level;
    this.server?.dropOlder(level);
    for (const link of this.links.values()) link.dropOlder(level);
  }

  onHistoryChanged(): void {
    this.server?.dropOtherHistories();
    for (const link of this.links.values()) link.tellHistory();
  }

  onRecovering(): void {
    this.server?.dropEmpty();
  }

  mayBootstrap(): boolean {
    return this.bootstrap.isOpen;
  }

  bootstrapWait(): string | undefined {
    return this.bootstrap.waitMessage;
  }

  statusOf(peer: MemberId): PeerStatus | undefined {
    return this.links.get(peer)?.status;
  }

  isRefusing(peer: MemberId): boolean {
    return this.links.get(peer)?.isRefused ?? false;
  }

  isConnected(peer: MemberId): boolean {
    return this.links.get(peer)?.connected ?? false;
  }

  traffic(): ReadonlyMap<MemberId, PeerTraffic> {
    return new Map([...this.links].map(([id, link]) => [id, link.traffic]));
  }

  async stop(): Promise<void> {
    this.stopping.abort();
    this.bootstrap.stop();
    for (const link of this.links.values()) link.stop();
    await this.server?.stop();
  }

  private handshakeWith(to: MemberId): Handshake {
    const { self, clusterId, incarnation, peerStatus, lastRun } = this.options;
    const address = self.peerAddress;
    const restoreId = this.restore.id;
    return {
      level: this.level,
      clusterId,
      restoreId,
      from: self.id,
      to,
      incarnation,
      ...peerStatus(),
      address,
      lastRun,
      summary: this.options.summary?.(),
    };
  }
}
