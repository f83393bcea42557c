/** One seeded cluster run: a phase of faults and traffic, followed by healing and liveness checks. */
import { assert, present } from '../../../src/base/assert.js';
import type { MemberId } from '../../../src/base/ids.js';
import { seededRandom } from '../../../src/base/random.js';
import { allMembers } from '../../../src/core/raft/membership.js';
import type { Membership, MembershipChange } from '../../../src/core/raft/types.js';
import { Network } from './network.js';
import { type SimMember, ticksPerElection, tickTime } from './sim-member.js';

const ids = (...numbers: number[]): MemberId[] => numbers as MemberId[];

/** Mostly three or five voters, but also one, two or four, a joint configuration, and a learner. */
const memberships: readonly Membership[] = [
  { voters: ids(1, 2, 3), outgoing: [], learners: [] },
  { voters: ids(1, 2, 3), outgoing: [], learners: [] },
  { voters: ids(1, 2, 3), outgoing: [], learners: [] },
  { voters: ids(1, 2, 3, 4, 5), outgoing: [], learners: [] },
  { voters: ids(1, 2, 3, 4, 5), outgoing: [], learners: [] },
  { voters: ids(1, 2, 3, 4), outgoing: [], learners: [] },
  { voters: ids(1, 2), outgoing: [], learners: [] },
  { voters: ids(1), outgoing: [], learners: [] },
  { voters: ids(1, 2, 3), outgoing: ids(3, 4, 5), learners: [] },
  { voters: ids(1, 2, 3), outgoing: [], learners: ids(4) },
];

/** @throws AssertionFailure if a safety or liveness check fails */
export function runSeed(seed: number): void {
  const choose = seededRandom(seed ^ 0x5eed);
  const membership = present(memberships[Math.floor(choose() * memberships.length)], 'no membership');
  const network = new Network(seed, membership);
  const chaos = new Chaos(network, choose() < 0.15, choose() < 0.4 ? choose() * 0.15 : 0);
  network.after(0, () => chaos.step());
  network.run(300);
  chaos.stopped = true;
  settle(network);
  readBesideDeposedLeader(network);
}

class Chaos {
  stopped = false;
  private proposed = 0;
  private readonly faultIntensity: number;
  /**
   * The probability per step of disrupting the leader. Frequent leader changes reproduce figure 8 of the Raft paper.
   */
  private readonly leaderFaultRate: number;

  constructor(
    private readonly network: Network,
    private readonly losesData: boolean,
    /** The probability per step of requesting a membership change. */
    private readonly membershipChangeRate: number,
  ) {
    const { faults, members } = network;
    this.faultIntensity = network.random();
    this.leaderFaultRate = network.chance(0.4) ? network.random() * 0.1 : 0;
    faults.loss = network.chance(0.5) ? 0 : network.random() * 0.15;
    faults.repeat = network.chance(0.5) ? 0 : network.random() * 0.3;
    faults.delay = network.chance(0.5) ? 0 : network.random() * 0.3;
    for (const member of members.values()) {
      member.diskTime = network.chance(0.3) ? 60 : 1 + network.below(10);
      member.oneWriteAtATime = network.chance(0.5);
      member.laziness = network.chance(0.5) ? 0 : network.random() * 0.7;
    }
  }

  /** Performs a random action and schedules the next step. */
  step(): void {
    if (this.stopped) return;
    const { network } = this;
    const dice = network.random();
    const members = [...network.members.values()];
    const member = network.pick(members);
    if (dice < 0.5) this.propose(member);
    else if (dice < 0.8) {
      if (member.raft) member.read();
    } else if (dice < 0.86) member.trim(network.below(6));
    else if (dice < 0.87) member.input((raft) => raft.transferLeadership(this.target(members)));
    else if (dice < 0.89) this.notifyConnection(member, network.pick(members), dice < 0.88);
    else if (dice < 0.9 + this.faultIntensity * 0.1) this.fault(member, members);
    if (network.chance(this.membershipChangeRate)) this.changeMembership();
    if (network.chance(this.leaderFaultRate)) this.disruptLeader(network.leader, members);
    if (this.losesData && network.chance(0.05)) this.loseData(member, members);
    network.after(1 + network.below(12), () => this.step());
  }

