/**
 * One direction of the program's link. Its connections take turns to fill one queue, and the rest of their data waits in
 * their own send buffers, as it does under TCP's congestion control. No packet is lost.
 */
import type { Clock } from './clock.js';
import type { LinkShape } from './scenario.js';

/** A segment lasts about this long on the link, so that a fast link needs few events. */
const segmentMs = 25;
const minSegmentBytes = 1_400;
const maxSegmentBytes = 64 * 1024;
/** A backlog of this length makes the link congested, so that the client may open a second connection. */
const congestedMs = 400;

export interface Segment {
  readonly bytes: number;
  arrive(): void;
}

export interface Sender {
  readonly unsentBytes: number;
  /** Returns undefined if there is nothing to send. */
  nextSegment(maxBytes: number): Segment | undefined;
}

export class Link {
  wasCongested = false;
  private readonly senders = new Set<Sender>();
  /** When the queue will be empty. It lies in the past by as much as the link has saved up for a burst. */
  private busyUntil = Number.NEGATIVE_INFINITY;
  private isWaiting = false;

  constructor(
    private readonly clock: Clock,
    private readonly shape: LinkShape,
  ) {}

  /** Call this when a sender has something new. */
  offer(sender: Sender): void {
    this.senders.add(sender);
    this.fill();
    const unsentBytes = [...this.senders].reduce((sum, each) => sum + each.unsentBytes, 0);
    this.wasCongested ||= this.busyUntil - this.clock.now + this.msFor(unsentBytes) > congestedMs;
  }

  private msFor(bytes: number): number {
    return (1_000 * bytes) / this.shape.bytesPerSecond;
  }

  private fill(): void {
    const { clock, senders } = this;
    const { bytesPerSecond, burstBytes, queueMs, rttMs } = this.shape;
    const maxBytes = Math.min(
      maxSegmentBytes,
      Math.max(minSegmentBytes, Math.ceil((bytesPerSecond * segmentMs) / 1_000)),
    );
    // A sender that is added again comes up again, after the others.
    for (const sender of senders) {
      if (this.isWaiting) return;
      if (this.busyUntil - queueMs > clock.now) {
        this.isWaiting = true;
        clock.at(this.busyUntil - queueMs, () => {
          this.isWaiting = false;
          this.fill();
        });
        return;
      }
      senders.delete(sender);
      const segment = sender.nextSegment(maxBytes);
      if (!segment) continue;
      senders.add(sender);
      this.busyUntil = Math.max(this.busyUntil, clock.now - this.msFor(burstBytes)) + this.msFor(segment.bytes);
      clock.at(Math.max(clock.now, this.busyUntil) + rttMs / 2, segment.arrive);
    }
  }
}
