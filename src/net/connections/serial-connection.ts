import type { ActiveConnection, Slot } from './connections.js';

/** Tracks the activity of a connection whose protocol handles requests sequentially. */
export class SerialConnection implements ActiveConnection {
  private isActive = false;
  private inFlight = 0;
  private idleAt = 0;

  constructor(
    readonly slot: Slot,
    readonly evict: () => void,
  ) {}

  idleSince(): number | undefined {
    return this.inFlight > 0 ? undefined : this.idleAt;
  }

  /** Call when a request arrives. @returns false if the request must be rejected and the connection closed */
  begin(): boolean {
    this.inFlight++;
    this.isActive ||= this.slot.activate(this);
    return this.isActive;
  }

  /** Call when the request has been answered or rejected. */
  end(): void {
    this.inFlight--;
    this.idleAt = performance.now();
  }
}
