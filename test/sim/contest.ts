/**
 * Contested leadership, in some seeds. A leader is partitioned with clients that keep writing to it, is deposed, and
 * returns with uncommitted entries at the moments critical to Raft (§5.3, §5.4): just after an election, before a
 * term's first entry is sent, or while replacement entries are being written. Often the next leader is partitioned just
 * as the previous one returns (Raft figure 8).
 */
import { type Key, NO_LEASE } from '../../src/base/ids.js';
import type { Random } from '../../src/base/random.js';
import type { Calls } from './calls.js';
import { type Faults, termLed } from './faults.js';
import type { SimMember } from './members.js';
import type { SimNetwork } from './network.js';
import type { Swarm } from './swarm.js';
import type { World } from './world.js';

/** The fraction of seeds without another focus that get contests. */
const share = 0.45;
/** How long a round waits for the next leader. */
const leaderTimeoutMs = 3_000;

/** Adjusts some seeds' parameters for contests: short elections, small appends, and fewer other faults. */
export function contested(swarm: Swarm, random: Random): Swarm {
  if (swarm.focus.on !== 'nothing' || random() >= share) return swarm;
  const log = (low: number, high: number): number => low * (high / low) ** random();
  const every = { ...swarm.every };
  for (const name of Object.keys(every) as (keyof typeof every)[]) every[name] *= 2;
  // No wipes: a delayed message must not acknowledge data that its sender has since lost.
  every.wipe = Number.POSITIVE_INFINITY;
  return {
    ...swarm,
    contested: true,
    members: Math.max(3, swarm.members),
    electionTicks: 5 + Math.floor(random() * 6),
    latencyMs: Math.min(swarm.latencyMs, 10),
    bounds: {
      ...swarm.bounds,
      appendBytes: random() < 0.6 ? log(100, 1_000) : swarm.bounds.appendBytes,
      inflightAppends: 1 + Math.floor(random() * 16),
    },
    every,
  };
}

export class Contest {
  private readonly random: Random;

  constructor(
    private readonly world: World,
    private readonly swarm: Swarm,
    private readonly network: SimNetwork,
    private readonly members: readonly SimMember[],
    private readonly calls: Calls,
    private readonly faults: Faults,
    private readonly nextTag: () => string,
  ) {
    this.random = world.random('contest rounds');
    if (swarm.contested) void this.rounds();
  }

  private async rounds(): Promise<void> {
    let struck: SimMember | undefined;
    while (!this.faults.over) {
      const leader = struck ?? (await this.leaderAfter(0));
      struck = leader && (await this.round(leader, struck !== undefined));
      if (!struck) await this.sleep(this.random() ** 2 * 1_500);
    }
  }

  /** Returns the next leader if this round has already partitioned it. */
  private async round(leader: SimMember, isStruck: boolean): Promise<SimMember | undefined> {
    const { random } = this;
    const term = termLed(leader.replica);
    if (!isStruck) {
      await this.sleep(random() < 0.5 ? this.moment(3) : random() * 600);
      if (this.faults.over) return undefined;
      this.partition(leader);
    }
    const next = await this.leaderAfter(term, leader);
    // By then the new leader may have reached no peers, some peers, or have committed entries.
    await this.sleep(random() < 0.5 ? this.moment(4) : random() * 500);
    if (this.faults.over) return undefined;
    const rotates = next?.up === true && random() < 0.6;
    if (rotates) this.partition(next);
    this.rejoin(leader, next);
    return rotates ? next : undefined;
  }

