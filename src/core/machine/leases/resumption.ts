/**
 * Records when the cluster last resumed after an outage: a restore, or a time without a quorum. It has missed the
 * deregistrations of that time, so a lease that has not been renewed since may belong to a process that is long gone.
 *
 * Cluster time stands still during an outage, so one shows as a jump in its distance from the leader's wall clock.
 */
import type { Key } from '../../../base/ids.js';
import { RecordMap } from '../auth/record-map.js';
import type { Journal } from '../kv/journal.js';
import { replaySince } from '../replay-levels.js';

export const RESUMPTION_RECORD = 'resumption/';

/** Stored as JSON, so the field names are part of the storage format. */
export interface Resumption {
  /** Renewals after this cluster time prove that a process has outlived the outage. */
  readonly clock: number;
  /** The same moment in Unix milliseconds. At feature level 21, the end of the reconnect storms that followed. */
  readonly wallMs: number;
  readonly revision: number;
  /** The cluster time at which a member was last overloaded, for rules that run outside a log entry. */
  readonly overloadedAt?: number;
}

export interface ResumptionRecord {
  /** Wall-clock time minus cluster time. */
  readonly offsetMs: number;
  readonly last?: Resumption | undefined;
}

interface Context {
  readonly level: number;
  readonly clock: number;
  readonly keys: { readonly revision: number };
  readonly leases: { readonly size: number };
  readonly services: { readonly isEmpty: boolean };
}

/** Longer than an ordinary election, after which self-preservation must still protect clients that fail over slowly. */
const minOutageMs = 2_000;
/** A smaller change of the offset is not worth a write. */
const driftMs = 250;
/** Keep-alives that waited in a member during the outage are applied within this time, and prove nothing. */
const backlogMs = 1_000;
/** Feature level 21 only: a reconnect storm that starts later comes too late to extend an agent's unrenewed lease. */
const maxCalmMs = 15_000;

export class ResumptionTable {
  private readonly records: RecordMap<ResumptionRecord>;
  /** The keys of the agents whose leases have expired without a renewal since the last outage. */
  private readonly unrenewedAgents: RecordMap<Key>;

  constructor(journal: Journal) {
    this.records = new RecordMap(journal, RESUMPTION_RECORD);
    this.unrenewedAgents = new RecordMap(journal, 'unrenewed-agent/');
  }

  get last(): Resumption | undefined {
    return this.records.get('')?.last;
  }

  /**
   * Call at the start of each log entry, and at its end, because it may have added the first lease or removed the last.
   * @param wallMs the entry's wall-clock time, or 0 if it has none
   */
  observe({ level, clock, keys, leases, services }: Context, wallMs: number, isFork: boolean): void {
    if (level < replaySince.resumption || wallMs === 0) return;
    // Without leases, cluster time stands still in a healthy cluster too.
    if (leases.size === 0 || services.isEmpty) {
      this.records.delete('');
      this.forgetAgents();
      return;
    }
    const known = this.records.get('');
    const offsetMs = wallMs - clock;
    if (isFork || (known && offsetMs - known.offsetMs >= minOutageMs)) {
      const last = { clock: clock + backlogMs, wallMs: wallMs + backlogMs, revision: keys.revision };
      this.records.set('', { offsetMs, last });
      this.forgetAgents();
    } else if (!known || Math.abs(offsetMs - known.offsetMs) >= driftMs) this.records.set('', { ...known, offsetMs });
  }

  /**
   * Call for each log entry with an overload notice, after the first `observe`.
   * @param overloadedAt the cluster time at which a member was last overloaded
   */
  observeStorm({ level, clock }: Context, wallMs: number, overloadedAt: number): void {
    if (level < replaySince.stormRecovery) return;
    const known = this.records.get('');
    if (!known?.last) return;
    if (level >= replaySince.unrenewedHosts) {
      if (overloadedAt - (known.last.overloadedAt ?? 0) >= driftMs)
        this.records.set('', { ...known, last: { ...known.last, overloadedAt } });
      return;
    }
    const endMs = wallMs - (clock - overloadedAt) + backlogMs;
    const laterMs = endMs - known.last.wallMs;
    if (laterMs >= driftMs && laterMs <= maxCalmMs)
      this.records.set('', { ...known, last: { ...known.last, wallMs: endMs } });
  }

  /** Call when an agent's lease expires. Its host outlives the lease, which alone knows when it was last renewed. */
  onAgentExpired(key: Key, isUnrenewed: boolean): void {
    if (isUnrenewed) this.unrenewedAgents.set(key, key);
    else this.unrenewedAgents.delete(key);
  }

  hasExpiredUnrenewed(agent: Key): boolean {
    return this.unrenewedAgents.get(agent) !== undefined;
  }

  private forgetAgents(): void {
    if (this.unrenewedAgents.size > 0) for (const key of this.unrenewedAgents.all()) this.unrenewedAgents.delete(key);
  }

  /** Restores a record from a snapshot. Ignores other records. */
  load(name: string, json: string): void {
    this.records.load(name, json);
    this.unrenewedAgents.load(name, json);
  }
}
