/**
 * Peer queries: request/response messages for data that only one member has, such as its subscribers. The payloads are
 * opaque to this layer.
 */
import type { MemberId } from '../base/ids.js';
import type { PeerQueryMessage, Transport } from './transport/transport.js';

export interface PeerQueriesOptions {
  readonly memberId: MemberId;
  readonly incarnation: number;
  readonly transport: Pick<Transport, 'isConnected' | 'isRefusing' | 'send'>;
  /** Returns true if a peer's messages arrive. It is running then, even if a firewall refuses connections to it. */
  readonly isHeard?: (peer: MemberId) => boolean;
  readonly clock: { now(): number; wall(): number };
}

/** The state of this member's connection to a peer. */
export interface LinkState {
  /** `refused` means that the peer's process is not running. */
  readonly connection: 'open' | 'refused' | 'none';
  /** When the connection was lost, by the wall clock. */
  readonly lostAtMs?: number;
}

interface Pending {
  readonly to: MemberId;
  readonly deadline: number;
  readonly resolve: (response: Uint8Array | undefined) => void;
}

export class PeerQueries {
  /** Handles incoming queries and must not reject. Queries are ignored until it is set. */
  handler: ((request: Uint8Array) => Promise<Uint8Array>) | undefined;
  private readonly pending = new Map<number, Pending>();
  private readonly lost = new Map<MemberId, LinkState>();
  private token: number;

  constructor(private readonly options: PeerQueriesOptions) {
    // Query tokens include the process incarnation, so a late response to a previous process never matches a new query.
    this.token = (options.incarnation % 2 ** 20) * 2 ** 32;
  }

  linkTo(member: MemberId): LinkState {
    const { memberId, transport } = this.options;
    if (member === memberId || transport.isConnected(member)) return { connection: 'open' };
    const link = this.lost.get(member) ?? { connection: 'none' };
    return this.options.isHeard?.(member) ? { ...link, connection: 'none' } : link;
  }

  /** Like a `refused` link, but also true for a peer that has refused every connection since this process started. */
  isDown(member: MemberId): boolean {
    const { transport, isHeard } = this.options;
    const { connection, lostAtMs } = this.linkTo(member);
    if (connection !== 'none' || lostAtMs !== undefined) return connection === 'refused';
    return transport.isRefusing?.(member) === true && !isHeard?.(member);
  }

  /**
   * Queries a member, which may be this one. Resolves to undefined if it is unreachable or does not respond in time.
   */
  query(to: MemberId, data: Uint8Array, waitMs: number): Promise<Uint8Array | undefined> {
    const { memberId, transport, clock } = this.options;
    if (to !== memberId && !transport.isConnected(to)) return Promise.resolve(undefined);
    return new Promise((resolve) => {
      const token = ++this.token;
      this.pending.set(token, { to, deadline: clock.now() + waitMs, resolve });
      this.send(to, token, false, data);
    });
  }

  onMessage({ from, token, isResponse, data }: PeerQueryMessage): void {
    if (!isResponse) void this.handler?.(data).then((reply) => this.send(from, token, true, reply));
    // Copy the data, because it is a view of the transport's buffer.
    else if (this.pending.get(token)?.to === from) this.settle(token, Buffer.from(data));
  }

  onConnected(peer: MemberId): void {
    this.lost.delete(peer);
  }

  onDisconnected(peer: MemberId, refused: boolean): void {
    const lostAtMs = this.lost.get(peer)?.lostAtMs ?? this.options.clock.wall();
    this.lost.set(peer, { connection: refused ? 'refused' : 'none', lostAtMs });
    for (const [token, { to }] of this.pending) if (to === peer) this.settle(token, undefined);
  }

  expire(now: number): void {
    for (const [token, { deadline }] of this.pending) if (deadline <= now) this.settle(token, undefined);
  }

  private settle(token: number, response: Uint8Array | undefined): void {
    this.pending.get(token)?.resolve(response);
    this.pending.delete(token);
  }

  private send(to: MemberId, token: number, isResponse: boolean, data: Uint8Array): void {
    const { memberId: from, transport } = this.options;
    const message: PeerQueryMessage = { kind: 'peerQuery', from, to, token, isResponse, data };
    if (to === from) this.onMessage(message);
    else transport.send(message);
  }
}
