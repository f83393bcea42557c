/**
 * The simulated peer network. It delays, drops, reorders and duplicates messages, partitions in one or both directions,
 * and resets connections.
 */
import type { MemberId } from '../../src/base/ids.js';
import type { Random } from '../../src/base/random.js';
import type { PeerMessage, Transport } from '../../src/replica/transport/transport.js';
import { type Delivery, MemoryNetwork, type MemoryTransport } from '../support/memory-transport.js';
import type { Swarm } from './swarm.js';
import type { Scope, World } from './world.js';

/** A connection that is silent for this long is reset, as by a keep-alive timeout. */
const breaksAfterMs = 3_000;
/** The probability, per chunk, that a snapshot stream breaks while faults are active. */
const snapshotBreakProbability = 0.1;

/** One direction between two members. */
class Link {
  cut = false;
  cutAt = 0;
  /** Whether messages sent during a partition are buffered and delivered late, instead of dropped. */
  holds = false;
  slowMs = 0;
  /** Message types that are dropped. */
  lost: readonly PeerMessage['kind'][] = [];
  /** The arrival time of the latest in-order delivery. */
  lastArrival = 0;
  held: Held[] = [];
  /**
   * The sender process that owns the connection. Messages from an earlier process may arrive after those from a later
   * one.
   */
  run: Scope | undefined;

  constructor(
    readonly from: MemberId,
    readonly to: MemberId,
  ) {}
}

interface Held {
  readonly run: Scope;
  readonly arrive: () => void;
}

export class SimNetwork {
  readonly memory = new MemoryNetwork((delivery) => this.carry(delivery));
  /** Whether messages are dropped, duplicated and reordered. */
  faulty = true;
  /** Called for every message when it is sent. */
  onSent: (message: PeerMessage) => void = () => {};
  /** Called for every message just before it is delivered. */
  onArrives: (message: PeerMessage) => void = () => {};
  /** Returns the delay in milliseconds before a message is replayed, or undefined for no replay. */
  replayDelay: (delivery: Delivery) => number | undefined = () => undefined;
  private readonly links = new Map<number, Link>();
  private readonly numbers = new Map<MemberId, number>();
  private readonly random: Random;

  constructor(
    private readonly world: World,
    private readonly swarm: Swarm,
    private readonly scopeOf: (member: MemberId) => Scope,
  ) {
    this.random = world.random('network');
  }

  /** Partitions one direction of a link. */
  cut(from: MemberId, to: MemberId): void {
    const link = this.link(from, to);
    if (link.cut) return;
    link.cut = true;
    link.cutAt = this.world.now;
    link.holds = this.random() < 0.5;
    this.world.after(breaksAfterMs * (0.5 + this.random()), this.world.always, () => {
      if (link.cut && this.world.now - link.cutAt >= breaksAfterMs / 2) this.reset(from, to);
    });
  }

  heal(from: MemberId, to: MemberId): void {
    const link = this.link(from, to);
    link.cut = false;
    for (const { run, arrive } of link.held.splice(0))
      if (run === this.scopeOf(from)) this.inOrder(link, this.latency(link), to, arrive);
      else this.world.after(this.late(), this.scopeOf(to), arrive);
  }

  slow(from: MemberId, to: MemberId, milliseconds: number): void {
    this.link(from, to).slowMs = milliseconds;
  }

  /** Drops messages of the given types from now on. */
  lose(from: MemberId, to: MemberId, kinds: readonly PeerMessage['kind'][]): void {
    this.link(from, to).lost = kinds;
  }

  /** Resets the connections between two members. Messages in flight are lost. */
  reset(a: MemberId, b: MemberId): void {
    this.world.trace.note('connections break', a, b);
    this.memory.reset(a, b);
  }

  healAll(): void {
    this.faulty = false;
    for (const link of this.links.values()) {
      link.slowMs = 0;
      link.lost = [];
      this.heal(link.from, link.to);
    }
  }

  isCut(from: MemberId, to: MemberId): boolean {
    return this.link(from, to).cut;
  }

