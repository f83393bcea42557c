import type { ActiveConnection, Slot } from './connections.js';

/** Tracks the activity of a connection whose protocol handles requests sequentially. */
export class SerialConnection implements ActiveConnection {
  private asked = false;
  private underWay = 0;
  private restedAt = 0;

  constructor(
    readonly slot: Slot,
    readonly leave: () => void,
  ) {}

  restingSince(): number | undefined {
    return this.underWay > 0 ? undefined : this.restedAt;
  }

  /** Call when a request arrives. @returns false if the request must be rejected and the connection closed */
  begin(): boolean {
    this.underWay++;
    this.asked ||= this.slot.ask(this);
    return this.asked;
  }

  /** Call when the request has been answered or rejected. */
  end(): void {
    this.underWay--;
    this.restedAt = performance.now();
  }
}
