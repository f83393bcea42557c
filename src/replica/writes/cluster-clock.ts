/**
 * Generates the leader's cluster clock timestamps. Cluster time advances only while there is a leader, and at most
 * `maxStepMs` past the last applied timestamp. So a leader that was paused or stalled on disk cannot expire leases
 * whose keep-alives are still queued.
 */
import { type ClusterTime, clusterTime } from '../../base/ids.js';

export class ClusterClock {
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
    const elapsed = Math.max(0, Math.floor(now - this.lastAt));
    return clusterTime(Math.max(this.last, Math.min(this.last + elapsed, applied + this.maxStepMs)));
  }

  /** Returns the timestamp for a new batch. Elapsed time beyond `maxStepMs` is deliberately dropped. */
  stamp(now: number, applied: ClusterTime): ClusterTime {
    const stamp = this.peek(now, applied);
    const elapsed = Math.floor(now - this.lastAt);
    // Carry over the elapsed fraction of a millisecond, or the cluster clock would run slow on a busy leader.
    this.lastAt = stamp === this.last + elapsed ? this.lastAt + elapsed : now;
    this.last = stamp;
    return stamp;
  }
}
