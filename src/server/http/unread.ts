/** Charges HTTP/1.1 responses to a budget until their callers have read them. An evicted response loses its connection. */
import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { type BufferBudget, smallBufferBytes } from '../../base/buffer-budget.js';

/** Bodies that are being sent. Many callers may get the same one, which takes its memory once. */
const charged = new WeakSet<object>();

export function isCharged(body: object): boolean {
  return charged.has(body);
}

/** @param shared the body, if other responses may have the same one */
export function chargeResponse(budget: BufferBudget, response: ServerResponse, bytes: number, shared?: object): void {
  if (bytes <= smallBufferBytes || response.destroyed || (shared && charged.has(shared))) return;
  const reservation = budget.reserve(() => response.destroy());
  if (shared) charged.add(shared);
  response.once('close', () => {
    reservation.release();
    if (shared) charged.delete(shared);
  });
  reservation.resize(bytes);
}

/** The heap that Node takes for a write that waits, which is more than a small message itself. */
const writeBytes = 1_024;

/** For a streaming response. @returns what to call after each write */
export function chargeStream(budget: BufferBudget, socket: Socket): () => void {
  const reservation = budget.reserve(() => socket.destroy());
  let writes = 0;
  const release = () => {
    writes = 0;
    reservation.release();
    socket.off('drain', release).off('close', release);
  };
  return () => {
    // Without backpressure there would be no 'drain', and little is waiting.
    if (!socket.writableNeedDrain) return;
    // Before other listeners, which write again.
    if (reservation.bytes === 0) socket.prependListener('drain', release).on('close', release);
    reservation.resize(socket.writableLength + ++writes * writeBytes);
  };
}
