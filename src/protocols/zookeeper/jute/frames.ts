import { ByteQueue } from '../../../base/byte-queue.js';
import { JuteError, JuteReader } from './reader.js';

/**
 * Splits a socket's bytes into length-prefixed messages. Memory is allocated only for bytes received, never for an
 * announced length, and is never overwritten.
 */
export class Frames {
  private readonly queue = new ByteQueue();

  get heldBytes(): number {
    return this.queue.length;
  }

  add(chunk: Buffer): void {
    this.queue.push(chunk);
  }

  /**
   * Returns the next message, or undefined if it is incomplete.
   * @throws JuteError as soon as an invalid length is read
   */
  next(mostBytes: number): JuteReader | undefined {
    if (this.heldBytes < 4) return undefined;
    const { memory, start } = this.queue;
    const length = memory.readInt32BE(start);
    if (length < 0 || length > mostBytes)
      throw new JuteError(`invalid message length ${length}: the limit is ${mostBytes} bytes`);
    if (this.heldBytes < 4 + length) return undefined;
    this.queue.skip(4 + length);
    return new JuteReader(memory, start + 4, start + 4 + length);
  }
}
