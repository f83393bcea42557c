/** A model member: its faults, the age of its state, and its waits. The rules are in docs/reference/registry.md. */
import type { ResponseHeaderIn } from '../../../src/wire/proto/gen/quorate.js';
import type { Cluster } from './cluster.js';
import { Listener } from './listener.js';
import { methodsOf } from './methods.js';
import { port, type Server } from './network.js';
import type { SimulatedSocket } from './socket.js';
import type { WatchStream } from './watch-stream.js';

const cutOffAfterMs = 2_000;
export const trailingLimitMs = 10_000;
const reconnectAfterMs = 5_000;

interface Wait {
  isOver(): boolean;
  onOver(): void;
}

export class Member implements Server {
  state: 'running' | 'down' | 'frozen' | 'cutOff' = 'running';
  /** How late it gets the leader's messages. */
  lagMs = 0;
  /** True while it asks its clients to move. */
  isCrowded = false;
  applied = 1;
  readonly watches = new Set<WatchStream>();
  readonly methods = methodsOf(this);
  readonly listener = new Listener(this.methods);
  /** Called when the process exits. */
  readonly exitListeners = new Set<() => void>();
  private waits: Wait[] = [];
  /** The time of the leader's state that it has. */
  private currentAt = 0;
  private contactAt = 0;
  private checkedAt = 0;

  constructor(
    readonly cluster: Cluster,
    readonly id: number,
  ) {}

  get name(): string {
    return `${this.cluster.lineage === 1 ? 'n' : 'other'}${this.id}`;
  }

  /** Both clusters advertise the same addresses. They are loopback addresses, although no real packet is sent. */
  get host(): string {
    return `127.0.1.${this.id}`;
  }

  get address(): string {
    return `${this.host}:${port}`;
  }

  get isStopped(): boolean {
    return this.state === 'frozen';
  }

  get isConnected(): boolean {
    return this.state === 'running';
  }

  get hasLeader(): boolean {
    return this.isConnected && this.cluster.leader !== undefined;
  }

  get isHealthy(): boolean {
    return this.hasLeader && this.lagMs === 0;
  }

  get staleMs(): number {
    const { now } = this.cluster.clock;
    const isStale = now - this.contactAt > cutOffAfterMs || now - this.currentAt > trailingLimitMs;
    return isStale ? Math.ceil(now - this.currentAt) : 0;
  }

  get leaderContactAgeMs(): number {
    return Math.max(this.staleMs, Math.ceil(this.cluster.clock.now - this.contactAt));
  }

  header(revision = this.applied): ResponseHeaderIn {
    const { id: memberId, staleMs, isCrowded: rebalance } = this;
    const timelineId = this.cluster.lineage * 2 ** 24 + 1;
    return { clusterId: 7, timelineId, memberId, term: 1, revision, membersHash: 1, staleMs, rebalance };
  }

  accept(socket: SimulatedSocket): void {
    this.listener.enqueue(socket);
    if (!this.isStopped) this.listener.poll();
  }

  exit(): void {
    this.state = 'down';
    this.waits = [];
    this.watches.clear();
    this.listener.closeAll();
    for (const listener of [...this.exitListeners]) listener();
  }

  /** Calls `onOver` as soon as the condition holds while the process runs. The wait ends with the process. */
  when(isOver: () => boolean, onOver: () => void): void {
    if (this.state === 'down') return;
    if (!this.isStopped && isOver()) onOver();
    else this.waits.push({ isOver, onOver });
  }

  /** Waits for one round trip through the leader, after which the member has every write from before it. */
  viaLeader(deadline: number, onDone: () => void, onTimeout: () => void): void {
    const { clock, scenario } = this.cluster;
    const sentAt = clock.now + scenario.commitMs / 2;
    clock.at(sentAt, () => this.run());
    const isDone = () => this.hasLeader && this.currentAt >= sentAt;
    this.when(
      () => isDone() || clock.now >= deadline,
      () => (isDone() ? onDone() : onTimeout()),
    );
  }

  /** Does whatever is due. */
  run(): void {
    if (this.state === 'down' || this.isStopped) return;
    const { clock, store } = this.cluster;
    if (this.hasLeader) {
      this.contactAt = clock.now;
      this.currentAt = Math.max(this.currentAt, clock.now - this.lagMs);
      this.applied = Math.max(this.applied, store.revisionAt(this.currentAt));
    }
    this.listener.poll();
    for (const { isOver, onOver } of this.waits.splice(0)) this.when(isOver, onOver);
    if (this.state !== 'running' && this.state !== 'cutOff') return;
    for (const watch of this.watches) watch.send();
    if (clock.now - this.checkedAt >= 1_000) this.checkConnections();
  }

  private checkConnections(): void {
    this.checkedAt = this.cluster.clock.now;
    this.listener.checkAlive();
    if (this.staleMs < cutOffAfterMs + reconnectAfterMs) return;
    for (const connection of this.listener.connections)
      if (performance.now() - connection.acceptedAt >= reconnectAfterMs) connection.retire('the member is cut off');
  }
}
