/**
 * Detects that this read replica lags or is cut off. It uses read barriers, because a lagging learner does not know the
 * leader's commit index.
 */
import { limits } from '../../base/limits.js';
import type { Replica } from '../../replica/types.js';

/** Consecutive barriers that must be confirmed within one round before the replica takes clients and checks. */
const roundsToRecover = 3;

export class ReplicaLag {
  /** True if the replica must not serve clients. */
  isLagging = false;
  /** True if the replica may be given more clients and its share of the health checks. */
  isInSync = false;
  /** When the newest confirmed barrier started. Undefined while this member is not a read replica. */
  private confirmedAt: number | undefined;
  private promptRounds = 0;

  constructor(
    private readonly replica: Pick<Replica, 'readBarrier'>,
    private readonly now: () => number,
  ) {}

  /**
   * Call once per round while this member is a read replica.
   * @param isLeaderless true if the voters have no leader either, so that clients would gain nothing by moving
   */
  check(isLeaderless: boolean): void {
    const now = this.now();
    if (this.confirmedAt === undefined || isLeaderless) this.confirmedAt = now;
    if (now - this.confirmedAt > limits.replicaLagMs) {
      this.isLagging = true;
      this.isInSync = false;
    }
    this.replica.readBarrier(now + limits.replicaLagMs, (error) => this.onBarrier(now, error === undefined));
  }

  /** Call when this member is not a read replica. */
  reset(): void {
    this.isLagging = false;
    this.isInSync = false;
    this.confirmedAt = undefined;
    this.promptRounds = 0;
  }

  private onBarrier(startedAt: number, isConfirmed: boolean): void {
    if (this.confirmedAt === undefined) return;
    if (isConfirmed) this.confirmedAt = Math.max(this.confirmedAt, startedAt);
    const isPrompt = isConfirmed && this.now() - startedAt <= limits.balanceRoundMs;
    this.promptRounds = isPrompt ? this.promptRounds + 1 : 0;
    if (this.promptRounds < roundsToRecover) return;
    this.isLagging = false;
    this.isInSync = true;
  }
}
