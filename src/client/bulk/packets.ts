/** What a bulk writer has sent and not heard of, and what waits to be sent. */
import { BulkFields } from '../../wire/proto/bulk-fields.js';

/** Consecutive operations that travel in one message, always in the same one: by that members know it again. */
export interface Packet {
  /** Number of the first one. */
  readonly first: number;
  readonly count: number;
  /** The operations, encoded. */
  readonly operations: Buffer;
  /** Calls that it was sent in. */
  sends: number;
}

export class Packets {
  /** Oldest first. The first `sent` of them are on their way. */
  private readonly unheard: Packet[] = [];
  private sent = 0;

  /** On their way. */
  get inFlight(): number {
    return this.sent;
  }

  get isEmpty(): boolean {
    return this.unheard.length === 0;
  }

  get hasUnsent(): boolean {
    return this.sent < this.unheard.length;
  }

  get all(): readonly Packet[] {
    return this.unheard;
  }

  add(packet: Packet): void {
    this.unheard.push(packet);
  }

  /** The next one to be sent. */
  next(): Packet | undefined {
    const packet = this.unheard[this.sent];
    if (packet === undefined) return undefined;
    this.sent++;
    packet.sends++;
    return packet;
  }

  /** The call broke: all is to be sent again. */
  sendAgain(): void {
    this.sent = 0;
  }

  /** Everything up to this number was heard of. */
  settle(upTo: number): void {
    let settled = 0;
    for (const { first, count } of this.unheard) {
      if (first + count - 1 > upTo) break;
      settled++;
    }
    this.unheard.splice(0, settled);
    this.sent = Math.max(0, this.sent - settled);
  }

  clear(): void {
    this.unheard.length = 0;
    this.sent = 0;
  }

  /** The fields of an operation, and the bytes that they are in. */
  find(number: number): BulkFields | undefined {
    const packet = this.unheard.find(({ first, count }) => number >= first && number < first + count);
    if (packet === undefined) return undefined;
    const fields = new BulkFields(packet.operations);
    for (let at = packet.first; at <= number; at++) {
      fields.reader.uint32();
      fields.next();
    }
    return fields;
  }
}
