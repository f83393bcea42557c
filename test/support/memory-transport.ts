/** An in-memory peer transport. Messages are not serialized, and an injected scheduler decides when they arrive. */
import { setMaxListeners } from 'node:events';
import { assert } from '../../src/base/assert.js';
import type { MemberId, Term } from '../../src/base/ids.js';
import { MIN_LEVEL } from '../../src/base/levels.js';
import type { SnapshotMeta } from '../../src/core/raft/types.js';
import type {
  PeerAddress,
  PeerMessage,
  PeerStatus,
  Transport,
  TransportHandlers,
} from '../../src/replica/transport/transport.js';
import { Level } from '../../src/wire/proto/gen/internal.js';

/** An event in flight. The scheduler calls `run` to deliver it, possibly late or out of order, or never to drop it. */
export interface Delivery {
  readonly from: MemberId;
  readonly to: MemberId;
  /**
   * A 'message' may be dropped or reordered. The other kinds model connection events, which may be delayed but must
   * arrive in order.
   */
  readonly what: 'message' | 'connected' | 'disconnected' | 'removed' | 'snapshot' | 'snapshotAnswer';
  /** Set if `what` is 'message'. */
  readonly message: PeerMessage | undefined;
  run(): void;
}
export type Scheduler = (delivery: Delivery) => void;

export interface MemoryTransportOptions {
  readonly self: MemberId;
  readonly peers: readonly MemberId[];
  readonly peerStatus: () => PeerStatus;
}

/** Connects the in-memory transports of one cluster. */
export class MemoryNetwork {
  private readonly running = new Map<MemberId, MemoryTransport>();

  /** @param schedule by default delivers everything promptly and in order */
  constructor(readonly schedule: Scheduler = (delivery) => setImmediate(() => delivery.run())) {}

  create(options: MemoryTransportOptions): MemoryTransport {
    return new MemoryTransport(this, options);
  }

  /** The running transport of a member. */
  at(member: MemberId): MemoryTransport | undefined {
    return this.running.get(member);
  }

  /** Simulates a connection reset between two members in both directions. They then reconnect. */
  reset(a: MemberId, b: MemberId): void {
    const [one, other] = [this.running.get(a), this.running.get(b)];
    if (!one || !other) return;
    for (const [from, to] of [
      [one, other],
      [other, one],
    ] as const) {
      from.lose(to, false);
      if (!from.notifyIfRemoved(to) && (from.dials(to) || to.dials(from))) this.connect(from, to);
    }
  }

  /** @internal */
  join(transport: MemoryTransport): void {
    assert(!this.running.has(transport.self), 'the member is already running');
    this.running.set(transport.self, transport);
    for (const other of this.running.values()) {
      if (other !== transport) this.introduce(transport, other);
    }
  }

  /** @internal Transport `a` has learned of member `id` and tries to connect to it. */
  dial(a: MemoryTransport, id: MemberId): void {
    const b = this.running.get(id);
    if (b && this.running.get(a.self) === a) this.introduce(a, b);
  }

  private introduce(a: MemoryTransport, b: MemoryTransport): void {
    if (b.notifyIfRemoved(a) || !(a.dials(b) || b.dials(a))) return;
    a.meet(b.self);
    b.meet(a.self);
    this.connect(a, b);
    this.connect(b, a);
  }

  /** @internal */
  leave(transport: MemoryTransport): void {
    this.running.delete(transport.self);
    for (const other of this.running.values()) other.lose(transport, true);
  }

  /** @internal Schedules a delivery to `to`, which is dropped if `to` has stopped by then. */
  deliver(
    from: MemberId,
    to: MemoryTransport,
    what: Delivery['what'],
    arrive: () => void,
    message?: PeerMessage,
  ): void {
    const run = () => {
      if (this.running.get(to.self) === to) arrive();
    };
    this.schedule({ from, to: to.self, what, message, run });
  }

  /** @internal Disconnects or reconnects peers after a transport's feature level has changed. */
  onLevel(transport: MemoryTransport): void {
    for (const other of this.running.values()) {
      if (other === transport) continue;
      for (const [from, to] of [
        [transport, other],
        [other, transport],
      ] as const) {
        if (!from.isCompatibleWith(to)) from.leave(to);
        else if (from.left.delete(to)) this.connect(from, to);
      }
    }
  }

