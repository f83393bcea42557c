/** The liveness phase: once a quorum has healed, everything must make progress within a bound of virtual time. */
import { type Key, NO_LEASE } from '../../src/base/ids.js';
import { limits } from '../../src/base/limits.js';
import type { Random } from '../../src/base/random.js';
import type { Command } from '../../src/core/machine/commands/all.js';
import { allMembers } from '../../src/core/raft/membership.js';
import type { MemberRecord, Membership } from '../../src/core/raft/types.js';
import { termLed } from './faults.js';
import type { SimMember } from './members.js';
import type { Operators } from './operators.js';
import type { Simulation } from './simulation.js';
import { places } from './users/dice.js';
import type { Versions } from './versions.js';

/** Allows for elections, snapshots, retries and slow disks. */
const boundMs = 30_000;
/** Longer than any message delay and any operator timeout. */
const lateChangeMs = 6_000;
/** Longer than the longest TTL by the slowest clock. */
const restMs = 4_000;
/** Extra time for an unrenewed lease to expire, because the cluster clock advances only with commits. */
const leaseSlackMs = 4_000;
/** The scheduler of proposals notices a change of the clocks within this time. */
const clockReadingMs = 10_000;
/** How long simulated users run after the feature level has been raised. */
const upgradedMs = 3_000;
const selfPreservationOff = {
  kind: 'putService',
  json: Buffer.from('{"guard":{"off":true}}'),
  ifVersion: undefined,
} as const;
const probe = {
  kind: 'put' as const,
  key: 'probe' as Key,
  lease: NO_LEASE,
  prevKv: false,
  ignoreValue: false,
  ignoreLease: false,
};

export class Liveness {
  private alive: readonly SimMember[] = [];
  private readonly leftOut = new Set<SimMember>();
  private readonly random: Random;

  constructor(private readonly simulation: Simulation) {
    this.random = simulation.world.random('liveness');
  }

  async run(): Promise<void> {
    const { world, swarm, faults, members, clients, senders, greedy, sessions, followers, operators, versions } =
      this.simulation;
    for (const client of greedy) client.active = false;
    const { consumers, readers, deployments, population } = this.simulation;
    // Keep all members if one has lost its data: it cannot be elected, and its recovery needs the others.
    const missed = members.some(({ isIntact }) => !isIntact) ? members.length : 0;
    versions?.finish();
    // The feature level can be raised only when all members are running.
    if (!operators && !versions) this.leaveOut(members, missed);
    faults.heal(this.leftOut);
    for (const session of [...sessions, ...this.simulation.lockers, ...this.simulation.consulHosts])
      session.active = false;
    // With few small appends per round trip, clients could exceed the throughput and every request would time out.
    const { bounds, latencyMs, syncMs } = swarm;
    if ((bounds.inflightAppends < 3 || bounds.inflightBytes < 5_000) && 2 * latencyMs + syncMs > 10)
      for (const client of [...clients, ...senders]) client.pauseFactor = bounds.appendBytes < 1_000 ? 100 : 10;
    if (operators) await this.settle(operators);
    if (world.violation) return;
    this.alive = members.filter((member) => !this.leftOut.has(member));
    for (const follower of followers) follower.calm = true;
    for (const consumer of [...consumers, ...readers]) consumer.calm = true;
    if (deployments) deployments.active = false;
    const written = new Set<SimMember>();
    const read = new Set<SimMember>();
    for (const member of this.alive) {
      this.tryWrite(member, written);
      this.tryRead(member, read);
    }
    await this.within('a write through every member is acknowledged', () => written.size === this.alive.length);
    await this.within('a read through every member succeeds', () => read.size === this.alive.length);
    if (versions) await this.raiseLevel(versions);
    if (versions && population) {
      population.active = true;
      await world.advance(world.now + upgradedMs);
      population.active = false;
    }
    for (const client of [...clients, ...senders]) client.active = false;
    await this.within('all bulk writes are acknowledged', () => senders.every(({ isDone }) => isDone));
    await this.withSlowDisks();
    await world.advance(world.now + restMs);
    // Self-preservation would hold the expiring instances for minutes.
    const ofSessions = sessions.length > 0 ? [{ namespace: 'app', name: 's' }] : [];
    for (const { namespace, name: service } of [...(population ? places : []), ...ofSessions]) {
      const off = new Set<SimMember>();
      for (const member of this.alive) this.tryWrite(member, off, { ...selfPreservationOff, namespace, service });
      await this.within('self-preservation is disabled', () => off.size === this.alive.length);
    }
    await this.within(
      'unrenewed leases expire',
      () =>
        this.alive.every(({ replica }) =>
          replica?.machine.leaseIds().every((id) => this.simulation.marks.leases.has(id)),
        ),
      () => this.alive.map(({ id, replica }) => `${id} has ${replica?.machine.leaseIds().length}`).join('; '),
      leaseSlackMs,
    );
    const { proposals } = this.simulation;
    await this.within(
      'proposals are published and undone',
      () => proposals.pending.length === 0,
      () => `${proposals.pending.join(', ')} are pending`,
      clockReadingMs,
    );
    await this.within('all members have caught up', () => this.areCaughtUp());
    // Leases keep generating entries, so fix the target index now.
    const { lastIndex } = this.simulation.history;
    await this.within('the consistency check has verified all members', () =>
      this.simulation.alarms.haveCompared(this.alive, lastIndex),
    );
    await this.within(
      'all watches have caught up',
      () => followers.every((follower) => follower.hasReached(this.simulation.history.revision)),
      () => followers.map(({ words }) => words).join('; '),
    );
    await this.within(
      'all consumers are up to date',
      () => consumers.every(({ isUpToDate }) => isUpToDate),
      () => consumers.map(({ words }) => words).join('; '),
    );
    await this.within('all document readers are up to date', () => readers.every(({ isUpToDate }) => isUpToDate));
    await world.advance(world.now + limits.keepAliveDeadlineMs);
    await this.within(
      'all members have written what they applied',
      () =>
        this.alive.every(({ replica, store }) => replica && store?.chainIndex === replica.machine.appliedIndex) &&
        this.areCaughtUp(),
    );
  }

