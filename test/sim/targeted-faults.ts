/** Targeted faults, triggered by what a member is doing. The faults in faults.ts are triggered by time alone. */
import type { Revision } from '../../src/base/ids.js';
import type { Random } from '../../src/base/random.js';
import type { Calls } from './calls.js';
import type { Faults } from './faults.js';
import type { History } from './history.js';
import type { SimMember } from './members.js';
import { tickMs } from './members.js';
import type { Swarm } from './swarm.js';
import type { World } from './world.js';

/** A member event that can trigger a fault. */
type Trigger =
  | 'snapshot in flight'
  | 'snapshot installed'
  | 'term changed'
  | 'compacted'
  | 'deletion newest'
  | 'writing';

/** A member's state at its previous step. */
interface Seen {
  runs: number;
  installing: boolean;
  term: number;
  compacted: Revision;
  revision: Revision;
}

export class TargetedFaults {
  private readonly random: Random;
  private readonly seen = new Map<SimMember, Seen>();
  private readonly armed = new Map<Trigger, (member: SimMember) => void>();

  constructor(
    private readonly world: World,
    private readonly swarm: Swarm,
    private readonly members: readonly SimMember[],
    private readonly calls: Calls,
    private readonly history: History,
    private readonly faults: Faults,
  ) {
    this.random = world.random('aimed');
    const { on, everyMs } = swarm.focus;
    if (on === 'nothing') return;
    const next = (): void => {
      world.after(-Math.log(1 - this.random()) * everyMs, world.always, () => {
        if (faults.over) return;
        if (on === 'images') this.targetSnapshot();
        else if (on === 'compactions') this.targetCompaction();
        else this.stall();
        next();
      });
    };
    next();
  }

  /** Called after every event on a member. */
  onStep(member: SimMember): void {
    const { replica, runs } = member;
    if (this.swarm.focus.on === 'nothing' || this.faults.over || !replica) return;
    const { machine } = replica;
    const { revision, compactedRevision: compacted } = machine;
    const installing = replica.components.applier.installing;
    const { term } = replica.components.consensus.status;
    const before = this.seen.get(member);
    this.seen.set(member, { runs, installing, term, compacted, revision });
    if (!before || before.runs !== runs) return;
    if (installing && !before.installing) this.trigger('snapshot in flight', member);
    if (!installing && before.installing) this.trigger('snapshot installed', member);
    if (term !== before.term) this.trigger('term changed', member);
    if (compacted !== before.compacted) this.trigger('compacted', member);
    if (revision !== before.revision && this.history.changes[revision]?.every(({ current }) => current.deleted))
      this.trigger('deletion newest', member);
    if (replica.components.persister.busy) this.trigger('writing', member);
  }

  private trigger(moment: Trigger, member: SimMember): void {
    const what = this.armed.get(moment);
    if (!what) return;
    this.armed.delete(moment);
    // Defer the fault, so that it does not run inside the step being observed.
    this.soon(0, () => {
      if (!member.up) return;
      this.world.trace.note('gets a targeted fault', member.id, moment);
      what(member);
    });
  }

  private targetSnapshot(): void {
    const { latencyMs, syncMs } = this.swarm;
    const crash = (member: SimMember): void => {
      const { runs } = member;
      this.soon(this.random() * 2 * syncMs, () => {
        if (member.runs === runs) member.crash(this.random() < 0.7);
      });
    };
    const roll = this.random();
    if (roll < 0.2) this.armed.set('snapshot in flight', crash);
    else if (roll < 0.4) this.armed.set('snapshot installed', crash);
    else if (roll < 0.5) this.armed.set('writing', (member) => member.crash(true));
    else if (roll < 0.65)
      // Change the leader while its snapshot is in flight.
      this.armed.set('snapshot in flight', (member) => {
        const status = member.replica?.status();
        const leader = this.members.find(({ id }) => id === status?.leader);
        if (this.random() < 0.5) leader?.crash(this.random() < 0.5);
        else leader?.replica?.transferLeadership(undefined).catch(() => {});
      });
    else if (roll < 0.75) this.leaveBehind();
    // Hang the disk just as the member learns of a new leader, so that a snapshot may overtake pending writes.
    else if (roll < 0.9)
      this.armed.set('term changed', (member) => this.hangDisk(member, latencyMs * 10 + this.random() * 300));
    else this.hangDisk(this.pick(), latencyMs * 10 + this.random() * 500);
  }

  /** Crashes a follower and changes the leader, so that the new leader's first message to it may be a snapshot. */
  private leaveBehind(): void {
    const leader = this.leader();
    const member = this.pick();
    if (!leader || member === leader) return;
    member.crash(this.random() < 0.5);
    this.soon(this.random() * 200, () => void leader.replica?.transferLeadership(undefined).catch(() => {}));
  }

  private targetCompaction(): void {
    const roll = this.random();
    const crash = (member: SimMember): void => {
      const { runs } = member;
      this.soon(this.random() * (100 + 2 * this.swarm.syncMs), () => {
        if (member.runs === runs) member.crash(this.random() < this.swarm.powerLoss);
      });
    };
    if (roll < 0.25) this.armed.set('compacted', crash);
    else if (roll < 0.75)
      this.armed.set('deletion newest', (member) => {
        const revision = member.replica?.machine.revision;
        if (revision === undefined) return;
        this.compact(member, revision);
        if (this.random() < 0.3) this.armed.set('compacted', crash);
      });
    else this.compact(this.pick(), this.recentDeletion());
  }

  /** Pauses the leader, or hangs its disk, for about an election timeout. */
  private stall(): void {
    const leader = this.leader();
    const forMs = this.swarm.electionTicks * tickMs * (0.3 + 1.5 * this.random());
    if (!leader) return;
    if (this.random() < 0.3) this.hangDisk(leader, forMs);
    else {
      const { scope } = leader;
      if (scope.paused) return;
      this.world.trace.note('pauses', leader.id);
      this.world.pause(scope);
      this.soon(forMs, () => {
        this.world.trace.note('resumes', leader.id);
        if (scope.paused) this.world.resume(scope);
      });
    }
  }

  private hangDisk(member: SimMember, forMs: number): void {
    if (!member.up || member.platter.stuck) return;
    this.world.trace.note('disk hangs', member.id);
    member.platter.stuck = true;
    this.soon(forMs, () => member.platter.unstick());
  }

  private compact(member: SimMember, revision: Revision): void {
    if (!member.up) return;
    const command = { kind: 'compact' as const, revision };
    this.calls.write(member, { tag: `aimed${revision}`, command, requestId: '' }, 2_000, () => {});
  }

  /** Returns the revision of a recent deletion. The deleted key may have been recreated since. */
  private recentDeletion(): Revision {
    const { changes, revision } = this.history;
    let skipped = Math.floor(this.random() * 3);
    for (let at = revision; at > Math.max(1, revision - 100); at--)
      if (changes[at]?.some(({ current }) => current.deleted) && skipped-- === 0) return at as Revision;
    return Math.max(1, revision - 2) as Revision;
  }

  private leader(): SimMember | undefined {
    return this.members.find(({ replica }) => replica?.status().role === 'leader');
  }

  private pick(): SimMember {
    return this.members[Math.floor(this.random() * this.members.length)] as SimMember;
  }

  private soon(delay: number, what: () => void): void {
    this.world.after(delay, this.world.always, () => {
      if (!this.faults.over) what();
    });
  }
}
