/** The table of leases and the keys that hang on them. */
import { assert } from '../../../base/assert.js';
import { type ClusterTime, clusterTime, type Key, type LeaseId, type Principal } from '../../../base/ids.js';
import { type LeasedKeys, onKeyLeased } from '../auth/leased-keys.js';
import type { Journal } from '../kv/journal.js';
import type { LeaseState, SessionState } from '../types.js';
import { DeadlineHeap, type Timed } from './deadlines.js';

export interface Lease extends Timed, LeasedKeys {
  /** Only that of a session changes. */
  ttlMs: number;
  session?: SessionState;
  /** See LeaseState. */
  owner?: Principal;
  readonly ofRegistration: boolean;
  readonly ofMachine: boolean;
  /** Keys whose newest version hangs on the lease. */
  readonly keys: Set<Key>;
}

/** Who had it granted: a client by itself, a registration, or the machine for the guard of a service and for marks of operators. */
export type LeaseOrigin = 'client' | 'registration' | 'machine';

export class LeaseTable {
  private readonly leases = new Map<LeaseId, Lease>();
  private readonly deadlines = new DeadlineHeap<Lease>();
  /** Keys that hang on leases. */
  keys = 0;

  constructor(private readonly journal: Journal) {}

  get size(): number {
    return this.leases.size;
  }

  get(id: LeaseId): Lease | undefined {
    return this.leases.get(id);
  }

  has(id: LeaseId): boolean {
    return this.leases.has(id);
  }

  /** As get, for who asks from outside: leases of the machine's own can neither be renewed nor used. */
  ofClients(id: LeaseId): Lease | undefined {
    const lease = this.leases.get(id);
    return lease?.ofMachine ? undefined : lease;
  }

  /** All ids in the order of their text. */
  ids(): LeaseId[] {
    return [...this.leases.keys()].sort();
  }

  idsByDeadline(): LeaseId[] {
    return [...this.leases.values()].sort((a, b) => a.deadline - b.deadline).map(({ id }) => id);
  }

  countSessions(): { sessions: number; ephemerals: number } {
    const sessions = [...this.leases.values()].filter(({ session }) => session);
    return { sessions: sessions.length, ephemerals: sessions.reduce((sum, { keys }) => sum + keys.size, 0) };
  }

  /** The lease that ends first. */
  get next(): Lease | undefined {
    return this.deadlines.first;
  }

  grant(id: LeaseId, ttlMs: number, now: ClusterTime, origin: LeaseOrigin): Lease {
    const ofRegistration = origin === 'registration';
    const ofMachine = origin === 'machine';
    const lease = this.load(id, { ttlMs, deadline: clusterTime(now + ttlMs), ofRegistration, ofMachine });
    this.record(lease);
    return lease;
  }

  renew(lease: Lease, now: ClusterTime): void {
    lease.deadline = clusterTime(now + lease.ttlMs);
    this.deadlines.moved(lease);
    this.record(lease);
  }

  setOwner(lease: Lease, owner: Principal): void {
    lease.owner = owner;
    this.record(lease);
  }

  /** Lets a lease end at `deadline` if that is earlier. */
  shorten(lease: Lease, deadline: ClusterTime): void {
    if (lease.deadline <= deadline) return;
    lease.deadline = deadline;
    this.deadlines.moved(lease);
    this.record(lease);
  }

  /** Forgets a lease that no key hangs on any more. */
  remove(lease: Lease): void {
    assert(lease.keys.size === 0, 'a lease with keys is not removed');
    this.leases.delete(lease.id);
    this.deadlines.remove(lease);
    this.journal.write({ kind: 'lease', id: lease.id, lease: undefined });
  }

  /** The newest version of `key` moves from one lease to another ('' = none). A lease that is gone is passed over: an image holds old versions too. */
  move(key: Key, from: LeaseId, to: LeaseId): void {
    if (from === to) return;
    if (from !== '' && this.leases.get(from)?.keys.delete(key)) this.keys--;
    const lease = to === '' ? undefined : this.leases.get(to);
    if (lease === undefined) return;
    lease.keys.add(key);
    onKeyLeased(lease, key);
    this.keys++;
  }

  /** Puts back a lease of an image. */
  load(id: LeaseId, state: LeaseState): Lease {
    const { ttlMs, deadline, ofRegistration, ofMachine } = state;
    const lease: Lease = { id, ttlMs, deadline, ofRegistration, ofMachine, slot: 0, keys: new Set() };
    if (state.session) lease.session = state.session;
    if (state.owner !== undefined) lease.owner = state.owner;
    this.leases.set(id, lease);
    this.deadlines.add(lease);
    return lease;
  }

  private record(lease: Lease): void {
    const { ttlMs, deadline, ofRegistration, ofMachine, session, owner } = lease;
    const state = { ttlMs, deadline, ofRegistration, ofMachine, ...(owner !== undefined && { owner }) };
    this.journal.write({ kind: 'lease', id: lease.id, lease: session ? { ...state, session } : state });
  }
}
