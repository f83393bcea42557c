import { limits } from '../../base/limits.js';

export interface AnonymousCaller {
  readonly address: string;
  /** The RPC path or route pattern without caller-supplied parameters, or `dns`. */
  readonly call: string;
  count: number;
  /** Unix time in milliseconds. */
  lastAtMs: number;
}

const dayMs = 86_400_000;
/** Placeholder for all addresses that do not fit in the table. */
export const OTHERS = 'others';

/** Tracks unauthenticated callers of this member, to show which clients would break if authentication were enabled. */
export class AnonymousCallers {
  private readonly byCall = new Map<string, Map<string, AnonymousCaller>>();
  private size = 0;
  private nowMs = Date.now();
  /** The time when counting started. */
  private readonly startedAtMs = this.nowMs;

  /**
   * Counts unauthenticated requests from an address.
   * @param calls the number of new requests; 0 only refreshes the timestamp, for a stream that is still open
   */
  count(address: string, call: string, calls = 1): void {
    const row = this.byCall.get(call)?.get(address) ?? this.add(address, call);
    row.count += calls;
    row.lastAtMs = this.nowMs;
  }

  /** Called periodically, so that requests need not read the clock. Evicts callers that have been idle for a day. */
  tick(nowMs: number): void {
    this.nowMs = nowMs;
    for (const rows of this.byCall.values())
      for (const row of rows.values()) if (nowMs - row.lastAtMs > dayMs && rows.delete(row.address)) this.size--;
  }

  get sinceMs(): number {
    return Math.max(this.startedAtMs, this.nowMs - dayMs);
  }

  all(): readonly AnonymousCaller[] {
    return [...this.byCall.values()].flatMap((rows) => [...rows.values()]);
  }

  private add(from: string, call: string): AnonymousCaller {
    const address = this.size < limits.anonymousCallers ? from : OTHERS;
    const rows = this.byCall.get(call) ?? new Map<string, AnonymousCaller>();
    const known = rows.get(address);
    if (known) return known;
    const row = { address, call, count: 0, lastAtMs: 0 };
    this.byCall.set(call, rows.set(address, row));
    this.size++;
    return row;
  }
}