  /** Delivers a possibly false connect or disconnect notification about another member. */
  private notifyConnection(member: SimMember, { id }: SimMember, gone: boolean): void {
    if (id !== member.id) member.input((raft) => (gone ? raft.peerGone(id) : raft.peerConnected(id)));
  }

  private propose(member: SimMember): void {
    const { network } = this;
    const proposer = network.chance(0.8) ? (network.leader ?? member) : member;
    const labels: string[] = [];
    for (let count = network.below(4); count >= 0; count--)
      labels.push(`${++this.proposed}`.padEnd(network.below(30), '.'));
    proposer.propose(...labels);
  }

  private target(members: readonly SimMember[]): MemberId | undefined {
    return this.network.chance(0.3) ? undefined : this.network.pick(members).id;
  }

  private fault(member: SimMember, members: readonly SimMember[]): void {
    const { network } = this;
    const other = network.pick(members);
    const dice = network.random();
    if (dice < 0.05) member.crash();
    else if (dice < 0.15)
      for (const each of members) this.restart(each.isWriting && network.chance(0.5) ? each : member);
    else if (dice < 0.18) member.pause(network.below(400));
    else if (dice < 0.2) network.leader?.crash();
    else if (dice < 0.23) for (const each of members) each.crash();
    else if (dice < 0.5) member.start();
    else if (dice < 0.6) network.setCut(member.id, other.id, true);
    else if (dice < 0.65) this.isolate(member, members);
    else if (dice < 0.68) this.isolate(network.leader ?? member, members);
    else for (const each of members) this.join(member, each);
  }

  /**
   * Requests a membership change, usually from the current leader. A removed member keeps running and is not notified.
   */
  private changeMembership(): void {
    const { network } = this;
    const leader = network.chance(0.9) ? network.leader : network.running[0];
    if (!leader?.raft) return;
    const { membership } = leader.raft.status();
    if (membership.voters.length === 0) return;
    const dice = network.random();
    if (network.chance(0.15) && membership.records?.length) {
      const { id } = network.pick(membership.records);
      const place = `n${id}:${network.below(3)}`;
      this.change(leader, { kind: 'describe', id, name: `n${id}`, clientAddress: '', peerAddress: place });
    } else if (dice < 0.4 && network.members.size < 12) {
      const id = (Math.max(...network.members.keys()) + 1) as MemberId;
      const replaces = network.chance(0.3) ? network.pick(membership.voters) : undefined;
      const promote = network.chance(0.8);
      const record = { id, name: `n${id}`, clientAddress: '', peerAddress: '', promote, replaces };
      network.join(id);
      this.change(leader, { kind: 'add', record });
    } else if (dice < 0.5 && membership.learners.length > 0) {
      this.change(leader, { kind: 'promote', id: network.pick(membership.learners) });
    } else this.change(leader, { kind: 'remove', id: network.pick(allMembers(membership)) });
  }

  private change(member: SimMember, change: MembershipChange): void {
    member.input((raft) => raft.changeMembership(change));
  }

  /** Crashes the member and restarts it shortly afterward. */
  private restart(member: SimMember): void {
    if (!member.raft) return;
    member.crash();
    this.network.after(this.network.below(40), () => member.start());
  }

  /** Crashes, pauses or partitions the leader. Half of the time, the other members notice immediately. */
  private disruptLeader(leader: SimMember | undefined, members: readonly SimMember[]): void {
    const { network } = this;
    if (!leader) return;
    const dice = network.random();
    if (dice < 0.4) this.restart(leader);
    else if (dice < 0.7) leader.pause(network.below(300));
    else this.isolate(leader, members);
    if (dice >= 0.7)
      network.after(network.below(400), () => {
        for (const each of members) this.join(leader, each);
      });
    if (network.chance(0.5)) for (const each of members) this.notifyConnection(each, leader, true);
    for (const each of members) if (each.isWriting && network.chance(0.2)) this.restart(each);
    if (network.chance(0.5)) network.after(network.below(100), () => leader.raft && leader.read());
  }