  private connect(from: MemoryTransport, to: MemoryTransport): void {
    this.deliver(to.self, from, 'connected', () => {
      if (this.running.get(to.self) !== to) return;
      if (from.isCompatibleWith(to)) from.open(to);
      else from.left.add(to);
    });
  }
}

export class MemoryTransport implements Transport {
  private handlers: TransportHandlers | undefined;
  /** Open streams to peers. A restarted peer is a new transport object, and a reset creates a new stream object. */
  private readonly streams = new Map<MemberId, { readonly to: MemoryTransport; readonly standing: PeerStatus }>();
  /** @internal Running peers that are disconnected because of incompatible feature levels. */
  readonly left = new Set<MemoryTransport>();
  private level = MIN_LEVEL;
  private readonly leaving = new AbortController();
  private readonly peers: Set<MemberId>;
  private readonly removed = new Set<MemberId>();
  /** Peers that connected to this member before `setPeers` listed them. */
  private readonly guests = new Set<MemberId>();

  /** Use MemoryNetwork.create. */
  constructor(
    private readonly network: MemoryNetwork,
    private readonly options: MemoryTransportOptions,
  ) {
    this.peers = new Set(options.peers);
    // Every Raft snapshot in flight adds a listener.
    setMaxListeners(0, this.leaving.signal);
  }

  get self(): MemberId {
    return this.options.self;
  }

  async start(handlers: TransportHandlers): Promise<void> {
    assert(!this.handlers, 'the transport is already started');
    this.handlers = handlers;
    this.network.join(this);
  }

  send(message: PeerMessage): void {
    const stream = this.streams.get(message.to);
    if (!stream) return;
    const { to } = stream;
    const arrive = () => {
      // The receiver closes the stream when it gets a message that it cannot decode.
      if (to.cannotRead(message)) this.network.reset(this.self, to.self);
      // Messages in flight on a broken stream are lost.
      else if (this.streams.get(message.to) === stream || this.stopped) to.handlers?.onMessage(message);
    };
    this.network.deliver(this.self, to, 'message', arrive, message);
  }

  /** Reports that part of a large message from a peer has arrived. */
  noteSending(from: MemberId): void {
    this.handlers?.onSending?.(from);
  }

  /** Nothing is buffered, so there is nothing to flush. */
  flush(): void {}

  async sendSnapshot(
    to: MemberId,
    term: Term,
    meta: SnapshotMeta,
    chunks: AsyncIterable<Uint8Array>,
    sha256: () => Promise<string>,
    signal?: AbortSignal,
  ): Promise<boolean> {
    const receiver = this.streams.get(to)?.to;
    // The peer may have stopped without this side noticing yet.
    if (!receiver || this.stopped || receiver.stopped) return false;
    const ended = new AbortController();
    const gone = ended.signal;
    const end = () => ended.abort();
    const ends = [this.leaving.signal, receiver.leaving.signal, ...(signal ? [signal] : [])];
    if (ends.some(({ aborted }) => aborted)) end();
    // AbortSignal.any would leak: such a signal is never garbage-collected while it has a listener, and it retains the
    // whole network.
    for (const leaving of ends) leaving.addEventListener('abort', end);
    let failure: { readonly error: unknown } | undefined;
    let hash: string | undefined;
    async function* arriving(): AsyncGenerator<Uint8Array> {
      try {
        for await (const chunk of chunks) {
          gone.throwIfAborted();
          yield chunk;
        }
        hash = await sha256();
      } catch (error) {
        if (!gone.aborted) failure = { error };
        throw error;
      }
      gone.throwIfAborted();
    }
    const snapshot = {
      from: this.self,
      term,
      meta,
      chunks: arriving(),
      sha256() {
        assert(hash !== undefined, 'the snapshot hash was requested before the last chunk');
        return hash;
      },
    };
    const installed = await new Promise<boolean>((resolve) => {
      gone.addEventListener('abort', () => resolve(false), { once: true });
      this.network.deliver(this.self, receiver, 'snapshot', () => {
        const respond = (value: boolean) => this.network.deliver(to, this, 'snapshotAnswer', () => resolve(value));
        void receiver.receive(snapshot).then(respond, () => respond(false));
      });
    });
    for (const leaving of ends) leaving.removeEventListener('abort', end);
    if (failure) throw failure.error;
    return installed;
  }

