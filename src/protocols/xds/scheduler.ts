/** Coalesces registry changes into rounds, and updates streams in time slices so that Raft keeps running. */

export interface Flushable {
  /** Sends the responses that are due. Must not throw. */
  flush(): void;
}

const sliceMs = 5;
/** The pause between two rounds is `pauseFactor` times the work that the first one caused, within these bounds. */
const minPauseMs = 20;
const maxPauseMs = 1_000;
const pauseFactor = 3;

export class Scheduler {
  private readonly due = new Set<Flushable>();
  private readonly dueAfterRound = new Set<Flushable>();
  private immediate: NodeJS.Immediate | undefined;
  private timer: NodeJS.Timeout | undefined;
  private roundAtMs = Number.NEGATIVE_INFINITY;
  private busyMs = 0;
  /** When the last slice ended, if it left work behind. The time until the next one goes into socket writes and ACKs. */
  private yieldedAtMs: number | undefined;
  private stopped = false;

  /** @param publish starts a round. It must not throw. */
  constructor(private readonly publish: () => void) {}

  wake(stream: Flushable): void {
    this.due.add(stream);
    if (!this.stopped) this.immediate ??= setImmediate(() => this.flushSome());
  }

  wakeAfterRound(stream: Flushable): void {
    this.dueAfterRound.add(stream);
    this.requestRound();
  }

  requestRound(): void {
    if (!this.stopped) this.timer ??= setTimeout(() => this.startRound(), Math.max(0, this.pauseLeftMs));
  }

  stop(): void {
    this.stopped = true;
    clearImmediate(this.immediate);
    clearTimeout(this.timer);
  }

  private get pauseLeftMs(): number {
    return this.roundAtMs + Math.min(maxPauseMs, Math.max(minPauseMs, pauseFactor * this.busyMs)) - performance.now();
  }

  private startRound(): void {
    this.timer = undefined;
    // The previous round may have caused more work since the timer was set.
    if (this.pauseLeftMs > 1) {
      this.requestRound();
      return;
    }
    this.roundAtMs = performance.now();
    this.busyMs = 0;
    this.publish();
    for (const stream of this.dueAfterRound) this.wake(stream);
    this.dueAfterRound.clear();
    this.busyMs = performance.now() - this.roundAtMs;
  }

  private flushSome(): void {
    this.immediate = undefined;
    const startMs = performance.now();
    for (const stream of this.due) {
      if (performance.now() - startMs >= sliceMs) {
        this.wake(stream);
        break;
      }
      this.due.delete(stream);
      stream.flush();
    }
    const endMs = performance.now();
    this.busyMs += endMs - (this.yieldedAtMs ?? startMs);
    this.yieldedAtMs = this.due.size > 0 ? endMs : undefined;
  }
}
