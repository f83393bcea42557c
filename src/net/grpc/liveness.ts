/** Keepalive for a connection. Any progress in either direction counts as a sign that the peer is alive. */

export interface LivenessOptions {
  /**
   * After this many milliseconds without progress the peer is pinged. After a further `keepaliveTimeoutMs` it is
   * considered dead.
   */
  readonly keepaliveTimeMs: number;
  readonly keepaliveTimeoutMs: number;
  /**
   * Maximum extra time for a slow peer, in milliseconds. A ping queues behind earlier data, so the timeout grows with
   * the number of unacknowledged bytes.
   */
  readonly slowPeerMs: number;
}

/** The slowest link that the keepalive tolerates, in bytes per second. */
const slowestLine = 32 * 1024;
/** A ping is also sent after this many unacknowledged bytes, which keeps the timeout short if the peer goes silent. */
const doubtfulBytes = 1024 * 1024;

export class Liveness {
  private heard = true;
  private movedAt = 0;
  /** When the peer became suspect because of a lack of progress. */
  private doubtedAt: number | undefined;
  /** Bytes that the kernel had accepted at the last check, and whether its send buffer was full. */
  private taken = 0;
  private full = false;
  /** Bytes written before the outstanding ping, and before the last acknowledged ping. */
  private asked: number | undefined;
  private arrived = 0;

  constructor(private readonly options: LivenessOptions) {}

  /** Call when any data arrives. */
  onHeard(): void {
    this.heard = true;
  }

  onAnswer(): void {
    this.arrived = this.asked ?? this.arrived;
    this.asked = undefined;
  }

  /**
   * Call about once a second.
   * @param written total bytes written to the socket
   * @param waiting the part of `written` that the kernel has not accepted yet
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

  /** The check for a half-closed connection, whose peer only has to read and close. Incoming data no longer counts. */
  isGoneAfterEnd(now: number, written: number, waiting: number): boolean {
    this.heard = false;
    this.look(now, written - waiting, waiting > 0);
    this.doubtedAt ??= now;
    return now - this.doubtedAt >= this.patienceMs(written);
  }

  /**
   * The kernel accepts bytes even for a dead peer until its buffer is full. Only a full buffer draining proves that the
   * peer is reading.
   */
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
