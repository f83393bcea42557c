import type { Socket } from 'node:net';

/** A connection whose client can be asked to open a new one, without a failed request. */
export interface RetirableConnection {
  readonly socket: Socket;
  /** A performance.now() time. */
  readonly acceptedAt: number;
  /** May be called repeatedly. Requests and streams in progress continue. */
  retire(reason: string): void;
}

export interface RetirableServer {
  retirableConnections(): Iterable<RetirableConnection>;
}
