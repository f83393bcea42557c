/**
 * A member's monotonic clock. It drifts from simulated time, jumps forward, and advances while code runs, but never
 * goes backward. The wall clock, which can, is in members.ts.
 */
import type { Random } from '../../src/base/random.js';
import type { Clock as ProbeClock } from '../../src/probes/clock.js';
import type { Scope, World } from './world.js';

/** Only this many clock reads per event advance the clock. */
const maxReads = 25;

export class Clock {
  private base: number;
  private since: number;
  private reads = 0;
  private readAt = 0;
  private last = 0;

  /**
   * @param rate the speed of this clock relative to simulated time
   * @param cost milliseconds between two reads within one event, which models CPU speed
   */
  constructor(
    private readonly world: World,
    readonly rate: number,
    private readonly cost: number,
    offset: number,
  ) {
    this.base = offset;
    this.since = world.now;
  }

  now(): number {
    const { now } = this.world;
    this.reads = this.readAt === now ? this.reads + 1 : 0;
    this.readAt = now;
    const reading = this.base + (now - this.since) * this.rate + Math.min(this.reads, maxReads) * this.cost;
    if (reading > this.last) this.last = reading;
    return this.last;
  }

  jump(milliseconds: number): void {
    this.base += milliseconds;
  }

  /** Converts a duration on this clock to simulated milliseconds. */
  worldTime(own: number): number {
    return own / this.rate;
  }
}

/** Returns the clock that a member's health checks run on. Its timers end with the member's process. */
export function probeClockOf(
  world: World,
  { clock, scope }: { clock: Clock; scope: Scope },
  random: Random,
): ProbeClock {
  return {
    now: () => clock.now(),
    wallMs: () => clock.now(),
    random,
    after: (milliseconds, callback) => {
      let isCanceled = false;
      world.after(clock.worldTime(milliseconds), scope, () => isCanceled || callback());
      return () => {
        isCanceled = true;
      };
    },
  };
}
