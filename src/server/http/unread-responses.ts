/**
 * Charges HTTP/1.1 responses to a memory budget until clients have read them. Evicting a response closes its
 * connection.
 */
import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import {
  type BufferBudget,
  type Reservation,
  type SharedBuffer,
  smallBufferBytes,
} from '../../base/collections/buffer-budget.js';
import { onResponseEvicted } from '../../base/quotas/limit-errors.js';

/** The size of each body that responses may share. A body can consist of several buffers. */
const sharedBodies = new WeakMap<object, SharedBuffer>();

/** Whether another response is sending this body, so that sending it again takes no more memory. */
export function isCharged(budget: BufferBudget, body: object): boolean {
  const buffer = sharedBodies.get(body);
  return buffer !== undefined && budget.isRetained(buffer);
}

/**
 * Charges a response to the memory budget until the client has read it.
 * @param shared the body, if other responses may share it. It counts once, until the last of them has ended.
 */
export function chargeResponse(
  budget: BufferBudget,
  response: ServerResponse,
  bytes: number,
  shared?: object,
): Reservation | undefined {
  if (bytes <= smallBufferBytes || response.destroyed) return undefined;
  let buffer = shared && (sharedBodies.get(shared) ?? { length: bytes });
  if (shared && buffer) sharedBodies.set(shared, buffer);
  const release = (): void => {
    reservation.release();
    if (buffer) reservation.drop(buffer);
    buffer = undefined;
  };
  // Release it at once, or the budget would evict other responses while this one is closing.
  const reservation = budget.reserve(() => {
    release();
    onResponseEvicted();
    response.destroy();
  });
  response.once('close', release);
  // A reservation must hold at least one byte of its own, or it could not be evicted.
  reservation.resize(buffer ? 1 : bytes);
  if (buffer) reservation.retain(buffer);
  return reservation;
}

const writeAheadBytes = 1024 * 1024;

/** Writes a body as fast as the client reads it, because TLS copies everything that is written at once. */
export function writeParts(response: ServerResponse, parts: readonly Uint8Array[], charge?: Reservation): void {
  let next = 0;
  const write = (): void => {
    charge?.noteProgress();
    for (let part = parts[next]; part; part = parts[next]) {
      next++;
      if (response.write(part) || response.writableLength < writeAheadBytes) continue;
      response.once('drain', write);
      return;
    }
    response.end();
  };
  write();
}

/** Node's heap overhead per pending write, which exceeds the size of a small message. */
const writeBytes = 1_024;

/**
 * Charges a streaming response's unsent data.
 * @returns a function to call after each write
 */
export function chargeStream(budget: BufferBudget, socket: Socket): () => void {
  const reservation = budget.reserve(() => {
    onResponseEvicted();
    socket.destroy();
  });
  let writes = 0;
  const release = () => {
    writes = 0;
    reservation.release();
    socket.off('drain', release).off('close', release);
  };
  return () => {
    // Charge the socket's buffer only under backpressure. Without backpressure little is buffered, and no 'drain' event
    // would come to release the charge.
    if (!socket.writableNeedDrain) return;
    // Prepend the listener, because other 'drain' listeners write again.
    if (reservation.bytes === 0) socket.prependListener('drain', release).on('close', release);
    reservation.resize(socket.writableLength + ++writes * writeBytes);
  };
}
