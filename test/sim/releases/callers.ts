/** Tracks which instance of a service each of its callers is connected to. */
import { seededRandom } from '../../../src/base/random.js';
import type { Workload } from './scenario.js';

export class Callers {
  /** Where each caller's last regular move took it, and where it is now. Both are indexes of instances. */
  private readonly callers: { moves: number; home: number; position: number }[];

  constructor(
    private readonly settings: NonNullable<Workload['callers']>,
    private readonly size: number,
    private readonly seed: number,
  ) {
    this.callers = Array.from({ length: settings.count }, () => ({ moves: -1, home: 0, position: 0 }));
  }

  /**
   * Call this in every tick. A caller needs one tick to notice that it has moved to an instance that drives it away.
   * @param welcoming the instances that do not
   */
  move(nowMs: number, welcoming: readonly number[]): void {
    const { moveEveryMs, doReturn } = this.settings;
    for (const [at, caller] of this.callers.entries()) {
      const random = (move: number) => seededRandom(this.seed + 1_000 * at + move)();
      const moves = Math.ceil(nowMs / moveEveryMs + random(0));
      if (moves !== caller.moves) {
        caller.moves = moves;
        caller.position = caller.home = Math.floor(random(moves) * this.size);
      } else if (doReturn && welcoming.includes(caller.home)) caller.position = caller.home;
      else if (!welcoming.includes(caller.position))
        caller.position = welcoming[Math.floor(random(-moves) * welcoming.length)] ?? caller.position;
    }
  }

  /** Returns an instance's traffic as a multiple of the average. */
  loadOf(position: number): number {
    return (this.callers.filter((each) => each.position === position).length * this.size) / this.callers.length;
  }
}
