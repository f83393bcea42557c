/**
 * Limits a connection's data in flight to what its link delivers in half a second. A client with a fixed window needs a
 * large one at a distance, but on a thin link that would queue many seconds of data ahead of every small response.
 * WINDOW_UPDATE frames are too rare to measure the link, so a ping follows each batch of half the limit.
 */

/** The user agent of the clients that are paced. Other gRPC clients adapt their window, or have a small one. */
export const pacedUserAgent = 'quorate-js';

const targetMs = 500;
/** HTTP/2's default window. */
const minBytes = 64 * 1024;
/** A link that has become thin is measured again after at most half of this. */
const maxBytes = 16 * 1024 * 1024;

interface Batch {
  bytes: number;
  /** When its first byte was sent, by performance.now(). */
  readonly startedAt: number;
}

export class SendPacer {
  private limit = minBytes;
  private inFlight = 0;
  private open: Batch | undefined;
  /** The batches whose pings are outstanding, oldest first. */
  private readonly pinged: Batch[] = [];

  constructor(private readonly ping: () => void) {}

  get isFull(): boolean {
    return this.inFlight >= this.limit;
  }

  onSent(bytes: number): void {
    this.inFlight += bytes;
    this.open ??= { bytes: 0, startedAt: performance.now() };
    this.open.bytes += bytes;
    this.pingIfDue();
  }

  /**
   * The time includes any pause between the batch's messages, so the limit only grows for a sender that uses it. It grows
   * by at most the batch, as in TCP's slow start, because a thin link may let one burst pass at full speed.
   */
  onPingAck(): void {
    const batch = this.pinged.shift();
    if (!batch) return;
    this.inFlight -= batch.bytes;
    const tookMs = Math.max(1, performance.now() - batch.startedAt);
    const measured = (2 * batch.bytes * targetMs) / tookMs;
    this.limit = Math.max(minBytes, Math.min(maxBytes, measured, this.limit + batch.bytes));
    this.pingIfDue();
  }

  private pingIfDue(): void {
    if (!this.open || 2 * this.open.bytes < this.limit) return;
    this.pinged.push(this.open);
    this.open = undefined;
    this.ping();
  }
}
