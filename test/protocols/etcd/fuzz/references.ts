/** Maps the symbolic revisions and leases in steps to one store's actual numbers. */

/** Base of the unused IDs that stand in for leases whose creation was rejected. */
const unusedLeaseBase = 7_770_000;

export class References {
  private readonly idOfLease = new Map<number, string>();
  private readonly leaseOfId = new Map<string, number>();

  /** @param base the store's revision at the start of the session */
  constructor(readonly base: number) {}

  granted(lease: number, id: string): void {
    this.idOfLease.set(lease, id);
    // A reused ID keeps its first name, because events of both leases may still be in flight.
    if (!this.leaseOfId.has(id)) this.leaseOfId.set(id, lease);
  }

  leaseId(lease: number): string {
    return this.idOfLease.get(lease) ?? String(unusedLeaseBase + lease);
  }

  /** Returns the symbolic name of a lease ID, or the ID itself if the session did not create it. */
  leaseName(id: string): string {
    const lease = this.leaseOfId.get(id);
    return lease === undefined ? id : `#${lease}`;
  }

  /** Converts a revision to an offset from the start of the session. */
  relative(revision: string | number): number {
    return Number(revision) - this.base;
  }

  revisionName(revision: string | number): string {
    return Number(revision) > 0 ? `@${this.relative(revision)}` : String(revision);
  }

  /** Replaces the symbolic names in a request with this store's numbers. */
  resolve<T extends object>(request: T): T {
    const copy: Record<string, unknown> = {};
    for (const [name, value] of Object.entries(request)) {
      // etcd would read an explicitly encoded empty range end as "to the end of the keyspace".
      if (name === 'range_end' && Buffer.isBuffer(value) && value.length === 0) continue;
      copy[name] = this.resolveValue(value);
    }
    return copy as T;
  }

  private resolveValue(value: unknown): unknown {
    if (typeof value === 'string') {
      if (value.startsWith('@')) return String(Math.max(0, this.base + Number(value.slice(1))));
      return value.startsWith('#') ? this.leaseId(Number(value.slice(1))) : value;
    }
    if (Array.isArray(value)) return value.map((item: unknown) => this.resolveValue(item));
    if (typeof value !== 'object' || value === null || Buffer.isBuffer(value)) return value;
    return this.resolve(value);
  }
}
