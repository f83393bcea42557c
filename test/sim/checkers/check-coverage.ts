/**
 * Checks that every instance has a checker: a member that runs its health checks and can report the results. It runs the
 * production assignment of checks, first on the healed network and then with links that stay broken.
 */
import type { Random } from '../../../src/base/random.js';
import { WorkAssignments } from '../../../src/server/registry/checks/work-assignments.js';
import { probeClockOf } from '../clocks.js';
import { type SimMember, tickMs } from '../members.js';
import type { SimNetwork } from '../network.js';
import type { Swarm } from '../swarm.js';
import type { World } from '../world.js';

const instances = Array.from({ length: 30 }, (_, i) => `i${i}`);
/** Time for broken connections and old reports to time out, apart from elections. */
const settleMs = 9_000;

export class CheckCoverage {
  private readonly checkers = new Map(instances.map((name) => [name, new Set<SimMember>()]));
  private readonly random: Random;

  constructor(
    private readonly world: World,
    private readonly swarm: Swarm,
    private readonly network: SimNetwork,
    private readonly members: readonly SimMember[],
  ) {
    this.random = world.random('check coverage');
  }

  /** Call at the end of a run, when the cluster is healthy. It leaves links broken. */
  async run(): Promise<void> {
    const { world, members } = this;
    const assignments = members.flatMap((member) => this.assignOn(member));
    await this.expectCoverage(1_000);
    const { leader } = this;
    const followers = members.filter((member) => member !== leader);
    if (leader && followers.length >= 2 && !world.violation) {
      this.breakLink(leader, this.pick(followers));
      if (followers.length > 2) this.breakLink(this.pick(followers), this.pick(followers));
      await this.expectCoverage(settleMs + 6 * this.swarm.electionTicks * tickMs);
    }
    for (const each of assignments) each.stop();
  }

  private get leader(): SimMember | undefined {
    return this.members.find(({ replica }) => replica?.status().role === 'leader');
  }

  private assignOn(member: SimMember): WorkAssignments | [] {
    const { replica } = member;
    if (!replica) return [];
    const boundary = replica.faults.boundary('health-checks');
    const isConnected = replica.isActivePeer.bind(replica);
    const clock = probeClockOf(this.world, member, this.random);
    const assignments = new WorkAssignments({ replica, mayAct: () => replica.isCurrent, isConnected, clock, boundary });
    const pool = { boundary };
    for (const [name, checkers] of this.checkers)
      assignments.add(name, { begin: () => checkers.add(member), end: () => checkers.delete(member) }, pool);
    return assignments;
  }

  /** Breaks one direction or both. */
  private breakLink(a: SimMember, b: SimMember): void {
    if (a === b) return;
    const dice = this.random();
    this.world.trace.note('loses its link to', a.id, b.id);
    if (dice < 0.75) this.network.cut(a.id, b.id);
    if (dice > 0.25) this.network.cut(b.id, a.id);
  }

  /** Waits, and then requires a checker for every instance, unless no member can write at all. */
  private async expectCoverage(afterMs: number): Promise<void> {
    const { world, network } = this;
    await world.advance(world.now + afterMs);
    const { leader } = this;
    if (!leader) return;
    const canReport = ({ id, up }: SimMember) => up && !network.isCut(id, leader.id) && !network.isCut(leader.id, id);
    const unchecked = instances.filter((name) => ![...(this.checkers.get(name) ?? [])].some(canReport));
    if (unchecked.length > 0) world.violated('coverage', `no member checks ${unchecked.join(', ')}`);
  }

  private pick(members: readonly SimMember[]): SimMember {
    return members[Math.floor(this.random() * members.length)] as SimMember;
  }
}
