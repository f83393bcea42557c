/** Decides which stream sends next on a connection. */

export interface Sender {
  /** Sends one frame of queued data. */
  takeTurn(): void;
}

/** Round-robin scheduler for streams that are blocked only by the connection window or a full socket. */
export class SendScheduler {
  private readonly line = new Set<Sender>();
  private running = false;

  add(sender: Sender): void {
    this.line.add(sender);
  }

  delete(sender: Sender): void {
    this.line.delete(sender);
  }

  /** Runs while `canSend` is true. A sender with more data adds itself again, possibly during this loop. */
  run(hasRoom: () => boolean): void {
    if (this.running) return;
    this.running = true;
    for (const sender of this.line) {
      if (!hasRoom()) break;
      this.line.delete(sender);
      sender.takeTurn();
    }
    this.running = false;
  }
}
