import { ByteQueue } from '../../../base/byte-queue.js';
import { JuteError, JuteReader } from './reader.js';

/** Cuts what a socket brings into messages. Memory is taken for bytes that have come, never for a length that is announced, and is never written over. */
export class Frames {
  private readonly queue = new ByteQueue();

  get heldBytes(): number {
    return this.queue.length;
  }

  add(chunk: Buffer): void {
    this.queue.push(chunk);
  }

  /** Undefined: none is whole. @throws JuteError as soon as a wrong length is known */
  next(mostBytes: number): JuteReader | undefined {
    if (this.heldBytes < 4) return undefined;
    const { memory, start } = this.queue;
    const length = memory.readInt32BE(start);
    if (length < 0 || length > mostBytes)
      throw new JuteError(`a message of ${length} bytes, where the limit is ${mostBytes}`);
    if (this.heldBytes < 4 + length) return undefined;
    this.queue.skip(4 + length);
    return new JuteReader(memory, start + 4, start + 4 + length);
  }
}