  private isolate(member: SimMember, members: readonly SimMember[]): void {
    for (const other of members) {
      if (other === member) continue;
      this.network.setCut(member.id, other.id, true);
      this.network.setCut(other.id, member.id, true);
    }
  }

  private join(member: SimMember, other: SimMember): void {
    this.network.setCut(member.id, other.id, false);
    this.network.setCut(other.id, member.id, false);
  }

  /**
   * Restarts one member with an empty disk. Raft cannot stay safe if data loss coincides with other faults, so this
   * requires that all members are up, agree on the leader and are not recovering.
   */
  private loseData(member: SimMember, members: readonly SimMember[]): void {
    const { network } = this;
    const leader = network.leader;
    if (!leader || leader === member) return;
    const { voters, outgoing } = leader.core.status().membership;
    if (voters.length < 3 || outgoing.length > 0) return;
    const term = leader.core.status().term;
    const calm = members.every(
      (each) => each.raft?.status().term === term && each.raft.status().leader === leader.id && !each.disk.recovering,
    );
    if (!calm || network.cut.size > 0) return;
    member.wipe();
    member.start();
  }
}

/** Liveness check: after healing, a leader is elected, new entries reach every member, and reads succeed. */
function settle(network: Network): void {
  network.heal();
  const electing = network.run(ticksPerElection * 20, () => network.leader !== undefined);
  assert(electing, 'no leader after healing');
  const target = network.oracle.highest + 1;
  // A leader that is about to be deposed may lose the command, so retry as a client would.
  const proposed = [1, 2, 3, 4].some(() => {
    network.leader?.propose('after healing');
    return network.run(ticksPerElection * 4, () => network.oracle.highest >= target);
  });
  assert(proposed, 'nothing is committed after healing');
  const caughtUp = network.run(ticksPerElection * 400, () => {
    const { lastIndex = Number.POSITIVE_INFINITY, membership } = network.leader?.core.status() ?? {};
    if (membership?.outgoing.length !== 0) return false;
    return present(members(network), 'a leader').every((each) => each.machine.applied >= lastIndex);
  });
  assert(caughtUp, 'a member does not catch up after healing');
  // Among five voters, a recovery takes at least three election timeouts.
  network.run(ticksPerElection * 4);
  assert(!members(network)?.some((each) => each.core.status().recovering), 'a member does not recover after healing');
  for (const each of members(network) ?? []) {
    const responded = [1, 2, 3].some(() => {
      const token = each.read();
      return (
        network.run(ticksPerElection, () => each.answered.includes(token) || each.failed.includes(token)) &&
        each.answered.includes(token)
      );
    });
    assert(responded, 'a read does not complete after healing');
  }
}

/**
 * Pauses the leader and one member, and cuts them off while the others may elect a leader and commit. That member then
 * reads. Random faults hardly ever produce this order.
 */
function readBesideDeposedLeader(network: Network): void {
  const { leader } = network;
  const others = members(network)?.filter((each) => each !== leader) ?? [];
  if (!leader || others.length === 0) return;
  const reader = network.pick(others);
  const pauseTicks = 8 * ticksPerElection;
  for (const paused of [leader, reader]) {
    paused.pause(pauseTicks * tickTime);
    for (const { id } of others.filter((each) => each !== reader)) {
      network.setCut(paused.id, id, true);
      network.setCut(id, paused.id, true);
    }
  }
  network.run(pauseTicks);
  reader.read();
  network.run(ticksPerElection);
}

/** Returns the members in the leader's configuration. Removed members are not required to catch up. */
function members(network: Network): SimMember[] | undefined {
  const membership = network.leader?.core.status().membership;
  return membership && allMembers(membership).map((id) => network.member(id));
}
