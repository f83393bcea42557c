/** Random choices from a seeded generator. */
import type { Random } from '../../../../src/base/random.js';

export class Dice {
  constructor(private readonly random: Random) {}

  /** Returns an integer from 0 to `below` - 1. */
  below(below: number): number {
    return Math.floor(this.random() * below);
  }

  chance(probability: number): boolean {
    return this.random() < probability;
  }

  pick<T>(items: readonly T[]): T {
    const item = items[this.below(items.length)];
    if (item === undefined) throw new Error('nothing to choose from');
    return item;
  }

  /** Picks an entry with a probability proportional to its weight. */
  weighted<T>(entries: readonly (readonly [weight: number, item: T])[]): T {
    let left = this.random() * entries.reduce((sum, [weight]) => sum + weight, 0);
    for (const [weight, item] of entries) {
      left -= weight;
      if (left < 0) return item;
    }
    return this.pick(entries)[1];
  }

  /** Returns a list of random length, from zero up to the given maximum. */
  list<T>(max: number, make: () => T): T[] {
    return Array.from({ length: this.below(max + 1) }, make);
  }
}
