/** A seeded linear congruential generator (Numerical Recipes' constants), so that both stores get the same requests. */
export class Dice {
  constructor(private state: number) {}

  /** Returns an integer from 0 to count - 1. */
  below(count: number): number {
    this.state = (Math.imul(this.state, 1_664_525) + 1_013_904_223) >>> 0;
    // Use the high bits, because an LCG's low bits have short periods.
    return Math.floor((this.state / 2 ** 32) * count);
  }
}