  /** Partitions a leader, in one or both directions, while its clients keep writing. */
  private partition(leader: SimMember): void {
    const { random, world } = this;
    const dice = random();
    world.trace.note('is partitioned as leader', leader.id);
    // With a hung disk, entries that are not yet persisted get replaced too.
    if (random() < 0.5) leader.platter.stuck = true;
    // In the second case only inbound traffic is cut, so entries go out but no acknowledgments return.
    if (dice < 0.65) this.cut(leader, true, true);
    else if (dice < 0.85) {
      this.cut(leader, false, true);
      if (random() < 0.7)
        world.after(random() * 150, world.always, () => this.unlessOver(() => this.cut(leader, true, false)));
    } else this.cut(leader, true, false);
    this.burst(leader, 1 + Math.floor(random() ** 2 * 40), random() * 400);
    if (random() < 0.1)
      world.after(this.moment(3), world.always, () =>
        this.unlessOver(() => leader.crash(random() < this.swarm.powerLoss)),
      );
  }

  private rejoin(leader: SimMember, next: SimMember | undefined): void {
    const { random, world, network } = this;
    world.trace.note('rejoins', leader.id);
    for (const other of this.members) {
      if (other === leader) continue;
      // A reset discards buffered messages, and the new connection starts with a heartbeat.
      if (random() < 0.6) network.reset(leader.id, other.id);
      network.heal(leader.id, other.id);
      network.heal(other.id, leader.id);
    }
    if (next && random() < 0.3) this.burst(next, 1 + Math.floor(random() * 10), random() * 100);
    const { stuck } = leader.platter;
    if (stuck) world.after(this.moment(3) + random() ** 2 * 500, world.always, () => leader.platter.unstick());
    if (random() < (stuck ? 0.2 : 0.6)) this.crashOnceReplaced(leader);
  }

  /** Crashes a member in the moments after a new leader's entries have replaced its own. */
  private crashOnceReplaced(member: SimMember): void {
    const { world } = this;
    const lastTerm = member.replica?.components.consensus.raft.state.log.lastTerm;
    const { scope } = member;
    let looks = 0;
    const look = (): void => {
      if (this.faults.over || member.scope !== scope || !member.up || looks++ > 500) return;
      if (member.replica?.components.consensus.raft.state.log.lastTerm === lastTerm) world.after(1, world.always, look);
      else
        world.after(this.moment(3), world.always, () =>
          this.unlessOver(() => member.scope === scope && member.crash(this.random() < this.swarm.powerLoss)),
        );
    };
    look();
  }

  private burst(member: SimMember, count: number, withinMs: number): void {
    const { world, random } = this;
    for (let i = 0; i < count; i++)
      world.after(random() * withinMs, world.always, () => {
        if (this.faults.over || !member.up) return;
        const tag = this.nextTag();
        const value = Buffer.from(`${tag} ${'z'.repeat(Math.floor(random() * 100))}`);
        const key = `k${Math.floor(random() * this.swarm.keys)}` as Key;
        const command = {
          kind: 'put' as const,
          key,
          value,
          lease: NO_LEASE,
          prevKv: false,
          ignoreValue: false,
          ignoreLease: false,
        };
        this.calls.write(member, { tag, command, requestId: '' }, 200 + random() * 2_000, () => {});
      });
  }

  private cut(member: SimMember, out: boolean, back: boolean): void {
    for (const other of this.members) {
      if (other === member) continue;
      if (out) this.network.cut(member.id, other.id);
      if (back) this.network.cut(other.id, member.id);
    }
  }

  /** Waits for a leader of a later term. Returns undefined on timeout. */
  private async leaderAfter(term: number, not?: SimMember): Promise<SimMember | undefined> {
    const until = this.world.now + leaderTimeoutMs;
    while (!this.faults.over && this.world.now < until) {
      const leader = this.members.find((member) => member !== not && termLed(member.replica) > term);
      if (leader) return leader;
      await this.sleep(1 + this.random() * 3);
    }
    return undefined;
  }

  /** Returns a random delay of up to `scale` message latencies and disk syncs. */
  private moment(scale: number): number {
    return this.random() * scale * (this.swarm.latencyMs + this.swarm.syncMs);
  }

  private unlessOver(what: () => void): void {
    if (!this.faults.over) what();
  }

  private sleep(milliseconds: number): Promise<void> {
    return this.world.sleep(milliseconds, this.world.always);
  }
}
