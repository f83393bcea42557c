/** A model cluster. It has no Raft: a majority of connected members elects a leader, and they share one store. */
import type { Trace } from '../trace.js';
import type { Clock } from './clock.js';
import { Member } from './member.js';
import type { Scenario } from './scenario.js';
import { type Lease, Store } from './store.js';

export const tickMs = 100;

/** What the members see of the program. */
export interface Witness {
  onRequest(member: Member, request: { path: string; hasCredentials: boolean; socket: object }): void;
  onExpiry(lease: Lease): void;
}

export class Cluster {
  readonly store: Store;
  readonly members: readonly Member[];
  leader: Member | undefined;
  /** Called once, after the next commit of one of the program's writes and before its response. */
  afterNextWrite: ((member: Member) => void) | undefined;
  private electedAt: number | undefined;

  /** @param lineage tells clusters apart, which all have the same name */
  constructor(
    readonly clock: Clock,
    readonly scenario: Scenario,
    readonly lineage: number,
    readonly witness: Witness,
    readonly trace: Trace,
  ) {
    this.store = new Store(() => clock.now);
    this.members = Array.from({ length: scenario.members }, (_, index) => new Member(this, index + 1));
    this.leader = this.members[scenario.seed % scenario.members];
    clock.every(tickMs, () => {
      this.expireLeases();
      this.update();
    });
  }

  /** Call this after any change. */
  update(): void {
    this.elect();
    for (const member of this.members) member.run();
  }

  onProgramWrite(member: Member): void {
    const { afterNextWrite } = this;
    this.afterNextWrite = undefined;
    afterNextWrite?.(member);
    this.clock.after(0, () => this.update());
  }

  private elect(): void {
    const { now } = this.clock;
    const voters = this.members.filter(({ isConnected }) => isConnected);
    const hasQuorum = 2 * voters.length > this.members.length;
    if (hasQuorum && this.leader?.isConnected) return;
    this.leader = undefined;
    this.electedAt = hasQuorum ? (this.electedAt ?? now + this.scenario.electionMs) : undefined;
    if (this.electedAt === undefined || now < this.electedAt) return;
    this.electedAt = undefined;
    this.leader = voters[Math.floor(now / tickMs) % voters.length];
    this.trace.note('is elected', this.leader?.name ?? '');
  }

  private expireLeases(): void {
    if (!this.leader) return;
    for (const [id, lease] of this.store.leases) {
      lease.leftMs -= tickMs;
      if (lease.leftMs > -tickMs) continue;
      this.store.leases.delete(id);
      this.witness.onExpiry(lease);
    }
  }
}
