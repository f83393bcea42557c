/**
 * Converts a timer that may fire late into Raft ticks. On a busy member, one late callback replaces all missed ones. A
 * follower drops the missed ticks, because the leader's messages were delayed too. A leader makes up for them, up to
 * one heartbeat interval, so that it is not deposed for being busy. Ticks never run faster than real time.
 */
export class Ticker {
  private last: number;

  constructor(
    private readonly tickMs: number,
    private readonly heartbeatTicks: number,
    now: number,
  ) {
    this.last = now;
  }

  /** Returns the number of ticks to run for this timer callback. */
  due(now: number, isLeader: boolean): number {
    const passed = Math.floor((now - this.last) / this.tickMs);
    this.last = now;
    return isLeader ? Math.max(1, Math.min(passed, this.heartbeatTicks)) : 1;
  }
}
