/** Detects the protocol of a connection from its first bytes. */
import type { Socket } from 'node:net';
import { limits } from '../../base/limits.js';

export type Protocol = 'tls' | 'http2' | 'http1' | 'zookeeper';

/** The start of the HTTP/2 connection preface (RFC 9113 §3.4), long enough to rule out HTTP/1.1. */
const preface = Buffer.from('PRI * HTTP/2.0\r\n');
/** The content type of a TLS handshake record (RFC 8446 §5.1). No HTTP request starts with this byte. */
const tlsHandshake = 0x16;

/**
 * Reads enough bytes to detect the protocol, unshifts them and calls `onDetected` synchronously, so the next reader
 * sees the stream from its first byte. The connection is destroyed if it ends first or `waitMs` passes.
 */
export function detectProtocol(
  socket: Socket,
  onDetected: (protocol: Protocol) => void,
  waitMs: number = limits.firstBytesMs,
): void {
  let seen: Buffer = Buffer.alloc(0);

  const onReadable = (): void => {
    const bytes = socket.read() as Buffer | null;
    if (!bytes) return;
    seen = seen.length === 0 ? bytes : Buffer.concat([seen, bytes]);
    const protocol = protocolOf(seen);
    if (!protocol) return;
    cleanUp();
    socket.unshift(seen);
    onDetected(protocol);
  };
  const drop = (): void => void socket.destroy();
  const cleanUp = (): void => {
    clearTimeout(timer);
    socket.off('readable', onReadable).off('end', drop).off('close', cleanUp);
  };

  const timer = setTimeout(drop, waitMs);
  socket.on('readable', onReadable).on('end', drop).on('close', cleanUp);
}

/** Returns undefined if more bytes are needed. */
function protocolOf(bytes: Buffer): Protocol | undefined {
  if (bytes[0] === tlsHandshake) return 'tls';
  // A ZooKeeper client first sends the length of its handshake, whose first byte is 0, or a four-letter command.
  const start = bytes.toString('latin1', 0, 5);
  if (bytes[0] === 0 || /^[a-z]{4}[\r\n]?$/.test(start)) return 'zookeeper';
  if (/^[a-z]{1,3}$/.test(start)) return undefined;
  const length = Math.min(bytes.length, preface.length);
  if (preface.compare(bytes, 0, length, 0, length) !== 0) return 'http1';
  return length < preface.length ? undefined : 'http2';
}