  setPeers(peers: readonly PeerAddress[], removed: readonly MemberId[]): void {
    const before = [...this.peers];
    for (const id of removed) {
      if (this.removed.has(id)) continue;
      this.removed.add(id);
      const other = this.network.at(id);
      // A removed peer would otherwise keep reconnecting.
      if (other?.knows(this.self) && !before.includes(id)) this.notifyIfRemoved(other);
    }
    this.peers.clear();
    for (const { id } of peers) {
      this.guests.delete(id);
      if (!this.removed.has(id)) this.peers.add(id);
    }
    for (const id of this.guests)
      if (this.removed.has(id)) this.guests.delete(id);
      else this.peers.add(id);
    for (const id of before) {
      const other = this.network.at(id);
      if (this.peers.has(id) || !other) continue;
      this.lose(other, false);
      other.lose(this, false);
      // The peer reconnects.
      if (!this.notifyIfRemoved(other)) this.network.dial(other, this.self);
    }
    for (const id of this.peers) {
      const called = before.includes(id) && (this.streams.has(id) || this.network.at(id)?.knows(this.self));
      if (!called) this.network.dial(this, id);
    }
  }

  setLevel(level: number): void {
    if (level === this.level) return;
    this.level = level;
    this.network.onLevel(this);
  }

  statusOf(peer: MemberId): PeerStatus | undefined {
    return this.streams.get(peer)?.standing;
  }

  isConnected(peer: MemberId): boolean {
    return this.streams.has(peer);
  }

  async stop(): Promise<void> {
    if (this.stopped) return;
    this.leaving.abort();
    this.streams.clear();
    if (this.network.at(this.self) === this) this.network.leave(this);
  }

  /** @internal */
  knows(member: MemberId): boolean {
    return this.peers.has(member);
  }

  /** @internal Whether this transport dials the other one and is accepted. */
  dials(other: MemoryTransport): boolean {
    if (!this.peers.has(other.self)) return false;
    return other.peers.has(this.self) || (this.options.peerStatus().bootstrapped && !other.removed.has(this.self));
  }

  /** @internal */
  meet(member: MemberId): void {
    if (this.peers.has(member)) return;
    this.peers.add(member);
    this.guests.add(member);
  }

  /** @internal Notifies the other member if it has been removed from the cluster, and returns whether it has. */
  notifyIfRemoved(other: MemoryTransport): boolean {
    if (!this.removed.has(other.self)) return false;
    this.network.deliver(this.self, other, 'removed', () => {
      other.handlers?.onRemoved?.();
      this.handlers?.onDisconnected(other.self, true);
    });
    return true;
  }

  private get knownLevel(): number {
    return this.options.peerStatus().maxLevel;
  }

  /** @internal Whether each side supports the other's feature level. */
  isCompatibleWith(other: MemoryTransport): boolean {
    return this.knownLevel >= other.level && other.knownLevel >= this.level;
  }

  /** @internal */
  leave(other: MemoryTransport): void {
    if (this.streams.get(other.self)?.to !== other) return;
    this.lose(other, false);
    this.left.add(other);
  }

  private cannotRead(message: PeerMessage): boolean {
    if (message.kind !== 'appendRequest') return false;
    return message.entries.some(({ kind, data }) => kind === 'level' && Level.decode(data).level > this.knownLevel);
  }

  /** @internal Called when a peer accepts this member's stream. */
  open(to: MemoryTransport): void {
    // A real link has one stream at a time, and reports the old stream's end before the new one opens.
    if (this.streams.delete(to.self)) this.handlers?.onDisconnected(to.self, false);
    const peerStatus = to.options.peerStatus();
    this.streams.set(to.self, { to, standing: peerStatus });
    this.handlers?.onConnected(to.self, peerStatus);
  }

  /** @internal Called when this member's stream to a peer breaks. */
  lose(to: MemoryTransport, refused: boolean): void {
    const stream = this.streams.get(to.self);
    if (stream?.to !== to) return;
    this.network.deliver(to.self, this, 'disconnected', () => {
      if (this.streams.get(to.self) !== stream) return;
      this.streams.delete(to.self);
      this.handlers?.onDisconnected(to.self, refused);
    });
  }

  private get stopped(): boolean {
    return this.leaving.signal.aborted;
  }

  private receive(snapshot: Parameters<TransportHandlers['onSnapshot']>[0]): Promise<boolean> {
    return this.handlers?.onSnapshot(snapshot) ?? Promise.resolve(false);
  }
}
