import { connect, isIP, type Socket } from 'node:net';
import type { Address } from '../../base/address.js';

/** Somebody listens: the connection. refused: the machine says that nobody does. failed: anything else, such as no answer in time. */
export type Dialled = Socket | 'refused' | 'failed';

/** Opens a connection, without a word on it yet. Calls `done` once, later, unless the returned function was called before. */
export function dial(address: Address, timeoutMs: number, done: (result: Dialled) => void): () => void {
  const socket = connect({ host: address.host, port: address.port, noDelay: true });
  let settled = false;
  let timer: NodeJS.Timeout | undefined;
  const settle = (result: Dialled | undefined) => {
    if (settled) return;
    settled = true;
    clearTimeout(timer);
    if (result !== socket) socket.destroy();
    if (result) done(result);
  };
  const beginWait = () => {
    if (!settled) timer = setTimeout(() => settle('failed'), timeoutMs);
  };
  // The resolver has its own limit. With a dead first name server every answer takes longer than ours, and a lookup cannot be taken back.
  if (isIP(address.host) === 0) socket.once('lookup', beginWait);
  else beginWait();
  socket.once('connect', () => settle(socket));
  socket.on('error', (error: NodeJS.ErrnoException) => settle(error.code === 'ECONNREFUSED' ? 'refused' : 'failed'));
  return () => settle(undefined);
}
