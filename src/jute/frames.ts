import { JuteError, JuteReader } from './reader.js';

const noMemory = Buffer.alloc(0);

/** Cuts what a socket brings into messages. Memory is taken for bytes that have come, never for a length that is announced, and is never written over. */
export class Frames {
  private memory: Buffer = noMemory;
  private start = 0;
  private end = 0;

  get heldBytes(): number {
    return this.end - this.start;
  }

  add(chunk: Buffer): void {
    const { heldBytes } = this;
    if (heldBytes === 0) {
      this.hold(chunk, chunk.length);
      return;
    }
    if (this.end + chunk.length > this.memory.length) {
      const larger = Buffer.allocUnsafe(2 * heldBytes + chunk.length);
      this.hold(larger, this.memory.copy(larger, 0, this.start, this.end));
    }
    this.end += chunk.copy(this.memory, this.end);
  }

  /** Undefined: none is whole. @throws JuteError as soon as a wrong length is known */
  next(mostBytes: number): JuteReader | undefined {
    if (this.heldBytes < 4) return undefined;
    const length = this.memory.readInt32BE(this.start);
    if (length < 0 || length > mostBytes)
      throw new JuteError(`a message of ${length} bytes, where the limit is ${mostBytes}`);
    if (this.heldBytes < 4 + length) return undefined;
    this.start += 4 + length;
    const message = new JuteReader(this.memory, this.start - length, this.start);
    if (this.heldBytes === 0) this.hold(noMemory, 0);
    return message;
  }

  private hold(memory: Buffer, bytes: number): void {
    this.memory = memory;
    this.start = 0;
    this.end = bytes;
  }
}
