/** The table of leases and the keys attached to them. */
import { assert } from '../../../base/assert.js';
import {
  ANONYMOUS,
  type ClusterTime,
  clusterTime,
  type Key,
  type LeaseId,
  type MemberId,
  type Principal,
} from '../../../base/ids.js';
import { sessionRoot } from '../../model/consul-keys.js';
import { isZnode } from '../../model/znode-path.js';
import { type LeasedKeys, onKeyLeased } from '../auth/leased-keys.js';
import type { Journal } from '../kv/journal.js';
import type { LeaseState, SessionState } from '../types.js';
import { DeadlineHeap, type HasDeadline } from './deadlines.js';
import { TtlCounts } from './ttl-counts.js';

export interface Lease extends HasDeadline, LeasedKeys {
  /** Constant, except for a ZooKeeper session (see LeaseTable.setTtl). */
  ttlMs: number;
  session?: SessionState;
  /** The id of the user who owns the ZooKeeper session or registration. */
  owner?: Principal;
  /** See LeaseState. */
  creator?: Principal;
  via: MemberId | undefined;
  extendedMs: number;
  expiredAt?: number;
  /** The number of attached Consul session records. Undefined instead of 0, as on a lease that was just loaded. */
  consulSessions?: number | undefined;
  readonly ofRegistration: boolean;
  readonly ofMachine: boolean;
  /** The keys that are currently attached to the lease. */
  readonly keys: Set<Key>;
}

/** What created a lease. 'machine' marks an internal lease, used for self-preservation and status overrides. */
export type LeaseOrigin = 'client' | 'registration' | 'machine';

/** The leases that count toward one user's quota. Every session is also a lease. */
export interface LeaseCount {
  readonly leases: number;
  readonly sessions: number;
}

const none: LeaseCount = { leases: 0, sessions: 0 };

export class LeaseTable {
  private readonly leases = new Map<LeaseId, Lease>();
  private readonly deadlines = new DeadlineHeap<Lease>();
  private readonly ttls = new TtlCounts();
  private readonly counts = new Map<Principal, LeaseCount>();
  /** The number of keys attached to any lease. */
  keys = 0;

  /** @param via returns the member that sent the command being applied, if the feature level records it */
  constructor(
    private readonly journal: Journal,
    private readonly via: () => MemberId | undefined,
  ) {}

  get size(): number {
    return this.leases.size;
  }

  get all(): Iterable<Lease> {
    return this.leases.values();
  }

  get(id: LeaseId): Lease | undefined {
    return this.leases.get(id);
  }

  has(id: LeaseId): boolean {
    return this.leases.has(id);
  }

  /** Like get(), but hides internal leases, which clients can neither renew nor attach keys to. */
  getClientLease(id: LeaseId): Lease | undefined {
    const lease = this.leases.get(id);
    return lease?.ofMachine ? undefined : lease;
  }

  /** Returns all lease ids, sorted as strings. */
  ids(): LeaseId[] {
    return [...this.leases.keys()].sort();
  }

  idsByDeadline(): LeaseId[] {
    return [...this.leases.values()].sort((a, b) => a.deadline - b.deadline).map(({ id }) => id);
  }

  countSessions(): { sessions: number; ephemerals: number } {
    const sessions = [...this.leases.values()].filter(({ session }) => session);
    const ephemerals = sessions.reduce((sum, { keys }) => sum + [...keys].filter(isZnode).length, 0);
    return { sessions: sessions.length, ephemerals };
  }

  /** @param user a user's id, or ANONYMOUS for the leases whose user is unknown */
  countOf(user: Principal): LeaseCount {
    return this.counts.get(user) ?? none;
  }

  /** The lease with the earliest deadline. */
  get next(): Lease | undefined {
    return this.deadlines.first;
  }

  /** Infinity if there is no lease. */
  get shortestTtlMs(): number {
    return this.ttls.shortestMs;
  }

  grant(
    id: LeaseId,
    ttlMs: number,
    now: ClusterTime,
    origin: LeaseOrigin,
    creator?: Principal,
    expiredAt?: number,
  ): Lease {
    const ofRegistration = origin === 'registration';
    const ofMachine = origin === 'machine';
    const deadline = clusterTime(now + ttlMs);
    const lease = this.load(id, {
      ttlMs,
      deadline,
      ofRegistration,
      ofMachine,
      ...(creator !== undefined && { creator }),
    });
    if (!ofMachine) lease.via = this.via();
    if (expiredAt !== undefined) lease.expiredAt = expiredAt;
    this.record(lease);
    return lease;
  }

