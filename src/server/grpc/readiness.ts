import { type Calls, divergedError, laggingError } from '../call/calls.js';
import type { Serving } from './health-service.js';

/** Determines whether this member should receive requests, for its health endpoints. */
export class Readiness {
  /**
   * Whether this member has ever been ready. Until it has seen a leader, it does not report itself healthy for stale
   * reads either, because scripts poll health to wait for startup.
   */
  private wasReady = false;

  constructor(private readonly calls: Calls) {}

  readonly isReady = (): boolean => {
    const { leader, lag } = this.calls.replica.status();
    return this.hasUsableState && leader !== undefined && !lag;
  };

  /**
   * Called periodically. Also ends the streams of a diverged member or a lagging read replica, so that their clients
   * fail over to another member.
   */
  readonly poll = (): Serving => {
    if (this.calls.replica.differsFromMajority) this.calls.stopStreams(divergedError());
    else if (this.calls.balancer.isLagging) this.calls.stopStreams(laggingError());
    const isReady = this.isReady();
    this.wasReady ||= isReady;
    if (isReady) return 'everything';
    return this.wasReady && this.hasUsableState ? 'stale reads' : 'nothing';
  };

  private get hasUsableState(): boolean {
    const { stopping, replica, balancer } = this.calls;
    if (stopping || replica.isEmpty || replica.isBelowMinLevel || replica.hasSteppedAside()) return false;
    return !balancer.isLagging && !replica.differsFromMajority && !replica.status().recovering;
  }
}
