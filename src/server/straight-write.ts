/**
 * Writes past node's streams, whose work for one write takes as long as the system's, and twice as long before it is compiled. In two steps, so that for many
 * sockets all first ones can come before any second one.
 */
import { writeSync } from 'node:fs';
import type { Socket } from 'node:net';

interface WithHandle extends Socket {
  readonly encrypted?: boolean;
  /** Not documented: without it everything goes the usual way. */
  readonly _handle?: { readonly fd?: number } | null;
}

/** What node's own count lacks. */
const uncounted = new WeakMap<Socket, number>();

/** Gives the system what it takes at once. @returns how many bytes; unless none, endWrite must follow before anything else is written */
export function beginWrite(socket: WithHandle, bytes: Uint8Array): number {
  // The file of a TLS socket is that below the encryption.
  if (socket.encrypted || !socket.writable || socket.writableLength > 0) return 0;
  // Never kept: the number of a closed socket is soon that of another.
  const fd = socket._handle?.fd ?? -1;
  if (fd < 0) return 0;
  try {
    return writeSync(fd, bytes);
  } catch {
    // Full or broken: the stream finds out which, and knows what to do.
    return 0;
  }
}

/** @param done is called in a later tick, as by Socket.write */
export function endWrite(socket: Socket, bytes: Uint8Array, taken: number, done: (error?: Error | null) => void): void {
  if (taken > 0) uncounted.set(socket, (uncounted.get(socket) ?? 0) + taken);
  if (taken === bytes.length) process.nextTick(done);
  else socket.write(taken === 0 ? bytes : bytes.subarray(taken), done);
}

/** Socket.bytesWritten, with what went past it. */
export function bytesWrittenTo(socket: Socket): number {
  return socket.bytesWritten + (uncounted.get(socket) ?? 0);
}