  /** Wraps a transport so that its snapshots also travel over the simulated network. */
  over(transport: MemoryTransport): Transport {
    return {
      start: (handlers) => transport.start(handlers),
      send: (message) => {
        this.onSent(message);
        transport.send(message);
      },
      flush: () => transport.flush(),
      setPeers: (peers, removed) => transport.setPeers(peers, removed),
      setLevel: (level) => transport.setLevel(level),
      statusOf: (peer) => transport.statusOf(peer),
      isConnected: (peer) => transport.isConnected(peer),
      stop: () => transport.stop(),
      sendSnapshot: (to, term, meta, chunks, sha256, signal) =>
        transport.sendSnapshot(to, term, meta, this.slowly(transport.self, to, chunks), sha256, signal),
    };
  }

  private async *slowly(from: MemberId, to: MemberId, chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    const link = this.link(from, to);
    const [sender, receiver] = [this.scopeOf(from), this.scopeOf(to)];
    const reader = chunks[Symbol.asyncIterator]();
    for (;;) {
      let chunk: IteratorResult<Uint8Array> | undefined;
      let failed = false;
      reader.next().then(
        (next) => {
          chunk = next;
        },
        () => {
          failed = true;
        },
      );
      do {
        await this.world.sleep(this.latency(link), receiver);
        const broken = link.cut || !sender.alive || (chunk && this.faulty && this.random() < snapshotBreakProbability);
        if (failed || broken) throw new Error('the stream broke');
      } while (!chunk);
      if (chunk.done) return;
      yield chunk.value;
    }
  }

  private carry(delivery: Delivery): void {
    const { from, to, what } = delivery;
    const { world, swarm, random } = this;
    const link = this.link(from, to);
    const { life } = this.scopeOf(from);
    const arrive = (): void => {
      // Drop messages sent before their sender lost data, because they may no longer be true. In production, the new
      // process's connection closes the old one. Other late messages are harmless.
      if (this.scopeOf(from).life > life) return;
      world.trace.note(delivery.message?.kind ?? what, to, from);
      if (delivery.message) this.onArrives(delivery.message);
      delivery.run();
    };
    if (link.run !== this.scopeOf(from)) {
      link.run = this.scopeOf(from);
      link.lastArrival = 0;
    }
    if (delivery.message && link.lost.includes(delivery.message.kind)) return;
    const again = this.replayDelay(delivery);
    if (again !== undefined) world.after(again, this.scopeOf(to), arrive);
    // A disconnect event is local, so it is delivered despite a partition.
    if (link.cut && what !== 'disconnected') {
      if (what !== 'message' || link.holds) link.held.push({ run: this.scopeOf(from), arrive });
      return;
    }
    if (what !== 'message') {
      const silent = what === 'disconnected' && this.faulty && random() < 0.3;
      this.inOrder(link, silent ? breaksAfterMs * random() : this.latency(link), to, arrive);
      return;
    }
    if (this.faulty) {
      if (random() < swarm.loss) return;
      if (random() < swarm.repeats) world.after(this.latency(link) * 5, this.scopeOf(to), arrive);
      if (random() < swarm.overtaking) {
        world.after(random() < 0.1 ? this.late() : this.latency(link) * 3, this.scopeOf(to), arrive);
        return;
      }
    }
    this.inOrder(link, this.latency(link), to, arrive);
  }

  private inOrder(link: Link, delay: number, to: MemberId, arrive: () => void): void {
    const arrival = Math.max(this.world.now + delay, link.lastArrival);
    link.lastArrival = arrival;
    this.world.after(arrival - this.world.now, this.scopeOf(to), arrive);
  }

  /** Returns a delay for a message stuck in the buffers of a closed connection. */
  private late(): number {
    return this.random() * 2_000;
  }

  private latency(link: Link): number {
    return link.slowMs * this.random() + this.swarm.latencyMs * (0.5 + this.random());
  }

  private link(from: MemberId, to: MemberId): Link {
    const key = this.number(from) * 1_000 + this.number(to);
    let link = this.links.get(key);
    if (!link) {
      link = new Link(from, to);
      this.links.set(key, link);
    }
    return link;
  }

  /** Maps 48-bit member IDs to small numbers for link keys. */
  private number(member: MemberId): number {
    let number = this.numbers.get(member);
    if (number === undefined) {
      number = this.numbers.size;
      this.numbers.set(member, number);
    }
    return number;
  }
}
