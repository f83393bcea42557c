/** Who sends next on a connection. */

export interface Sender {
  /** Sends one frame of what waits. */
  takeTurn(): void;
}

/** Those who could send, were it not for the window of the connection or a full socket. Each sends one frame, and goes to the end of the line. */
export class SendScheduler {
  private readonly line = new Set<Sender>();
  private running = false;

  add(sender: Sender): void {
    this.line.add(sender);
  }

  delete(sender: Sender): void {
    this.line.delete(sender);
  }

  /** Goes on while there is room. Who has use for another turn adds itself again, which may also happen in the middle of this. */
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
