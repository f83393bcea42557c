import type { Socket } from 'node:net';

const bufferBytes = 64 * 1024;
/** A pool of buffers whose writes have completed, shared by all connections. */
const free: Buffer[] = [];
const keptFree = 512;
const none = Buffer.alloc(0);

/** Batches outgoing bytes in one buffer, so that many frames take one system call. */
export class Output {
  /** Empty between writes, so that an idle connection holds no buffer. */
  bytes: Buffer = none;
  /** The write offset. */
  at = 0;
  private planned = false;

  constructor(private readonly socket: Socket) {}

  /** Ensures room for `bytes` more bytes at `at`. */
  reserve(bytes: number): void {
    if (this.at + bytes <= this.bytes.length) return;
    this.flush();
    this.bytes =
      bytes > bufferBytes ? Buffer.allocUnsafeSlow(bytes) : (free.pop() ?? Buffer.allocUnsafeSlow(bufferBytes));
  }

  append(bytes: Uint8Array): void {
    this.reserve(bytes.length);
    this.bytes.set(bytes, this.at);
    this.at += bytes.length;
  }

  /** Flushes in a microtask, after the current callback has added its frames. */
  flushSoon(): void {
    if (this.planned) return;
    this.planned = true;
    queueMicrotask(() => {
      this.planned = false;
      this.flush();
    });
  }

  flush(): void {
    if (this.at === 0) return;
    const taken = this.bytes;
    const chunk = taken.subarray(0, this.at);
    this.bytes = none;
    this.at = 0;
    this.socket.write(chunk, () => {
      if (taken.length === bufferBytes && free.length < keptFree) free.push(taken);
    });
  }
}
