/**
 * Overload, in some seeds: queues are short, few commands may be in flight to the leader, and greedy clients send far
 * too many writes.
 */
import { type Key, NO_LEASE } from '../../src/base/ids.js';
import type { Random } from '../../src/base/random.js';
import type { SimMember } from './members.js';
import type { Swarm } from './swarm.js';
import type { WorkloadContext } from './traffic.js';

const share = 0.25;

/** Decides whether a seed is overloaded, and picks its limits. */
export function withOverload(swarm: Swarm, random: Random): Swarm {
  if (random() >= share) return swarm;
  const log = (low: number, high: number): number => low * (high / low) ** random();
  // Leave room for a bulk stream's in-flight packets, or it would retry forever.
  const pendingCommands = Math.floor(log(24, 300));
  return {
    ...swarm,
    bounds: {
      ...swarm.bounds,
      pendingCommands,
      pendingBytes: log(12_000, 100_000),
      queueCommands: Math.floor(pendingCommands / (1 + Math.floor(random() * 3))),
      queueBytes: log(20_000, 200_000),
      slowWaitMs: log(5, 1_000),
      slowGraceMs: log(5, 500),
      forwardBytes: log(300, 20_000),
      forwardCommands: Math.floor(log(1, 64)),
    },
    greedy: 1 + Math.floor(random() * 3),
  };
}

export class GreedyClient {
  private readonly random: Random;
  active = true;

  constructor(
    private readonly around: WorkloadContext,
    number: number,
  ) {
    this.random = around.world.random(`greedy ${number}`);
    this.later();
  }

  private later(): void {
    const { world } = this.around;
    world.after(20 + this.random() * 1_500, world.always, () => this.act());
  }

  private act(): void {
    if (!this.active) return;
    this.later();
    const { calls, members, swarm } = this.around;
    const member = members[Math.floor(this.random() * members.length)] as SimMember;
    for (let left = this.random() * 80; left > 0; left--) {
      const tag = this.around.nextTag();
      const value = Buffer.from(`${tag} ${'z'.repeat(Math.floor(this.random() ** 4 * 2_000))}`);
      const key = `k${Math.floor(this.random() * swarm.keys)}` as Key;
      const how = { lease: NO_LEASE, prevKv: false, ignoreValue: false, ignoreLease: false };
      const operation = { tag, command: { kind: 'put' as const, key, value, ...how }, requestId: '' };
      calls.write(member, operation, 50 + this.random() * 3_000, () => {}, this);
    }
  }
}
