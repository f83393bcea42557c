/**
 * After an outage of the whole cluster, no member knows its subscribers, and they are backing off. The first leader
 * makes drains wait for them. Only it can tell an outage from its own restart or partition.
 */
import { limits } from '../base/limits.js';

export interface ReconnectOptions {
  /** How long this member was down before it started. */
  readonly downMs: number;
  /** The longest backoff of any client that this member may serve. */
  readonly maxBackoffMs: number;
}

export class ReconnectWindow {
  private leaderSeenAt: number | undefined;
  private closesAt = Number.NEGATIVE_INFINITY;

  constructor(
    private readonly now: () => number,
    private isRestarting: boolean,
    private readonly options: ReconnectOptions = { downMs: 0, maxBackoffMs: 0 },
  ) {
    if (isRestarting) this.leaderSeenAt = now() - options.downMs;
  }

  get isOpen(): boolean {
    return this.now() < this.closesAt;
  }

  /** Call this at every tick in which the cluster has a leader. */
  onLeader(isSelf: boolean): void {
    const now = this.now();
    const outageMs = now - (this.leaderSeenAt ?? now);
    if (isSelf && (this.isRestarting || outageMs > limits.subscriberReturnMs)) {
      // With exponential backoff, the next attempt is at most about as far away as the first one is past.
      const backoffMs = Math.min(outageMs, this.options.maxBackoffMs);
      this.closesAt = Math.max(this.closesAt, now + limits.outageReturnMs + backoffMs);
    }
    this.isRestarting = false;
    this.leaderSeenAt = now;
  }
}
