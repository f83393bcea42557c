/**
 * Generates the leader's cluster clock timestamps. Cluster time advances only while there is a leader, and at most one
 * step past the last applied timestamp. A step is a small part of the time until the next lease expires. So a leader
 * that was paused or stalled on disk cannot expire leases whose keep-alives are still queued.
 */
import { type ClusterTime, clusterTime } from '../../base/ids.js';
import { limits } from '../../base/limits.js';

/** A lease that is renewed on time then survives several steps, which its next keep-alive can take with slow disks. */
const stepsToDeadline = 3;
/** Ensures that a deadline is reached, even by a leader that is always late. */
const minStepMs = limits.minTtlMs / 4;
/**
 * Where leases keep expiring, one is always near its deadline, and the shortest steps would delay all others while
 * commits are slow. A lease that is renewed on time has at least four of these steps left.
 */
const stepsPerShortestTtl = 6;

interface AppliedState {
  readonly clock: ClusterTime;
  /** When the next lease expires. */
  readonly nextDeadline: ClusterTime | undefined;
  /** Infinity if nothing has a TTL. */
  readonly shortestTtlMs: number;
}

export class ClusterClock {
  private last = 0;
  private lastAt = 0;

  constructor(private readonly maxStepMs: number) {}

  /** Called on becoming leader. `newest` is the latest timestamp in the log. */
  begin(newest: ClusterTime, now: number): void {
    this.last = newest;
    this.lastAt = now;
  }

  /** Returns how far the clock may advance before the next commit. */
  stepMs({ clock, nextDeadline, shortestTtlMs }: AppliedState): number {
    const remainingMs = (nextDeadline ?? Number.POSITIVE_INFINITY) - clock;
    const stepMs = Math.max(minStepMs, shortestTtlMs / stepsPerShortestTtl, remainingMs / stepsToDeadline);
    return Math.min(this.maxStepMs, Math.floor(stepMs));
  }

  /** Returns the next timestamp without advancing the clock. */
  peek(now: number, applied: AppliedState): ClusterTime {
    const elapsed = Math.max(0, this.elapsed(now));
    return clusterTime(Math.max(this.last, Math.min(this.last + elapsed, applied.clock + this.stepMs(applied))));
  }

  /** Returns the timestamp for a new batch. Elapsed time beyond one step is deliberately dropped. */
  stamp(now: number, applied: AppliedState): ClusterTime {
    const stamp = this.peek(now, applied);
    const elapsed = this.elapsed(now);
    // Carry over the elapsed fraction of a millisecond, or the cluster clock would run slow on a busy leader.
    this.lastAt = stamp === this.last + elapsed ? this.lastAt + elapsed : now;
    this.last = stamp;
    return stamp;
  }

  private elapsed(now: number): number {
    return Math.floor(now - this.lastAt);
  }
}
