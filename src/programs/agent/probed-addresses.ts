/** Remembers a probe's result only while a connection to its address stays open, because the same process then has it. */
import type { Socket } from 'node:net';

export class ProbedAddresses {
  private readonly sockets = new Map<string, Set<Socket>>();

  has(address: string): boolean {
    return this.sockets.has(address);
  }

  /** Call this for the connection of a probe, and for each one that has had a response since. */
  add(address: string, socket: Socket): void {
    const sockets = this.sockets.get(address) ?? new Set();
    if (sockets.has(socket) || socket.destroyed) return;
    this.sockets.set(address, sockets.add(socket));
    socket.once('close', () => {
      sockets.delete(socket);
      if (sockets.size === 0 && this.sockets.get(address) === sockets) this.delete(address);
    });
  }

  delete(address: string): void {
    this.sockets.delete(address);
  }
}
