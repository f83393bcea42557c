/**
 * Clients that lock keys with Consul sessions. Each assumes that it holds its lock for one TTL after renewing its
 * session.
 */
import { type Key, NO_LEASE } from '../../src/base/ids.js';
import type { Random } from '../../src/base/random.js';
import { Items } from '../../src/protocols/consul/kv/items.js';
import {
  createSession,
  endSession,
  type SessionRecord,
  sessionIn,
} from '../../src/protocols/consul/sessions/sessions.js';
import type { Leases } from './checkers/leases.js';
import type { SimMember } from './members.js';
import { RecordTxns } from './record-txns.js';
import type { WorkloadContext } from './traffic.js';

/** Picks the number of lock clients. Most seeds get none. */
export function drawLockers(random: Random): number {
  return random() < 0.35 ? 2 + Math.floor(random() * 3) : 0;
}

const keys = 2;

export class Locker {
  active = true;
  private readonly random: Random;
  private readonly txns: RecordTxns;
  private session: SessionRecord | undefined;
  private ttlMs = 0;
  private made = 0;

  constructor(
    private readonly around: WorkloadContext,
    private readonly leases: Leases,
    private readonly number: number,
  ) {
    this.random = around.world.random(`locker ${number}`);
    this.txns = new RecordTxns(around, this.random);
    this.later(this.random() * 1_000);
  }

  private later(ms: number): void {
    const { world } = this.around;
    world.after(ms, world.always, () => this.act());
  }

  private act(): void {
    if (!this.active) return;
    this.later(50 + this.random() * (this.ttlMs || 500));
    const { members } = this.around;
    const member = members[Math.floor(this.random() * members.length)] as SimMember;
    const machine = member.replica?.machine;
    if (!machine || member.replica?.isBelowMinLevel) return;
    const dice = this.random();
    const { session } = this;
    if (!session) this.create(member);
    else if (dice < 0.4) this.renew(member, session);
    else if (dice < 0.75) this.lock(member, session);
    else if (dice < 0.88) this.release(member, session);
    else if (dice < 0.94) this.destroy(member, session);
    // Abandon the session and let it expire.
    else this.session = undefined;
  }

  private create(member: SimMember): void {
    this.ttlMs = 300 + Math.floor(this.random() * 700);
    const lockDelayMs = this.random() < 0.3 ? 0 : 100 + Math.floor(this.random() * 900);
    const wanted = {
      id: `s${this.number}-${this.made++}`,
      name: '',
      node: 'n',
      behavior: this.random() < 0.2 ? 'delete' : 'release',
      ttl: `${this.ttlMs}ms`,
      lockDelayMs,
      nodeChecks: null,
      serviceChecks: null,
    } as const;
    const leaseMs = 2 * this.ttlMs;
    this.txns.transactTagged(
      member,
      (txn) => createSession(txn, wanted, leaseMs),
      (session) => {
        this.session = session;
      },
    );
  }

  private renew(member: SimMember, session: SessionRecord): void {
    const { calls, world, nextTag } = this.around;
    const calledAt = world.now;
    const ids = session.delayLease === NO_LEASE ? [session.lease] : [session.lease, session.delayLease];
    const operation = { tag: nextTag(), command: { kind: 'leaseKeepAlive' as const, ids }, requestId: '' };
    calls.write(member, operation, this.ttlMs, (response) => {
      if (response.kind !== 'done' || response.outcome.result.kind !== 'leaseKeepAlive') return;
      if (response.outcome.result.ttlsMs[0] === 0) this.session = undefined;
      else this.leases.onRenewed(session.lease, calledAt);
    });
  }

  private lock(member: SimMember, { id }: SessionRecord): void {
    const key = this.key();
    this.txns.transact(member, (txn, tag) => {
      const session = sessionIn(txn, id);
      if (session) new Items(txn).lock(key, Buffer.from(`${tag} `), undefined, session);
    });
  }

  private release(member: SimMember, { id }: SessionRecord): void {
    const key = this.key();
    this.txns.transact(member, (txn, tag) => void new Items(txn).unlock(key, Buffer.from(`${tag} `), undefined, id));
  }

  private destroy(member: SimMember, { id }: SessionRecord): void {
    this.session = undefined;
    this.txns.transactTagged(member, (txn) => {
      const session = sessionIn(txn, id);
      if (session) endSession(txn, session);
    });
  }

  private key(): Key {
    return `lock${Math.floor(this.random() * keys)}` as Key;
  }
}
