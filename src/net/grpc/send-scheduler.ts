/** Decides which stream sends next on a connection. */

export interface Sender {
  /** Sends one frame of queued data. */
  takeTurn(): void;
}

/** Round-robin scheduler for streams that are blocked only by the connection window or a full socket. */
export class SendScheduler {
  private readonly queue = new Set<Sender>();
  private running = false;

  add(sender: Sender): void {
    this.queue.add(sender);
  }

  delete(sender: Sender): void {
    this.queue.delete(sender);
  }

  /**
   * Lets the queued streams send one frame each in turn, while `canSend` is true. A stream with more data queues itself
   * again, possibly during this loop.
   */
  run(canSend: () => boolean): void {
    if (this.running) return;
    this.running = true;
    for (const sender of this.queue) {
      if (!canSend()) break;
      this.queue.delete(sender);
      sender.takeTurn();
    }
    this.running = false;
  }
}