  /**
   * Disks slower than the election timeout may cost at most one election. After that the leader must be stable and
   * serve all writes.
   */
  private async withSlowDisks(): Promise<void> {
    const { slowDisks, world, members } = this.simulation;
    if (!slowDisks.drawn || world.violation) return;
    slowDisks.begin();
    const leader = (): SimMember | undefined => members.find(({ replica }) => termLed(replica) > 0);
    const fallen = this.random() < 0.5 ? leader() : undefined;
    fallen?.crash(false);
    fallen?.start();
    const bound = 60 * slowDisks.electionMs;
    let led = 0;
    for (const round of ['first', 'second', 'third']) {
      const written = new Set<SimMember>();
      for (const member of this.alive) this.tryWrite(member, written, undefined, bound);
      await this.within(
        `with slow disks a ${round} write through every member is acknowledged`,
        () => written.size === this.alive.length,
        () => this.words(),
        bound,
      );
      const term = termLed(leader()?.replica);
      if (led > 0 && term !== led && !world.violation)
        world.violated('liveness', `with slow disks, the leader of term ${led} was replaced; the term is now ${term}`);
      led = term;
    }
    slowDisks.end();
  }

  /**
   * All members run the newest version, so the feature level must rise, unless a permanently lost host is still a
   * member.
   */
  private async raiseLevel(versions: Versions): Promise<void> {
    const { roster, world } = this.simulation;
    const [some] = this.alive;
    const { records = [] } = some?.replica?.components.consensus.raft.state.membership ?? {};
    if (records.some(({ id }) => roster.get(id)?.lost !== false)) return;
    const ask = (): void => {
      if (this.alive.every(({ replica }) => replica?.machine.level === versions.newest)) return;
      versions.ask();
      world.after(1_000, world.always, ask);
    };
    ask();
    await this.within(
      'the feature level is raised',
      () => this.alive.every(({ replica }) => replica?.machine.level === versions.newest),
      () => this.alive.map(({ id, replica }) => `${id} has ${replica?.machine.level}`).join('; '),
    );
  }

  /** Keeps a minority down in some seeds. @param missed the number of voters that are already unavailable */
  private leaveOut(voters: readonly SimMember[], missed: number): void {
    const { random } = this;
    const minority = Math.max(0, Math.floor((voters.length - 1) / 2) - missed);
    const count = random() < 0.3 ? minority : 0;
    const first = Math.floor(random() * voters.length);
    for (const [i, voter] of voters.entries())
      if ((i + voters.length - first) % voters.length < count) this.leftOut.add(voter);
  }

  /** Waits until membership changes have finished and every member has its final role. */
  private async settle(operators: Operators): Promise<void> {
    const { roster, members, world } = this.simulation;
    operators.over = true;
    await this.within('all operator requests finish', () => operators.idle);
    // A change that timed out may still be in flight, possibly in a delayed message.
    if (!world.violation) await world.advance(world.now + lateChangeMs);
    let settled: Membership | undefined;
    await this.within(
      'the membership settles',
      () => {
        settled = this.settledMembership(operators);
        return settled !== undefined;
      },
      () => this.words(),
    );
    if (!settled) return;
    const ids = new Set(allMembers(settled));
    for (const member of [...members]) if (!ids.has(member.id) || member.lost) roster.retire(member);
    // A member whose addition was lost in a leader change never joined, and keeps waiting to be added.
    const removed = new Set(settled.removed);
    await this.within('removed members stop', () =>
      [...roster.all].every(({ id, replica }) => {
        if (!replica || !removed.has(id)) return true;
        // A removed member cannot find out if none of the members it knows is running.
        return !replica.members.some((other) => members.some((member) => member.id === other.id && member.up));
      }),
    );
    const { voters } = settled;
    const lost = voters.filter((id) => roster.get(id)?.lost).length;
    const present = members.filter(({ id }) => voters.includes(id));
    if (present.every(({ isIntact }) => isIntact) && !this.simulation.versions) this.leaveOut(present, lost);
    for (const member of this.leftOut) member.crash(true);
  }