  renew(lease: Lease, now: ClusterTime): void {
    lease.deadline = clusterTime(now + lease.ttlMs);
    lease.extendedMs = 0;
    if (!lease.ofMachine) lease.via = this.via();
    this.deadlines.moved(lease);
    this.record(lease);
  }

  /** Changes the TTL in memory only. The next renewal applies and stores it. */
  setTtl(lease: Lease, ttlMs: number): void {
    this.ttls.remove(lease.ttlMs);
    lease.ttlMs = ttlMs;
    this.ttls.add(ttlMs);
  }

  /** Moves a lease's deadline to a later time, without counting as a renewal. */
  extend(lease: Lease, deadline: ClusterTime): void {
    lease.extendedMs += deadline - lease.deadline;
    lease.deadline = deadline;
    this.deadlines.moved(lease);
    this.record(lease);
  }

  setOwner(lease: Lease, owner: Principal): void {
    this.update(lease, { owner });
    this.record(lease);
  }

  /** Changes fields that affect the counts, in memory only. */
  update(lease: Lease, change: Pick<Lease, 'owner' | 'session' | 'consulSessions'>): void {
    this.count(lease, -1);
    Object.assign(lease, change);
    this.count(lease, 1);
  }

  /** Moves a lease's deadline to `deadline`, unless it is already earlier. */
  shorten(lease: Lease, deadline: ClusterTime): void {
    if (lease.deadline <= deadline) return;
    lease.deadline = deadline;
    this.deadlines.moved(lease);
    this.record(lease);
  }

  /** Removes a lease. It must have no keys attached. */
  remove(lease: Lease): void {
    assert(lease.keys.size === 0, 'a lease must have no keys when it is removed');
    this.leases.delete(lease.id);
    this.count(lease, -1);
    this.deadlines.remove(lease);
    this.ttls.remove(lease.ttlMs);
    this.journal.write({ kind: 'lease', id: lease.id, lease: undefined });
  }

  /**
   * Moves `key` from one lease to another ('' for none). Unknown leases are ignored, because a snapshot also contains
   * old versions whose leases have expired.
   */
  move(key: Key, from: LeaseId, to: LeaseId): void {
    if (from === to) return;
    if (key.startsWith(sessionRoot)) this.moveSession(from, to);
    if (from !== '' && this.leases.get(from)?.keys.delete(key)) this.keys--;
    const lease = to === '' ? undefined : this.leases.get(to);
    if (lease === undefined) return;
    lease.keys.add(key);
    onKeyLeased(lease, key);
    this.keys++;
  }

  /** Restores a lease from a snapshot. */
  load(id: LeaseId, state: LeaseState): Lease {
    const { ttlMs, deadline, ofRegistration, ofMachine, via, extendedMs = 0 } = state;
    const lease: Lease = { id, ttlMs, deadline, ofRegistration, ofMachine, via, extendedMs, slot: 0, keys: new Set() };
    if (state.session) lease.session = state.session;
    if (state.owner !== undefined) lease.owner = state.owner;
    if (state.creator !== undefined) lease.creator = state.creator;
    if (state.expiredAt !== undefined) lease.expiredAt = state.expiredAt;
    this.leases.set(id, lease);
    this.count(lease, 1);
    this.deadlines.add(lease);
    this.ttls.add(ttlMs);
    return lease;
  }

  private moveSession(from: LeaseId, to: LeaseId): void {
    const [before, after] = [this.leases.get(from), this.leases.get(to)];
    if (before) this.update(before, { consulSessions: (before.consulSessions ?? 0) - 1 || undefined });
    if (after) this.update(after, { consulSessions: (after.consulSessions ?? 0) + 1 });
  }

  private count(lease: Lease, sign: 1 | -1): void {
    if (lease.ofMachine) return;
    const user = lease.owner ?? lease.creator ?? ANONYMOUS;
    const { leases, sessions } = this.countOf(user);
    const own = (lease.session ? 1 : 0) + (lease.consulSessions ?? 0);
    if (leases + sign === 0) this.counts.delete(user);
    else this.counts.set(user, { leases: leases + sign, sessions: sessions + sign * own });
  }

  private record(lease: Lease): void {
    const { ttlMs, deadline, ofRegistration, ofMachine, session, owner, creator, via, extendedMs, expiredAt } = lease;
    const state = {
      ttlMs,
      deadline,
      ofRegistration,
      ofMachine,
      ...(owner !== undefined && { owner }),
      ...(creator !== undefined && { creator }),
      ...(via !== undefined && { via }),
      ...(extendedMs > 0 && { extendedMs }),
      ...(expiredAt !== undefined && { expiredAt }),
    };
    this.journal.write({ kind: 'lease', id: lease.id, lease: session ? { ...state, session } : state });
  }
}
