/** Whether the other side of a connection is still there. What counts is that anything moves, in either direction. */

export interface LivenessOptions {
  /** When nothing has moved for so long the other side is asked, and given up when still nothing moves for so long after that; milliseconds. */
  readonly keepaliveTimeMs: number;
  readonly keepaliveTimeoutMs: number;
  /** Its answer comes after all that was sent to it before, and it may be slow: so much longer it gets at most, by what it has to take; milliseconds. */
  readonly slowPeerMs: number;
}

/** The slowest line that is waited for, bytes a second. */
const slowestLine = 32 * 1024;
/** After so much the other side is asked where it is, so that not much is in doubt when it falls silent. */
const doubtfulBytes = 1024 * 1024;

export class Liveness {
  private heard = true;
  private movedAt = 0;
  /** Since when nothing moves. */
  private doubtedAt: number | undefined;
  /** What the system had taken of ours when we looked last, and whether it had no room for more. */
  private taken = 0;
  private full = false;
  /** How much had been written before the question that is open, and before the last one that was answered. */
  private asked: number | undefined;
  private arrived = 0;

  constructor(private readonly options: LivenessOptions) {}

  /** Something came. */
  onHeard(): void {
    this.heard = true;
  }

  onAnswer(): void {
    this.arrived = this.asked ?? this.arrived;
    this.asked = undefined;
  }

  /**
   * Call it every second or so.
   * @param written in all, bytes
   * @param waiting of these for the system to take them
   */
  check(now: number, written: number, waiting: number): 'ask' | 'gone' | undefined {
    this.look(now, written - waiting, waiting > 0);
    const { keepaliveTimeMs, slowPeerMs } = this.options;
    if (now - this.movedAt >= keepaliveTimeMs) this.doubtedAt ??= now;
    if (this.doubtedAt !== undefined && now - this.doubtedAt >= this.patienceMs(written)) return 'gone';
    const doubtful = slowPeerMs > 0 && written - this.arrived >= doubtfulBytes;
    if (this.asked !== undefined || (this.doubtedAt === undefined && !doubtful)) return undefined;
    this.asked = written;
    return 'ask';
  }

  /** The same when all is said and the other side is only to take it and to close: what it sends meanwhile is no reason to wait. */
  isGoneAfterEnd(now: number, written: number, waiting: number): boolean {
    this.heard = false;
    this.look(now, written - waiting, waiting > 0);
    this.doubtedAt ??= now;
    return now - this.doubtedAt >= this.patienceMs(written);
  }

  /** The system takes bytes for a peer that is dead, too, until its buffer is full. Only when there is room again the peer has taken some. */
  private look(now: number, taken: number, full: boolean): void {
    if (this.heard || (this.full && taken > this.taken)) {
      this.movedAt = now;
      this.doubtedAt = undefined;
    }
    this.heard = false;
    this.taken = taken;
    this.full = full;
  }

  private patienceMs(written: number): number {
    const { keepaliveTimeoutMs, slowPeerMs } = this.options;
    return keepaliveTimeoutMs + Math.min(slowPeerMs, Math.trunc((written - this.arrived) / slowestLine) * 1_000);
  }
}