  /** Returns the membership once it is not joint, all members use it, and all pending promotions are done. */
  private settledMembership(operators: Operators): Membership | undefined {
    const { roster, members } = this.simulation;
    const leader = members.find(({ replica }) => replica?.status().role === 'leader')?.replica?.components.consensus
      .raft.state;
    if (!leader || leader.memberships.index > leader.commit || leader.membership.outgoing.length > 0) return undefined;
    const { voters, learners, records = [] } = leader.membership;
    for (const { id, name } of records) operators.start(id, name);
    const due = ({ id, promote }: MemberRecord) => promote && learners.includes(id) && roster.get(id)?.lost === false;
    // A replacement for a voter does not need a free voter slot.
    const hasPlace = ({ replaces }: MemberRecord) => replaces !== undefined && voters.includes(replaces);
    if (records.some((record) => due(record) && (voters.length < limits.voters || hasPlace(record)))) return undefined;
    for (const member of members) {
      if (!voters.includes(member.id) && !learners.includes(member.id)) continue;
      // The member was wiped, and all peers in its settings have since left.
      if (member.lacksData && !member.isKnownTo(members.filter(({ id }) => voters.includes(id)))) member.destroy();
      if (member.lost) continue;
      if (member.replica?.components.consensus.raft.state.membership.voters.join() !== voters.join()) return undefined;
    }
    return leader.membership;
  }

  private words(): string {
    const state = ({ id, lost, removed, replica }: SimMember): string => {
      if (!replica) return `${id} ${lost ? 'lost' : removed ? 'removed' : 'down'}`;
      const { role, membership, memberships, commit } = replica.components.consensus.raft.state;
      const { voters, outgoing, learners } = membership;
      return `${id} ${role}, entry ${memberships.index} of ${commit}: ${voters.join()} | ${outgoing.join()} | ${learners.join()}`;
    };
    return this.simulation.members.map(state).join('; ');
  }

  private areCaughtUp(): boolean {
    const { history } = this.simulation;
    return this.alive.every(({ replica }) => {
      const machine = replica?.machine;
      return machine?.appliedIndex === history.lastIndex && !machine.status().backlog;
    });
  }

  private tryWrite(member: SimMember, done: Set<SimMember>, wanted?: Command, deadlineMs = 5_000): void {
    const { calls, world } = this.simulation;
    const tag = this.simulation.nextTag();
    const command = wanted ?? { ...probe, value: Buffer.from(tag) };
    const again = (): void => {
      if (!done.has(member)) world.after(500, world.always, () => this.tryWrite(member, done, wanted, deadlineMs));
    };
    if (!member.up) {
      again();
      return;
    }
    this.ifCrashed(member, again);
    calls.write(member, { tag, command, requestId: '' }, deadlineMs, (response) => {
      if (response.kind === 'done') done.add(member);
      else again();
    });
  }

  private tryRead(member: SimMember, done: Set<SimMember>): void {
    const { calls, world } = this.simulation;
    const again = (): void => {
      if (!done.has(member)) world.after(500, world.always, () => this.tryRead(member, done));
    };
    if (!member.up) {
      again();
      return;
    }
    this.ifCrashed(member, again);
    calls.read(member, 5_000, () => done.add(member), again);
  }

  /** Retries if the member restarted without responding, which happens when it discovers earlier corruption. */
  private ifCrashed(member: SimMember, again: () => void): void {
    const { world } = this.simulation;
    const { runs } = member;
    world.after(6_000, world.always, () => {
      if (member.runs !== runs) again();
    });
  }

  private async within(
    what: string,
    condition: () => boolean,
    words: () => string = () => '',
    bound = boundMs,
  ): Promise<void> {
    const { world } = this.simulation;
    if (world.violation) return;
    let checked = 0;
    let fulfilled = false;
    await world.advance(world.now + bound, () => {
      if (checked++ % 16 === 0) fulfilled = condition();
      return fulfilled;
    });
    if (!world.violation && !fulfilled && !condition())
      world.violated('liveness', `timed out after ${bound / 1_000} s waiting until ${what} ${words()}`);
  }
}
