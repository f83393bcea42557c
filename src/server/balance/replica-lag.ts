/** Decides from a read replica's age whether it gets clients. */
import { limits } from '../../base/limits.js';

/** Consecutive rounds in which the replica must keep up before it takes clients and checks. */
const roundsToRecover = 3;

export class ReplicaLag {
  /** True if the replica must not serve clients. */
  isLagging = false;
  /** True if the replica may be given more clients and its share of the health checks. */
  isInSync = false;
  /** A lag before this time does not count. */
  private judgedSince: number | undefined;
  private promptRounds = 0;

  /**
   * Call once per round while this member is a read replica.
   * @param isLeaderless true if the voters have no leader either, so that clients would gain nothing by moving
   */
  check(ageMs: number, isLeaderless: boolean, now: number): void {
    if (this.judgedSince === undefined || isLeaderless) this.judgedSince = now;
    this.promptRounds = ageMs <= 2 * limits.balanceRoundMs ? this.promptRounds + 1 : 0;
    const isLagging = Math.min(ageMs, now - this.judgedSince) > limits.replicaLagMs;
    if (!isLagging && this.promptRounds < roundsToRecover) return;
    this.isLagging = isLagging;
    this.isInSync = !isLagging;
  }
}
