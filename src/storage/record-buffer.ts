/** A reusable buffer that encodes one record at a time as a contiguous key, value and checksum. */
import { crc32 } from 'node:zlib';
import { WireWriter } from '../wire/proto/wire-writer.js';

/** A buffer that has grown beyond this size for one large record is released afterward. */
const KEEP_BYTES = 2 * 1024 * 1024;
const FIRST_BYTES = 64 * 1024;

const VIEWS = 1_024;

/**
 * Caches subarray views by end offset. Records have few distinct lengths, and creating three views costs as much as
 * encoding a record.
 */
class Views {
  private memory: Buffer | undefined;
  private readonly kept: (Buffer | undefined)[] = new Array(VIEWS);

  of(memory: Buffer, start: number, end: number): Buffer {
    if (memory !== this.memory) this.kept.fill(undefined);
    this.memory = memory;
    if (end >= VIEWS) return memory.subarray(start, end);
    const known = this.kept[end];
    if (known?.length === end - start) return known;
    const view = memory.subarray(start, end);
    this.kept[end] = view;
    return view;
  }
}

/**
 * Writes big-endian numbers, bytes and protobuf fields. The database copies its input, so one buffer serves all
 * records. `key` and `value` are views that stay valid until the next start().
 */
export class RecordBuffer extends WireWriter {
  private valueStart = 0;
  private covered = 0;
  private readonly keys = new Views();
  private readonly values = new Views();
  private readonly checked = new Views();

  constructor() {
    super(FIRST_BYTES);
  }

  /** Starts a record. The checksum covers the key from byte `covered` on, and the value. */
  start(covered: number): void {
    if (this.capacity > KEEP_BYTES) this.renew(FIRST_BYTES);
    this.length = 0;
    this.valueStart = 0;
    this.covered = covered;
  }

  /** Ends the key and starts the value. */
  startValue(): void {
    this.valueStart = this.length;
  }

  /** Appends the record's checksum and returns it. */
  finish(): number {
    const checksum = crc32(this.checked.of(this.memory, this.covered, this.length));
    this.uint32(checksum);
    return checksum;
  }

  /** Ends a deletion, which has only a key. Returns the key's checksum without storing it. */
  finishKey(): number {
    this.startValue();
    return crc32(this.checked.of(this.memory, this.covered, this.length));
  }

  get key(): Buffer {
    return this.keys.of(this.memory, 0, this.valueStart);
  }
  get value(): Buffer {
    return this.values.of(this.memory, this.valueStart, this.length);
  }

  uint32(value: number): void {
    this.reserve(4);
    const { memory, length } = this;
    memory[length] = value >>> 24;
    memory[length + 1] = value >>> 16;
    memory[length + 2] = value >>> 8;
    memory[length + 3] = value;
    this.length = length + 4;
  }

  /** Writes a safe integer as eight big-endian bytes, so that byte order matches numeric order. */
  uint64(value: number): void {
    this.uint32(Math.floor(value / 4_294_967_296));
    this.uint32(value >>> 0);
  }
}
