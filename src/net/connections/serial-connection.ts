import type { ActiveConnection, Slot } from './connections.js';

/** A connection of a protocol that has one request after the other. */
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

  /** A request has come. @returns false: refuse it, and close the connection */
  begin(): boolean {
    this.underWay++;
    this.asked ||= this.slot.ask(this);
    return this.asked;
  }

  /** It is answered, or was refused. */
  end(): void {
    this.underWay--;
    this.restedAt = performance.now();
  }
}
