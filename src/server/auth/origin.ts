import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import type { Session } from './sessions.js';

/** The identity of a connection's remote end. */
export interface Origin {
  /** The IP address, without a port. */
  readonly address: string;
  /** The common name of the client certificate, if the CA signed it. */
  readonly certificateName: string | undefined;
  /** The last valid credential on this connection. Most clients send the same one with every request. */
  verified: VerifiedCredential | undefined;
}

export interface VerifiedCredential extends Session {
  readonly credential: string;
  readonly signingKey: string | undefined;
  /** The headers object and the auth revision at the credential's last successful check. */
  headers: object;
  revision: number;
}

const origins = new WeakMap<Socket, Origin>();

export function originOf(socket: Socket): Origin {
  let origin = origins.get(socket);
  if (!origin) {
    origin = {
      address: plainAddress(socket.remoteAddress),
      certificateName: commonNameOf(socket),
      verified: undefined,
    };
    origins.set(socket, origin);
  }
  return origin;
}

/** Converts an IPv4-mapped IPv6 address to plain IPv4. */
export function plainAddress(address = ''): string {
  return address.replace(/^::ffff:/, '');
}

function commonNameOf(socket: Socket): string | undefined {
  if (!(socket instanceof TLSSocket) || !socket.authorized) return undefined;
  // CN is an array if the subject has several common names.
  const name: unknown = socket.getPeerCertificate()?.subject?.CN;
  return typeof name === 'string' ? name : undefined;
}
