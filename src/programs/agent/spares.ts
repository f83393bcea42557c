/**
 * Connections that wait in the background until a slow member serves them, and then join their pool. A request gives up
 * early, so that it can fail over. Alone, it would never reach the front of a long backlog.
 */
import type { ClientRequest } from 'node:http';
import { defaultDialTiming } from '../../net/grpc/hedged-dial.js';

export class Spares {
  /** The members at which a new connection has timed out, each with the request on its spare connection, if any. */
  private readonly slow = new Map<string, ClientRequest | undefined>();

  /**
   * @param ask creates a cheap request, on a connection of the pool
   * @param tcpMs the limit for the TCP connection. A new attempt gets through sooner than later retransmissions.
   */
  constructor(
    private readonly ask: (member: string) => ClientRequest,
    private readonly tcpMs: number,
  ) {}

  noteTimeout(member: string): void {
    if (!this.slow.has(member)) this.slow.set(member, undefined);
  }

  /** Call this for a request that needs a new connection. Starts a spare one if the member is slow and has none. */
  start(member: string): void {
    if (!this.slow.has(member) || this.slow.get(member)) return;
    const request = this.ask(member);
    this.slow.set(member, request);
    const timers = [
      setTimeout(() => request.socket?.connecting && request.destroy(), this.tcpMs),
      setTimeout(() => request.destroy(), defaultDialTiming.connectMs),
    ];
    request.on('response', (response) => response.resume()).on('error', () => {});
    request.on('close', () => {
      for (const timer of timers) clearTimeout(timer);
      this.slow.delete(member);
    });
    request.end();
  }

  /** Call this when a member has responded. */
  forget(member: string): void {
    this.slow.get(member)?.destroy();
    this.slow.delete(member);
  }
}
