/** Checks that members with identical data never raise an alarm, and that the consistency check does run. */
import type { Index } from '../../../src/base/ids.js';
import type { AlarmKind } from '../../../src/replica/monitor/alarms.js';
import type { SimMember } from '../members.js';
import type { World } from '../world.js';

/** A shorter hang cannot look like a stall, even if a slow sync follows it. */
const longHangMs = 6_000;
/** A shorter disconnection cannot look like a broken link, even by a fast clock. */
const longDisconnectionMs = 6_000;

export class Alarms {
  /** The kinds of alarm whose causes this seed simulates. */
  readonly expected = new Set<AlarmKind>();
  private readonly hungSince = new Map<number, number>();
  private readonly disconnectedSince = new Map<number, number>();

  constructor(private readonly world: World) {}

  /** Real divergence is caught earlier by the chain hash (see states.ts), so any other alarm is false. */
  onStep({ id, replica, platter }: SimMember): void {
    const { now } = this.world;
    if (!platter.stuck) this.hungSince.delete(id);
    else if (!this.hungSince.has(id)) this.hungSince.set(id, now);
    if (now - (this.hungSince.get(id) ?? now) >= longHangMs) this.expected.add('diskstall').add('aside');
    const isConnected = replica?.members.every((peer) => replica.peerQueries.linkTo(peer.id).connection === 'open');
    if (isConnected !== false) this.disconnectedSince.delete(id);
    else if (!this.disconnectedSince.has(id)) this.disconnectedSince.set(id, now);
    if (now - (this.disconnectedSince.get(id) ?? now) >= longDisconnectionMs) this.expected.add('link');
    const alarm = replica?.alarms.find(({ kind }) => !this.expected.has(kind));
    if (alarm) this.world.violated('alarms', `member ${id} raised a false alarm: ${alarm.message}`);
  }

  /** Whether the leader's consistency check has verified every member at this index or later. */
  haveCompared(members: readonly SimMember[], index: Index): boolean {
    const leader = members.find(({ replica }) => replica?.status().role === 'leader')?.replica;
    return (
      leader !== undefined &&
      members.every(({ id }) => (leader.components.consistencyCheck['agreed'].get(id) ?? 0) >= index)
    );
  }
}
