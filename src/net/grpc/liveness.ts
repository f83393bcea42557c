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
const minBytesPerSecond = 32 * 1024;
/** A ping is also sent after this many unacknowledged bytes, which keeps the timeout short if the peer goes silent. */
const maxUnacknowledgedBytes = 1024 * 1024;

export class Liveness {
  private heard = true;
  private progressAt = 0;
  /** Since when the peer has been suspected dead, because the connection has made no progress. */
  private suspectSince: number | undefined;
  /** Bytes that the kernel had accepted at the last check, and whether its send buffer was full. */
  private taken = 0;
  private full = false;
  /** Bytes written before the outstanding ping, and before the last acknowledged ping. */
  private writtenAtPing: number | undefined;
  private acknowledged = 0;

  constructor(private readonly options: LivenessOptions) {}

  /** Call when any data arrives. */
  onData(): void {
    this.heard = true;
  }

  onPingAck(): void {
    this.acknowledged = this.writtenAtPing ?? this.acknowledged;
    this.writtenAtPing = undefined;
  }

  /**
   * Call about once a second.
   * @param written total bytes written to the socket
   * @param waiting the part of `written` that the kernel has not accepted yet
   */
  check(now: number, written: number, waiting: number): 'ask' | 'gone' | undefined {
    this.noteProgress(now, written - waiting, waiting > 0);
    const { keepaliveTimeMs, slowPeerMs } = this.options;
    if (now - this.progressAt >= keepaliveTimeMs) this.suspectSince ??= now;
    if (this.suspectSince !== undefined && now - this.suspectSince >= this.timeoutMs(written)) return 'gone';
    const needsAck = slowPeerMs > 0 && written - this.acknowledged >= maxUnacknowledgedBytes;
    if (this.writtenAtPing !== undefined || (this.suspectSince === undefined && !needsAck)) return undefined;
    this.writtenAtPing = written;
    return 'ask';
  }

  /**
   * Returns true if the peer of a half-closed connection has timed out. The peer only has to read and close, so
   * incoming data no longer counts as progress.
   */
  isGoneAfterEnd(now: number, written: number, waiting: number): boolean {
    this.heard = false;
    this.noteProgress(now, written - waiting, waiting > 0);
    this.suspectSince ??= now;
    return now - this.suspectSince >= this.timeoutMs(written);
  }

  /**
   * The kernel accepts bytes even for a dead peer until its buffer is full. Only a full buffer draining proves that the
   * peer is reading.
   */
  private noteProgress(now: number, taken: number, full: boolean): void {
    if (this.heard || (this.full && taken > this.taken)) {
      this.progressAt = now;
      this.suspectSince = undefined;
    }
    this.heard = false;
    this.taken = taken;
    this.full = full;
  }

  private timeoutMs(written: number): number {
    const { keepaliveTimeoutMs, slowPeerMs } = this.options;
    return (
      keepaliveTimeoutMs + Math.min(slowPeerMs, Math.trunc((written - this.acknowledged) / minBytesPerSecond) * 1_000)
    );
  }
}
