/** The fault interface. Each fault repairs itself before it returns, although members may still be catching up. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Random } from '../../../src/base/random.js';
import type { World } from '../world.js';

export interface Fault {
  readonly kind: string;
  /** How often it is chosen, relative to the others. */
  readonly weight: number;
  /** If set, this is always the victim. */
  readonly only?: string;
  /** @param random seeded randomness, which must be drawn in a fixed order */
  inject(world: World, victim: string, random: Random): Promise<void> | Promise<Outcome>;
}

/** The result of a fault that adapts to the cluster. For example, `remove` adds a member to a cluster of three. */
export interface Outcome {
  readonly kind: string;
  readonly victim: string;
  /** The fault that hit another member at the same time. */
  readonly companion?: Outcome | undefined;
}

/** A fault that lasts for a while. */
interface Lasting extends Pick<Fault, 'kind' | 'weight'> {
  readonly leastMs: number;
  readonly mostMs: number;
  begin(world: World, victim: string, chance: Random): unknown;
  end(world: World, victim: string, chance: Random): unknown;
}

export function lasting({ kind, weight, leastMs, mostMs, begin, end }: Lasting): Fault {
  return {
    kind,
    weight,
    async inject(world, victim, random) {
      const away = between(random, leastMs, mostMs);
      await begin(world, victim, random);
      await delay(away);
      await end(world, victim, random);
    },
  };
}

/** Returns a random duration between the bounds. */
export function between(random: Random, minMs: number, maxMs: number): number {
  return minMs + random() * (maxMs - minMs);
}
