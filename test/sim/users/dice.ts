/** Random helpers, and the names that requests and grants use. There are few names, so that they overlap. */
import { present } from '../../../src/base/assert.js';
import type { Random } from '../../../src/base/random.js';

/** Keys, documents and services are all called NAMESPACE/NAME. */
export interface Place {
  readonly namespace: string;
  readonly name: string;
  readonly path: string;
}

export const places: readonly Place[] = ['a', 'b'].flatMap((namespace) =>
  ['x', 'y'].map((name) => ({ namespace, name, path: `${namespace}/${name}` })),
);

export class Dice {
  constructor(readonly random: Random) {}

  chance(share: number): boolean {
    return this.random() < share;
  }

  /** Returns a log-uniform random number. */
  between(low: number, high: number): number {
    return low * (high / low) ** this.random();
  }

  /** Returns a random item, or undefined if there are none. */
  any<T>(items: Iterable<T>): T | undefined {
    const all = [...items];
    return all[Math.floor(this.random() * all.length)];
  }

  pick<T>(items: readonly T[]): T {
    return present(this.any(items), 'there is something to choose');
  }

  place(): Place {
    return this.pick(places);
  }
}
