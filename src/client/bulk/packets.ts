/** The queue of a bulk writer's unacknowledged and unsent packets. */
import { BulkFields } from '../../wire/proto/bulk-fields.js';

/**
 * Consecutive operations in one message. A retry must use the same boundaries, because members deduplicate by packet.
 */
export interface Packet {
  /** The sequence number of the first operation. */
  readonly first: number;
  readonly count: number;
  /** The encoded operations. */
  readonly operations: Buffer;
  /** How many times the packet has been sent. */
  sends: number;
}

export class Packets {
  /** Unacknowledged packets, oldest first. The first `sent` of them are in flight. */
  private readonly unacknowledged: Packet[] = [];
  private sent = 0;
  /** The number of packets that were in flight when the last stream broke. */
  private lost = 0;

  get inFlight(): number {
    return this.sent;
  }

  get isEmpty(): boolean {
    return this.unacknowledged.length === 0;
  }

  get hasUnsent(): boolean {
    return this.sent < this.unacknowledged.length;
  }

  get all(): readonly Packet[] {
    return this.unacknowledged;
  }

  add(packet: Packet): void {
    this.unacknowledged.push(packet);
  }

  /** Returns the next packet to send and marks it as in flight. */
  next(): Packet | undefined {
    const packet = this.unacknowledged[this.sent];
    if (packet === undefined) return undefined;
    this.sent++;
    packet.sends++;
    return packet;
  }

  /** Marks all packets as unsent after the stream broke. */
  sendAgain(): void {
    this.lost = this.sent;
    this.sent = 0;
  }

  /** Takes back the sends on the last stream, which has never connected. */
  unsend(): void {
    for (const packet of this.unacknowledged.slice(0, this.lost)) packet.sends--;
  }

  /** Removes the packets that are acknowledged up to this sequence number. */
  settle(upTo: number): void {
    let settled = 0;
    for (const { first, count } of this.unacknowledged) {
      if (first + count - 1 > upTo) break;
      settled++;
    }
    this.unacknowledged.splice(0, settled);
    this.sent = Math.max(0, this.sent - settled);
  }

  clear(): void {
    this.unacknowledged.length = 0;
    this.sent = 0;
  }

  /** Decodes the queued operation with this sequence number. */
  find(number: number): BulkFields | undefined {
    const packet = this.unacknowledged.find(({ first, count }) => number >= first && number < first + count);
    if (packet === undefined) return undefined;
    const fields = new BulkFields(packet.operations);
    for (let at = packet.first; at <= number; at++) {
      fields.reader.uint32();
      fields.next();
    }
    return fields;
  }
}
