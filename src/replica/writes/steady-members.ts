/**
 * Tracks, on the leader, since when each member has served its clients without interruption. Clients that last used a
 * member before then may have left it, and may now be waiting at an overloaded one (core/machine/leases/extension.ts).
 */
import type { ClusterTime, MemberId } from '../../base/ids.js';
import type { OverloadNotice } from '../../core/machine/batch.js';

export class SteadyMembers {
  private readonly since = new Map<MemberId, ClusterTime>();

  get list(): OverloadNotice['steady'] {
    return [...this.since].map(([member, since]) => ({ member, since }));
  }

  /** Call on each tick with the members that are serving their clients. */
  update(serving: readonly MemberId[], now: ClusterTime): void {
    for (const member of this.since.keys()) if (!serving.includes(member)) this.since.delete(member);
    for (const member of serving) if (!this.since.has(member)) this.since.set(member, now);
  }

  /** Records an interruption that may have been shorter than a tick, such as a reconnect. */
  interrupt(member: MemberId): void {
    this.since.delete(member);
  }

  /** A new leader does not know what happened before its term. */
  reset(): void {
    this.since.clear();
  }
}
