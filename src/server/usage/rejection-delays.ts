/**
 * Backpressure for a user who keeps exceeding a quota. A client that retries at once turns prompt rejections into a busy
 * loop that takes the member's CPU from everyone else, so its rejections are delayed.
 */
import { limits } from '../../base/limits.js';
import { processMemory } from '../../base/memory/process-memory.js';
import type { ConnectionUse } from './connection-use.js';

/** Rejections are sent in batches this far apart. */
const slotMs = 10;
/** A large request counts as one more rejection for each of these, because receiving it costs more. */
const bytesPerRejection = 16 * 1024;
/** Estimated heap usage of a request, without its body. */
const overheadBytes = 2_048;

interface Delayed {
  readonly use: ConnectionUse;
  readonly bytes: number;
  readonly send: () => void;
}

export class RejectionDelays {
  private readonly slots = new Map<number, Delayed[]>();
  private bytes = 0;
  private timer: NodeJS.Timeout | undefined;
  private isStopped = false;

  /**
   * Counts a rejection, and calls `send` later if the user has had too many.
   * @param requestBytes the memory that the request holds until it has a response
   * @param deadlineMs when the client stops waiting, as a performance.now() time
   * @param send must not throw
   * @returns false if the rejection is not delayed, and `send` will not be called
   */
  add(use: ConnectionUse, requestBytes: number, deadlineMs: number, send: () => void): boolean {
    const { meter } = use;
    const nowMs = performance.now();
    const costMs = ((1 + Math.floor(requestBytes / bytesPerRejection)) * 1_000) / limits.promptRejectionsPerSecond;
    const turnMs = Math.max(meter.nextRejectionAtMs, nowMs - 1_000);
    meter.nextRejectionAtMs = Math.min(turnMs + costMs, nowMs + limits.rejectionDelayMs);
    meter.rejectedAtMs = nowMs;
    // Without jitter, callers that were rejected together would keep coming back together.
    const maxDelayMs = Math.min(limits.rejectionDelayMs, (deadlineMs - nowMs) / 2) * (1 - Math.random() / 2);
    const delayMs = Math.min(turnMs - nowMs, maxDelayMs);
    const bytes = overheadBytes + requestBytes;
    const fits =
      meter.delayedBytes + bytes <=
        Math.min(limits.delayedRejectionBytesPerUser, processMemory.budget('delayedRejectionBytes') / 2) &&
      this.bytes + bytes <= processMemory.budget('delayedRejectionBytes');
    if (delayMs <= 0 || !fits || this.isStopped) return false;
    const slot = Math.ceil((nowMs + delayMs) / slotMs);
    const batch = this.slots.get(slot) ?? [];
    this.slots.set(slot, batch);
    batch.push({ use, bytes, send });
    this.charge(use, bytes);
    this.timer ??= setInterval(() => this.sendDue(performance.now()), slotMs).unref();
    return true;
  }

  /** Sends all delayed rejections, and delays no more. */
  stop(): void {
    this.isStopped = true;
    this.sendDue(Number.POSITIVE_INFINITY);
  }

  private sendDue(nowMs: number): void {
    for (const [slot, batch] of this.slots) {
      if (slot * slotMs > nowMs) continue;
      this.slots.delete(slot);
      for (const { use, bytes, send } of batch) {
        this.charge(use, -bytes);
        send();
      }
    }
    if (this.slots.size > 0) return;
    clearInterval(this.timer);
    this.timer = undefined;
  }

  private charge(use: ConnectionUse, bytes: number): void {
    this.bytes += bytes;
    use.meter.delayedBytes += bytes;
    use.delayedRejections += Math.sign(bytes);
  }
}
