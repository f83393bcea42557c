import { limits } from '../../base/limits.js';

/** A stream that is notified when it has sent nothing for a while. */
export interface Quiet {
  onQuiet(): void;
}

const looksPerPeriod = 8;
/** Maximum time that one sweep may block the event loop. */
const lookMs = 5;

/**
 * Finds streams that have been idle for limits.watchProgressMs. All streams share one timer, which runs only while
 * there are streams.
 */
export class ProgressClock {
  /** The time of each stream's last message, oldest first. */
  private readonly silentSince = new Map<Quiet, number>();
  private timer: NodeJS.Timeout | undefined;

  /** Call when a stream starts or sends a message. */
  heard(stream: Quiet): void {
    this.silentSince.delete(stream);
    this.silentSince.set(stream, performance.now());
    this.timer ??= setInterval(() => this.look(), limits.watchProgressMs / looksPerPeriod).unref();
  }

  remove(stream: Quiet): void {
    this.silentSince.delete(stream);
    if (this.silentSince.size > 0) return;
    clearInterval(this.timer);
    this.timer = undefined;
  }

  private look(): void {
    const now = performance.now();
    for (const [stream, since] of this.silentSince) {
      if (now - since < limits.watchProgressMs) return;
      this.heard(stream);
      stream.onQuiet();
      if (performance.now() - now > lookMs) {
        setImmediate(() => this.look());
        return;
      }
    }
  }
}

/** Shared by all watch streams in the process. */
export const progressClock = new ProgressClock();
