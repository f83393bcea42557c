/**
 * Distributes work among the members. Each item is assigned by hashing to one live member, which runs it only while it is
 * current. If that member fails, another takes over.
 *
 * Members need not agree on who is live. As long as each counts only members that do take work, the one that ranks
 * highest for an item among those also ranks highest in its own view, so every item has an owner.
 */

import type { Boundary } from '../../../base/faults.js';
import { fnv1a } from '../../../base/hash.js';
import type { MemberId } from '../../../base/ids.js';
import { parseAddress } from '../../../base/settings/address.js';
import type { Clock } from '../../../probes/clock.js';
import type { Replica } from '../../../replica/types.js';
import { ownerOf } from './ownership.js';

/** Interval between checks of which members are alive. The timer runs only while there is work. */
const refreshIntervalMs = 250;
/** After a member is reachable again, the instances in its zone may take this long to be, and to register again. */
const healingMs = 10_000;
/** Work items reassigned per event loop turn. */
const sweepPerTurn = 500;

/** A work item. It may be started and stopped any number of times. */
export interface Work {
  begin(): void;
  end(): void;
  /** Called on running work when a member is reachable again, because its zone may be too. */
  recheck?(): void;
}

/** A group of work items shared by the same set of members. */
export interface Pool {
  /** Work that fails to start is retried with backoff. */
  readonly boundary: Boundary;
  /** Returns true if another member takes part in the pool. By default all members do. */
  readonly isEligible?: (member: MemberId) => boolean;
}

interface Owner {
  readonly id: MemberId;
  readonly host: string | undefined;
}

interface WorkItem {
  readonly name: string;
  readonly hash: number;
  readonly work: Work;
  readonly pool: Pool;
  readonly preferredHost: string | undefined;
  isOwn: boolean;
}

export interface WorkAssignmentsOptions {
  readonly replica: Pick<Replica, 'memberId' | 'members' | 'status' | 'machine'>;
  /** Returns true while this member's items are recent enough to act on. */
  readonly mayAct: () => boolean;
  /** Returns true if this member can reach the given member, and that one is current and can report results. */
  readonly isConnected: (member: MemberId) => boolean;
  /** Returns true if the given learner, which may be this member, is a read replica that keeps up. */
  readonly isInSyncReplica?: ((member: MemberId) => boolean) | undefined;
  readonly clock: Clock;
  readonly boundary: Boundary;
}

export class WorkAssignments {
  private readonly items = new Map<string, WorkItem>();
  /** The live voters and read replicas. Empty while this member takes no work. */
  private live: readonly Owner[] = [];
  /** The members that share each non-empty pool. */
  private readonly pools = new Map<Pool, { owners: readonly Owner[]; items: number }>();
  private rejoinedAt = Number.NEGATIVE_INFINITY;
  private sweepRechecks = false;
  private sweep: Iterator<WorkItem> | undefined;
  private stopTimer: (() => void) | undefined;
  private stopped = false;

  constructor(private readonly options: WorkAssignmentsOptions) {}

  /** True shortly after this member or another one has rejoined the live members. */
  get isHealing(): boolean {
    return this.options.clock.now() - this.rejoinedAt < healingMs;
  }

  /** Returns the number of items in a pool, and how many of them this member owns. */
  count(pool: Pool): { readonly all: number; readonly own: number } {
    const items = [...this.items.values()].filter((item) => item.pool === pool);
    return { all: items.length, own: items.filter(({ isOwn }) => isOwn).length };
  }

  /**
   * Adds a work item, and starts it if this member owns it.
   * @param name is hashed to choose the owner, so it must be the same on all members and in all versions
   * @param preferredHost if any live members are on this host, one of them gets the work
   */
  add(name: string, work: Work, pool: Pool, preferredHost?: string): void {
    const item = { name, hash: fnv1a(name), work, pool, preferredHost, isOwn: false };
    const shared = this.pools.get(pool) ?? { owners: this.ownersOf(pool), items: 0 };
    shared.items++;
    this.pools.set(pool, shared);
    this.items.set(name, item);
    if (!this.stopTimer) {
      this.live = this.alive();
      this.refreshOwners();
    }
    this.reconcile(item);
  }

  /** Removes an item, and stops it if this member owns it. */
  delete(name: string): void {
    const item = this.items.get(name);
    if (!item) return;
    this.items.delete(name);
    const shared = this.pools.get(item.pool);
    if (shared && --shared.items === 0) this.pools.delete(item.pool);
    if (item.isOwn) this.end(item);
  }

