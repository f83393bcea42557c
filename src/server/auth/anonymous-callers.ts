import { limits } from '../../base/limits.js';

export interface AnonymousCaller {
  readonly address: string;
  /** The path of a method or route, without what the caller has chosen; or `dns`. */
  readonly call: string;
  count: number;
  /** Milliseconds since 1970. */
  lastAtMs: number;
}

const dayMs = 86_400_000;
/** Stands for the addresses that the table has no room for. */
export const OTHERS = 'others';

/** Who has called this member without a name: what would stop working if users were turned on. */
export class AnonymousCallers {
  private readonly byCall = new Map<string, Map<string, AnonymousCaller>>();
  private size = 0;
  private nowMs = Date.now();
  /** Since when it counts. */
  private readonly startedAtMs = this.nowMs;

  /** @param calls 0: one that was counted goes on */
  count(address: string, call: string, calls = 1): void {
    const row = this.byCall.get(call)?.get(address) ?? this.add(address, call);
    row.count += calls;
    row.lastAtMs = this.nowMs;
  }

  /** Now and then, so that no call has to look at the clock. Who has not called for a day is forgotten. */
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
