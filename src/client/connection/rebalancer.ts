/** Suggests another member to the selector when the client's own has more than its share of the clients. */

import { backoffMs } from '../../base/async/backoff.js';
import { setLongTimeout, type Timer } from '../../base/async/timers.js';
import { errorMessage } from '../../base/thrown.js';
import { clusterService, type ListMembersResponse, type RebalanceResponse } from '../../wire/proto/gen/quorate.js';
import type { Connection } from './connection.js';
import type { Endpoint } from './endpoint.js';

const rebalance = { method: clusterService.rebalance, convert: (response: RebalanceResponse) => response };
const ping = { method: clusterService.listMembers, convert: ({ header }: ListMembersResponse) => header };

const callOptions = { timeoutMs: 2_000 };
/** Each request that leads to no move doubles the time until the next one, up to this factor. */
const maxBackoffFactor = 8;
/** How long a member that was unreachable or far away is avoided, as a multiple of `rebalanceMs`. */
const avoidFactor = 10;
/** A member whose round trip takes this much longer than the current member's is probably at another site. */
const maxExtraLatencyMs = 20;

export class Rebalancer {
  /** The IDs of the members to avoid, and until when, by performance.now(). */
  private readonly avoided = new Map<number, number>();
  /** Set from the time that a request is scheduled until its move is complete. */
  private timer: Timer | undefined;
  private doublings = 0;
  private finishedAt = 0;

  constructor(private readonly connection: Connection) {}

  /** Called when a response shows that a member has too many clients. Asks it for a target after a random delay. */
  onExcess(): void {
    const { tuning, random, log, selector } = this.connection;
    if (this.timer || selector.followers.size === 0) return;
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

  close(): void {
    this.timer?.cancel();
  }

  private async tryMove(): Promise<void> {
    const { connection, avoided } = this;
    const { endpoints, selector, tuning, log } = connection;
    if (selector.followers.size === 0) return;
    const from = selector.current;
    const startedAt = performance.now();
    for (const [id, until] of avoided) if (until <= startedAt) avoided.delete(id);
    const request = { configured: endpoints.isConfigured(from), avoid: [...avoided.keys()] };
    const { header, target } = await connection.unary(rebalance, request, callOptions, from);
    if (!target) return;
    const to = endpoints.find(target.clientAddress);
    const maxLatencyMs = performance.now() - startedAt + maxExtraLatencyMs;
    if (!to || !(await this.isUsable(to, target.id, header?.clusterId, maxLatencyMs))) {
      avoided.set(target.id, performance.now() + avoidFactor * tuning.rebalanceMs);
      return;
    }
    // The client may have failed over, or the member may have been removed, in the meantime.
    if (selector.current !== from || to.state !== 'good' || !selector.prefer(to)) return;
    log.info({ from: from.address, to: to.address }, 'moved to a member with fewer clients');
  }

  /** Checks that the address leads to the intended member from this host, and that the member is not far away. */
  private async isUsable(to: Endpoint, id: number, clusterId: number | undefined, maxMs: number): Promise<boolean> {
    const send = () => this.connection.unary(ping, {}, callOptions, to).catch(() => undefined);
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
