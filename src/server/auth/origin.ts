import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import type { Session } from './sessions.js';

/** What is known of the other end of a connection. */
export interface Origin {
  /** Without a port. */
  readonly address: string;
  /** The common name of a certificate that the CA has signed. */
  readonly certificateName: string | undefined;
  /** What it has shown last, if that was good: most connections show the same with every call. */
  proven: Proof | undefined;
}

export interface Proof extends Session {
  readonly credential: string;
  readonly signingKey: string | undefined;
  /** The headers that it came with, and the revision of users, when it was last found good. */
  headers: object;
  revision: number;
}

const origins = new WeakMap<Socket, Origin>();

export function originOf(socket: Socket): Origin {
  let origin = origins.get(socket);
  if (!origin) {
    origin = { address: plainAddress(socket.remoteAddress), certificateName: commonNameOf(socket), proven: undefined };
    origins.set(socket, origin);
  }
  return origin;
}

/** IPv4 as such, also when it came to a socket of IPv6. */
export function plainAddress(address = ''): string {
  return address.replace(/^::ffff:/, '');
}

function commonNameOf(socket: Socket): string | undefined {
  if (!(socket instanceof TLSSocket) || !socket.authorized) return undefined;
  // A list where there are several.
  const name: unknown = socket.getPeerCertificate()?.subject?.CN;
  return typeof name === 'string' ? name : undefined;
}
