/**
 * Notices that a large response is still arriving. The member is then alive, and other responses may be queued behind that
 * one. A transport sees only whole messages, so this compares them with the bytes that its sockets have read.
 */
import type { Socket } from 'node:net';

/** A message of up to one HTTP/2 frame is no sign of a slow download. */
const smallBytes = 16 * 1024;
/** More than the frames, headers and trailers around a message, or around an error. */
const messageOverheadBytes = 256;
const errorBytes = 2 * 1024;
/** Progress is counted in steps of this size, so a trickle makes none. */
const stepBytes = 4 * 1024;
/** After this long without a step, incomplete messages are taken for canceled. */
const forgetAfterMs = 3_000;

export class DownloadMeter {
  private readonly sockets = new Map<Socket, number>();
  /** The bytes read since the last step, less those of small messages. */
  private freshBytes = 0;
  /** The size of the large messages that were completed since the last step. */
  private completedBytes = 0;
  /** The received part of the incomplete messages, at the last step. */
  private partialBytes = 0;
  private steppedAt = 0;
  private sampledAt = 0;
  private lastProgressAt = 0;

  /** @param socket must count the bytes after decryption, so that a TLS handshake is not a response */
  add(socket: Socket): void {
    this.sockets.set(socket, 0);
    socket.once('close', () => {
      this.readSockets();
      this.sockets.delete(socket);
    });
  }

  /** Returns a decoder that also counts the message. */
  counting<Message>(decode: (bytes: Uint8Array) => Message): (bytes: Uint8Array) => Message {
    return (bytes) => {
      this.onMessage(bytes.length);
      return decode(bytes);
    };
  }

  onMessage(bytes: number): void {
    if (bytes <= smallBytes) this.freshBytes -= bytes + messageOverheadBytes;
    else this.completedBytes += bytes;
  }

  onError(): void {
    this.freshBytes -= errorBytes;
  }

  /** See `Transport.receivingAt`. */
  get progressAt(): number {
    this.sample();
    return this.lastProgressAt;
  }

  /** Progress is dated to the previous sample, which is never too late, so a member that has frozen gains no time. */
  sample(): void {
    const now = performance.now();
    this.readSockets();
    this.freshBytes = Math.max(0, this.freshBytes);
    if (this.freshBytes >= stepBytes) this.step(now);
    this.sampledAt = now;
  }

  private step(now: number): void {
    const before = now - this.steppedAt > forgetAfterMs ? 0 : this.partialBytes;
    this.partialBytes = Math.max(0, before + this.freshBytes - this.completedBytes);
    if (this.partialBytes >= stepBytes) this.lastProgressAt = this.sampledAt;
    this.freshBytes = 0;
    this.completedBytes = 0;
    this.steppedAt = now;
  }

  private readSockets(): void {
    for (const [socket, counted] of this.sockets) {
      this.freshBytes += socket.bytesRead - counted;
      this.sockets.set(socket, socket.bytesRead);
    }
  }
}
