/**
 * Reads protobuf messages in place, field by field, without allocating. Instances are reused, one per nesting depth.
 */
export class Fields {
  private bytes: Buffer = Buffer.alloc(0);
  private at = 0;
  private limit = 0;
  private wire = 0;
  /** The bounds of the current field's bytes, set by enter(). */
  start = 0;
  end = 0;

  /** Starts reading the message in the given byte range. */
  of(bytes: Buffer, start: number, end: number): this {
    this.bytes = bytes;
    this.at = start;
    this.limit = end;
    return this;
  }

  /**
   * Returns the next field number, or 0 at the end. Consume the field with number(), enter() or skip().
   * @throws Error if the message is malformed
   */
  next(): number {
    if (this.at >= this.limit) {
      if (this.at > this.limit) throw new Error('a field extends beyond the end of its message');
      return 0;
    }
    const tag = this.number();
    this.wire = tag & 7;
    return tag >>> 3;
  }

  /** Reads a varint. 64-bit IDs lose precision, but are never used. */
  number(): number {
    let byte = this.bytes[this.at++] ?? 0;
    if (byte < 0x80) return byte;
    let value = byte & 0x7f;
    let scale = 0x80;
    do {
      byte = this.bytes[this.at++] ?? 0;
      value += (byte & 0x7f) * scale;
      scale *= 0x80;
    } while (byte >= 0x80);
    return value;
  }

  /** Reads a length-delimited field and sets `start` and `end`. */
  enter(): void {
    if (this.wire !== 2) throw new Error('a field has an unexpected wire type');
    const length = this.number();
    this.start = this.at;
    this.end = this.at + length;
    this.at = this.end;
  }

  skip(): void {
    if (this.wire === 0) this.number();
    else if (this.wire === 2) this.enter();
    else if (this.wire === 1) this.at += 8;
    else if (this.wire === 5) this.at += 4;
    else throw new Error('the response is not a valid protobuf message');
  }
}
