/** Moves a client's streams to another member when its own member has more than its share of the clients. */

import { backoffMs } from '../../base/async/backoff.js';
import { setLongTimeout, type Timer } from '../../base/async/timers.js';
import { errorMessage } from '../../base/thrown.js';
import {
  clusterService,
  type ListMembersResponse,
  type Member,
  type RebalanceResponse,
} from '../../wire/proto/gen/quorate.js';
import type { Connection } from './connection.js';
import type { Endpoint } from './endpoint.js';

/** A stream that can continue on another member without its consumer noticing. */
export interface Movable {
  moveTo(endpoint: Endpoint): void;
  /** Reopens the stream if it uses this endpoint. */
  onReconnected(endpoint: Endpoint): void;
}

const rebalance = { method: clusterService.rebalance, convert: (response: RebalanceResponse) => response };
const probe = { method: clusterService.listMembers, convert: ({ header }: ListMembersResponse) => header };

const callOptions = { timeoutMs: 2_000 };
/** Each request that leads to no move doubles the time until the next one, up to this factor. */
const maxBackoffFactor = 8;
/** How long a member that was unreachable or far away is avoided, as a multiple of `rebalanceMs`. */
const avoidFactor = 10;
/** A member whose round trip takes this much longer than the current member's is probably at another site. */
const maxExtraLatencyMs = 20;

export class Rebalancer {
  private readonly streams = new Set<Movable>();
  /** The IDs of the members to avoid, and until when, by performance.now(). */
  private readonly avoided = new Map<number, number>();
  /** Set from the time that a request is scheduled until its move is complete. */
  private timer: Timer | undefined;
  private doublings = 0;
  private finishedAt = 0;

  constructor(private readonly connection: Connection) {}

  add(stream: Movable): void {
    this.streams.add(stream);
  }

  delete(stream: Movable): void {
    this.streams.delete(stream);
  }

  /** Called when a response shows that a member has too many clients. Asks it for a target after a random delay. */
  onExcess(): void {
    if (this.timer || this.streams.size === 0) return;
    const { tuning, random, log } = this.connection.ring;
    // A pause in these notices means that the earlier imbalance was resolved.
    if (performance.now() - this.finishedAt > tuning.rebalanceMs) this.doublings = 0;
    const run = async (): Promise<void> => {
      await this.tryMove().catch((error: unknown) => log.debug({ error: errorMessage(error) }, 'failed to rebalance'));
      this.doublings++;
      this.finishedAt = performance.now();
      this.timer = undefined;
    };
    const ceilingMs = backoffMs(tuning.rebalanceMs, maxBackoffFactor * tuning.rebalanceMs, this.doublings);
    this.timer = setLongTimeout(() => void run(), random() * ceilingMs).unref();
  }

  /** Moves all streams and new calls to a member. Returns false if it has been removed. */
  moveTo(endpoint: Endpoint): boolean {
    if (!this.connection.ring.prefer(endpoint)) return false;
    for (const stream of [...this.streams]) stream.moveTo(endpoint);
    return true;
  }

  /** Moves the streams at an endpoint to its new connection. */
  onReconnected(endpoint: Endpoint): void {
    for (const stream of [...this.streams]) stream.onReconnected(endpoint);
  }

  close(): void {
    this.timer?.cancel();
  }

  private async tryMove(): Promise<void> {
    const { connection, avoided } = this;
    const { ring } = connection;
    if (this.streams.size === 0) return;
    const from = ring.preferred;
    const startedAt = performance.now();
    for (const [id, until] of avoided) if (until <= startedAt) avoided.delete(id);
    const request = { configured: ring.isConfigured(from), avoid: [...avoided.keys()] };
    const { header, target } = await connection.unary(rebalance, request, callOptions, from);
    if (!target) return;
    const to = ring.find(target.clientAddress);
    const maxLatencyMs = performance.now() - startedAt + maxExtraLatencyMs;
    if (!to || !(await this.isUsable(to, target, header?.clusterId, maxLatencyMs))) {
      avoided.set(target.id, performance.now() + avoidFactor * ring.tuning.rebalanceMs);
      return;
    }
    // The client may have failed over, or the member may have been removed, in the meantime.
    if (ring.preferred !== from || !this.moveTo(to)) return;
    ring.log.info({ from: from.address, to: to.address }, 'moved to a member with fewer clients');
  }

  /** Checks that the address leads to the intended member from this host, and that the member is not far away. */
  private async isUsable(to: Endpoint, { id }: Member, clusterId: number | undefined, maxMs: number): Promise<boolean> {
    const send = () => this.connection.unary(probe, {}, callOptions, to).catch(() => undefined);
    const header = await send();
    if (header?.memberId !== id || header.clusterId !== clusterId) return false;
    // The first request also opened the connection, so only later ones are timed. A busy host may delay one of them.
    for (let attempt = 0; attempt < 3; attempt++) {
      const startedAt = performance.now();
      if ((await send()) && performance.now() - startedAt <= maxMs) return true;
    }
    return false;
  }
}
