import { connect, isIP, type Socket } from 'node:net';
import type { Address } from '../../base/settings/address.js';

/**
 * The connected socket, `unresolved` if the DNS lookup fails, `refused` if nothing listens on the port, or `failed` for
 * any other error, such as a timeout.
 */
export type DialResult = Socket | 'unresolved' | 'refused' | 'failed';

/** Opens a TCP connection. Calls `done` once, asynchronously, unless the returned cancel function is called first. */
export function dial(address: Address, timeoutMs: number, done: (result: DialResult) => void): () => void {
  const socket = connect({ host: address.host, port: address.port, noDelay: true });
  let settled = false;
  let timer: NodeJS.Timeout | undefined;
  const settle = (result: DialResult | undefined) => {
    if (settled) return;
    settled = true;
    clearTimeout(timer);
    if (result !== socket) socket.destroy();
    if (result) done(result);
  };
  const startTimeout = () => {
    if (!settled) timer = setTimeout(() => settle('failed'), timeoutMs);
  };
  // Start the timeout after the DNS lookup, which has its own limit and cannot be canceled. With a dead first name
  // server, every lookup would exceed our timeout.
  if (isIP(address.host) === 0) socket.once('lookup', (error) => (error ? settle('unresolved') : startTimeout()));
  else startTimeout();
  socket.once('connect', () => settle(socket));
  socket.on('error', (error: NodeJS.ErrnoException) => settle(error.code === 'ECONNREFUSED' ? 'refused' : 'failed'));
  return () => settle(undefined);
}
