/** Renews leases in rounds, so that a sync decides each time which instances it still vouches for. */
import type { Connection } from '../../client/connection/connection.js';
import { KeepAlives } from '../../client/registry/keep-alive.js';

export class LeaseRenewer {
  private readonly keepAlives: KeepAlives;

  constructor(
    connection: Connection,
    private readonly ttlMs: number,
  ) {
    this.keepAlives = new KeepAlives(connection);
  }

  /** Renews these leases at once, and keeps trying until the next round or `stop`. */
  renew(leases: readonly string[]): void {
    this.stop();
    // The mirror reports the end of a lease as the end of its instances.
    for (const lease of leases) this.keepAlives.keep(lease, this.ttlMs, {});
    if (leases.length > 0) this.keepAlives.renewNow();
  }

  stop(): void {
    this.keepAlives.close();
  }
}
