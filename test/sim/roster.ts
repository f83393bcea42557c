/** Every member that ever existed, and the subset in service, which gets client requests and faults. */
import type { MemberId } from '../../src/base/ids.js';
import type { SimMember } from './members.js';

export class Roster {
  /** The members in service. */
  readonly members: SimMember[] = [];
  /** The number of membership changes that operators are waiting for. */
  changes = 0;
  /** Until this simulated time, the leader may still believe that a lost host is reachable. */
  lossNoticedAt = 0;
  private readonly byId = new Map<MemberId, SimMember>();

  add(member: SimMember): void {
    this.byId.set(member.id, member);
    this.members.push(member);
  }

  /** Takes a removed member out of service. Its process may still be running. */
  retire(member: SimMember): void {
    const at = this.members.indexOf(member);
    if (at >= 0) this.members.splice(at, 1);
  }

  get(id: MemberId): SimMember | undefined {
    return this.byId.get(id);
  }

  /** Current and former members. */
  get all(): Iterable<SimMember> {
    return this.byId.values();
  }
}
