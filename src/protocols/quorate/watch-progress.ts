import { limits } from '../../base/limits.js';

/** A stream that is notified when it has sent nothing for a while. */
export interface IdleListener {
  onIdle(): void;
}

const sweepsPerPeriod = 8;
/** Maximum time that one sweep may block the event loop. */
const maxSweepMs = 5;

/**
 * Finds streams that have been idle for limits.watchProgressMs. All streams share one timer, which runs only while
 * there are streams.
 */
export class ProgressClock {
  /** The time of each stream's last message, oldest first. */
  private readonly idleSince = new Map<IdleListener, number>();
  private timer: NodeJS.Timeout | undefined;

  /** Call when a stream starts or sends a message. */
  touch(stream: IdleListener): void {
    this.idleSince.delete(stream);
    this.idleSince.set(stream, performance.now());
    this.timer ??= setInterval(() => this.sweep(), limits.watchProgressMs / sweepsPerPeriod).unref();
  }

  remove(stream: IdleListener): void {
    this.idleSince.delete(stream);
    if (this.idleSince.size > 0) return;
    clearInterval(this.timer);
    this.timer = undefined;
  }

  private sweep(): void {
    const now = performance.now();
    for (const [stream, since] of this.idleSince) {
      if (now - since < limits.watchProgressMs) return;
      this.touch(stream);
      stream.onIdle();
      if (performance.now() - now > maxSweepMs) {
        setImmediate(() => this.sweep());
        return;
      }
    }
  }
}

/** Shared by all watch streams in the process. */
export const progressClock = new ProgressClock();
