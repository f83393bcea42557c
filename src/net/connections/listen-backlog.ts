/**
 * Detects that new connections wait long in a port's listen backlog.
 *
 * Node accepts one connection per event loop turn, so a busy process empties the backlog slowly. The backlog's length is
 * not visible to it. While every turn brings a connection, the process therefore connects to itself and times the wait.
 */
import { type AddressInfo, connect, type Socket } from 'node:net';
import { limits } from '../../base/limits.js';
import type { SlowListener } from './connections.js';

/** A few slow turns, as at startup, are no sign of a backlog. */
const minTurns = 4;
const loopbackOf: Readonly<Record<string, string>> = { '0.0.0.0': '127.0.0.1', '::': '::1' };

export class ListenBacklog {
  /** When the backlog was last seen empty, or the last probe ended. Undefined while the backlog is empty. */
  private busySince: number | undefined;
  /** See SlowListener. The backlog is first in, first out, so a probe that was accepted vouches for all before it. */
  private servedUntil = 0;
  private busyTurns = 0;
  private hasAcceptedInTurn = false;
  private probe: { readonly socket: Socket; readonly startedAt: number } | undefined;

  /** @param address returns the address that the port is bound to, or undefined once it is closed */
  constructor(
    private readonly address: () => AddressInfo | undefined,
    private readonly onSlow: SlowListener,
  ) {}

  /** Call for each accepted connection. */
  onConnection(): void {
    this.hasAcceptedInTurn = true;
    if (this.busySince !== undefined) return;
    this.busySince = performance.now();
    this.servedUntil = this.busySince;
    setImmediate(this.endTurn);
  }

  private readonly endTurn = (): void => {
    if (!this.hasAcceptedInTurn) {
      this.busySince = undefined;
      this.busyTurns = 0;
      this.probe?.socket.destroy();
      this.probe = undefined;
      return;
    }
    this.hasAcceptedInTurn = false;
    setImmediate(this.endTurn);
    if (++this.busyTurns < minTurns) return;
    const now = performance.now();
    if (now - (this.probe?.startedAt ?? this.busySince ?? now) < limits.slowAcceptMs) return;
    if (this.probe) this.onSlow(this.servedUntil);
    else this.startProbe(now);
  };

  private startProbe(now: number): void {
    const bound = this.address();
    if (!bound) return;
    const socket = connect({ host: loopbackOf[bound.address] ?? bound.address, port: bound.port });
    this.probe = { socket, startedAt: now };
    socket.on('error', () => {});
    socket.on('close', (hadError) => {
      if (this.probe?.socket !== socket) return;
      this.probe = undefined;
      this.busySince = performance.now();
      if (!hadError && this.busySince - now <= limits.connectPatienceMs) this.servedUntil = now;
    });
    // A port closes a connection that ends without a request as soon as it has accepted it.
    socket.unref().resume().end();
  }
}
