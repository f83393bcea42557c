/**
 * Limits how many new connections are served per event loop turn. After an outage, thousands send their first requests at
 * once. Serving them all in one turn would delay Raft's heartbeats for long enough to cause an election.
 */
import type { Socket } from 'node:net';
import { limits } from '../../base/limits.js';
import type { SlowListener } from './connections.js';

export class ConnectionPacer {
  private readonly waiting = new Map<Socket, { readonly serve: () => void; readonly since: number }>();
  private servedInTurn = 0;
  /** See SlowListener. Undefined while no connection is waiting. */
  private servedUntil: number | undefined;

  /** @param onSlow called in each turn while a connection has been waiting for long */
  constructor(private readonly onSlow?: SlowListener) {}

  /** Calls `serve` in this turn or a later one, in the order of arrival, unless the socket closes first. */
  add(socket: Socket, serve: () => void): void {
    if (this.servedInTurn < limits.newConnectionsPerTurn) this.run(serve);
    else this.waiting.set(socket, { serve, since: performance.now() });
  }

  private run(serve: () => void): void {
    if (this.servedInTurn++ === 0) setImmediate(this.startTurn);
    serve();
  }

  private readonly startTurn = (): void => {
    this.servedInTurn = 0;
    for (const [socket, { serve, since }] of this.waiting) {
      const waitMs = performance.now() - since;
      if (this.servedUntil === undefined || waitMs <= limits.connectPatienceMs) this.servedUntil = since;
      if (this.servedInTurn >= limits.newConnectionsPerTurn) {
        if (waitMs >= limits.slowAcceptMs) this.onSlow?.(this.servedUntil);
        return;
      }
      this.waiting.delete(socket);
      if (!socket.destroyed) this.run(serve);
    }
    this.servedUntil = undefined;
  };
}
