/**
 * A member's monotonic clock. It drifts from simulated time, jumps forward, and advances while code runs, but never
 * goes backward. The wall clock, which can, is in members.ts.
 */
import type { World } from './world.js';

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
