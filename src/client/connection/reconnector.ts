/**
 * Looks for a member with a quorum behind the address of one that is cut off. A load balancer sends new connections to ready
 * members, but closes no old ones. The old connection stays until a new one has proved better: if no member is ready, it
 * is the only way to stale data.
 */

import type { Endpoint } from './endpoint.js';
import { identify } from './identify.js';
import type { Ring } from './ring.js';
import type { Cancellable, Transport } from './transport.js';

export class Reconnector {
  private readonly candidates = new Map<Endpoint, { readonly transport: Transport; readonly probe: Cancellable }>();
  /** When the last attempt at each endpoint started, by performance.now(). */
  private readonly triedAt = new WeakMap<Endpoint, number>();

  constructor(
    private readonly ring: Ring,
    private readonly onReconnected: (endpoint: Endpoint) => void,
  ) {}

  /** Call this whenever a watch shows that its member has been cut off for longer than an election takes. */
  onCutOff(endpoint: Endpoint): void {
    const { ring } = this;
    ring.recheckForeign();
    const now = performance.now();
    const isDue = now - (this.triedAt.get(endpoint) ?? Number.NEGATIVE_INFINITY) >= ring.tuning.deniedMs;
    if (!isDue || !ring.mayBeShared(endpoint) || this.candidates.has(endpoint)) return;
    this.triedAt.set(endpoint, now);
    const candidate = endpoint.open();
    const options = { deadline: Date.now() + ring.tuning.hedgeAfterMs };
    const probe = identify(candidate, options, (_failure, header) => {
      if (!this.candidates.delete(endpoint)) return;
      const isBetter =
        header && !header.staleMs && (!header.memberId || header.memberId !== endpoint.lastHeader?.memberId);
      if (!isBetter) {
        candidate.close();
        return;
      }
      endpoint.replace(candidate);
      ring.log.info({ address: endpoint.address }, 'reached another member through a new connection');
      this.onReconnected(endpoint);
    });
    this.candidates.set(endpoint, { transport: candidate, probe });
  }

  close(): void {
    const candidates = [...this.candidates.values()];
    this.candidates.clear();
    for (const { transport, probe } of candidates) {
      probe.cancel();
      transport.close();
    }
  }
}
