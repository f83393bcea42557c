/**
 * Generates the leader's cluster clock timestamps. Cluster time advances only while there is a leader, and at most
 * `maxStepMs` past the last applied timestamp. So a leader that was paused or stalled on disk cannot expire leases
 * whose keep-alives are still queued.
 */
import { type ClusterTime, clusterTime } from '../../base/ids.js';

export class ClusterClock {
  /** The speed relative to real time, at most 1. */
  speed = 1;
  private last = 0;
  private lastAt = 0;

  constructor(private readonly maxStepMs: number) {}

  /** Called on becoming leader. `newest` is the latest timestamp in the log. */
  begin(newest: ClusterTime, now: number): void {
    this.last = newest;
    this.lastAt = now;
  }

  /** Returns the next timestamp without advancing the clock. */
  peek(now: number, applied: ClusterTime): ClusterTime {
    const elapsed = Math.max(0, this.elapsed(now));
    return clusterTime(Math.max(this.last, Math.min(this.last + elapsed, applied + this.maxStepMs)));
  }

  /** Returns the timestamp for a new batch. Elapsed time beyond `maxStepMs` is deliberately dropped. */
  stamp(now: number, applied: ClusterTime): ClusterTime {
    const stamp = this.peek(now, applied);
    const elapsed = this.elapsed(now);
    // Carry over the elapsed fraction of a millisecond, or the cluster clock would run slow on a busy leader.
    this.lastAt = stamp === this.last + elapsed ? this.lastAt + elapsed / this.speed : now;
    this.last = stamp;
    return stamp;
  }

  private elapsed(now: number): number {
    return Math.floor((now - this.lastAt) * this.speed);
  }
}
