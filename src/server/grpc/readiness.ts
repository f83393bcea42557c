import { type Calls, differsError } from '../call/calls.js';
import type { Serving } from './health-service.js';

/** Whether this member should get requests, as its health endpoints report it. */
export class Readiness {
  /** Stale reads count only after the first leader, because scripts use health to wait for a member's start. */
  private wasReady = false;

  constructor(private readonly calls: Calls) {}

  readonly isReady = (): boolean => this.hasUsableState && this.calls.replica.status().leader !== undefined;

  /** Called periodically. Also ends the streams of a member that has diverged, so that their clients move to another. */
  readonly poll = (): Serving => {
    if (this.calls.replica.differsFromMajority) this.calls.stopStreams(differsError());
    const isReady = this.isReady();
    this.wasReady ||= isReady;
    if (isReady) return 'everything';
    return this.wasReady && this.hasUsableState ? 'stale reads' : 'nothing';
  };

  private get hasUsableState(): boolean {
    const { stopping, replica } = this.calls;
    return !stopping && !replica.differsFromMajority && !replica.status().recovering;
  }
}
