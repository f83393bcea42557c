import type { Request } from './request.js';

/** The smallest, largest and latest of a series of numbers. All are 0 while the series is empty. */
class Summary {
  min = 0;
  max = 0;
  last = 0;
  count = 0;
  private sum = 0;

  get average(): number {
    return this.sum / Math.max(1, this.count);
  }

  record(value: number): void {
    if (this.count++ === 0 || value < this.min) this.min = value;
    if (value > this.max) this.max = value;
    this.last = value;
    this.sum += value;
  }
}

/** Traffic statistics of one connection or of the member, for the four-letter words. */
export class Traffic {
  received = 0;
  sent = 0;
  latencyMs = new Summary();
  replyBytes = new Summary();
  /** The last request that got a reply, and the reply's zxid and time. The xid is the last one that is not fixed. */
  lastOp: number | undefined;
  lastXid = 0;
  lastZxid = 0;
  lastReplyAt = performance.now();

  /** @param total the member's statistics, which count this connection's traffic too */
  constructor(private readonly total?: Traffic) {}

  onReceived(): void {
    this.received++;
    this.total?.onReceived();
  }

  onSent(): void {
    this.sent++;
    this.total?.onSent();
  }

  onReply(request: Request, zxid: number, bytes: number, now: number): void {
    this.sent++;
    this.latencyMs.record(now - request.receivedAt);
    this.replyBytes.record(bytes);
    this.lastOp = request.op;
    if (request.xid >= 0) this.lastXid = request.xid;
    this.lastZxid = zxid;
    this.lastReplyAt = now;
    this.total?.onReply(request, zxid, bytes, now);
  }

  reset(): void {
    this.received = 0;
    this.sent = 0;
    this.latencyMs = new Summary();
    this.replyBytes = new Summary();
  }
}