  /** Reassigns the work now, instead of at the next interval. */
  refresh(): void {
    this.stopTimer?.();
    this.refreshOwners();
  }

  /** Stops all work. Other members take over once they notice that this member is gone. */
  stop(): void {
    this.stopped = true;
    this.stopTimer?.();
    for (const name of [...this.items.keys()]) this.delete(name);
    this.options.boundary.clearAll();
  }

  /** Periodically refreshes the set of owners. Stops rescheduling itself when there is no work. */
  private readonly refreshOwners = (): void => {
    this.stopTimer = undefined;
    if (this.items.size === 0 || this.stopped) return;
    this.stopTimer = this.options.clock.after(refreshIntervalMs, this.refreshOwners);
    void this.options.boundary.round('assigning checks to members', () => this.updateOwners());
  };

  private updateOwners(): void {
    const before = new Set(this.live.map(({ id }) => id));
    this.live = this.alive();
    const hasRejoined = this.live.some(({ id }) => !before.has(id));
    if (hasRejoined) this.rejoinedAt = this.options.clock.now();
    this.sweepRechecks ||= hasRejoined;
    let hasChanged = hasRejoined;
    for (const [pool, shared] of this.pools) {
      const owners = this.ownersOf(pool);
      hasChanged ||= JSON.stringify(owners) !== JSON.stringify(shared.owners);
      shared.owners = owners;
    }
    if (!hasChanged) return;
    const sweeping = this.sweep !== undefined;
    this.sweep = this.items.values();
    if (!sweeping) this.continueSweep();
  }

  private ownersOf({ isEligible }: Pool): readonly Owner[] {
    return this.live.filter(({ id }) => id === this.options.replica.memberId || (isEligible?.(id) ?? true));
  }

  /**
   * Returns the voters and read replicas that this member considers alive, including itself. Returns none while it
   * is behind, or cannot report results.
   */
  private alive(): readonly Owner[] {
    const { replica, mayAct, isConnected, isInSyncReplica } = this.options;
    // The instances in a drill's copy belong to the original cluster.
    if (replica.machine.era.isDrill || !mayAct()) return [];
    const { leader, recovering } = replica.status();
    // Work stays where it is during an election, because moving it resets its threshold counters.
    if (leader === undefined) return this.live;
    if (recovering) return [];
    const alive = replica.members.filter(
      ({ id, learner }) => (!learner || isInSyncReplica?.(id)) && (id === replica.memberId || isConnected(id)),
    );
    if (!alive.some(({ id }) => id === replica.memberId)) return [];
    return alive.map(({ id, clientAddress }) => ({ id, host: parseAddress(clientAddress)?.host }));
  }

  private readonly continueSweep = (): void => {
    if (this.stopped) return;
    for (let i = 0; i < sweepPerTurn; i++) {
      const next = this.sweep?.next();
      if (!next || next.done) {
        this.sweep = undefined;
        this.sweepRechecks = false;
        return;
      }
      const item = next.value;
      const wasOwn = item.isOwn;
      this.reconcile(item);
      if (this.sweepRechecks && wasOwn && item.isOwn)
        item.pool.boundary.attempt(item.name, () => item.work.recheck?.());
    }
    this.options.clock.after(0, this.continueSweep);
  };

  /** Starts or stops an item according to its current owner. */
  private reconcile(item: WorkItem): void {
    const { hash, pool, preferredHost } = item;
    const owners = this.pools.get(pool)?.owners ?? [];
    const preferred = preferredHost === undefined ? [] : owners.filter(({ host }) => host === preferredHost);
    const candidates = (preferred.length > 0 ? preferred : owners).map(({ id }) => id);
    const isOwn = ownerOf(hash, candidates) === this.options.replica.memberId;
    if (isOwn === item.isOwn) return;
    item.isOwn = isOwn;
    if (isOwn) this.begin(item);
    else this.end(item);
  }

  private begin({ name, work, pool }: WorkItem): void {
    pool.boundary.retry(name, () => {
      try {
        work.begin();
      } catch (error) {
        work.end();
        throw error;
      }
    });
  }

  private end({ name, work, pool }: WorkItem): void {
    pool.boundary.clear(name);
    pool.boundary.attempt(name, () => work.end());
  }
}
