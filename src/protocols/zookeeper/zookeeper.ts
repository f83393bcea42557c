/** Serves ZooKeeper's client protocol. This module is loaded on the first ZooKeeper connection. */

import type { Socket } from 'node:net';
import type { Boundary } from '../../base/faults.js';
import { limits } from '../../base/limits.js';
import type { Log } from '../../base/log.js';
import { onResponseEvicted } from '../../base/quotas/limit-errors.js';
import { ThrottledLog } from '../../base/throttled-log.js';
import type { ZnodeEvent } from '../../core/model/znode.js';
import type { Slot } from '../../net/connections/connections.js';
import type { ZnodeListener } from '../../replica/types.js';
import type { Calls } from '../../server/call/calls.js';
import { KeepAliveBatcher } from '../../server/grpc/keep-alive.js';
import { Connection } from './connection.js';
import type { Shared } from './context.js';
import { FourLetterWords } from './four-letter-words.js';
import { Traffic } from './traffic.js';
import { Watches } from './watches.js';

/** How often connections are checked for sessions that have expired or moved. */
const checkMs = 500;

export class ZooKeeper implements ZnodeListener {
  private readonly shared: Shared;
  private readonly connections = new Set<Connection>();
  private readonly words: FourLetterWords;
  private readonly boundary: Boundary;
  private timer: NodeJS.Timeout | undefined;

  constructor(calls: Calls, log: Log, isServing: () => boolean, perAddress: number) {
    this.shared = {
      calls,
      renewals: new KeepAliveBatcher(calls.replica),
      watches: new Watches(),
      traffic: new Traffic(),
      throttledLog: new ThrottledLog(log),
    };
    this.boundary = calls.replica.faults.boundary('zookeeper-sessions', log);
    this.words = new FourLetterWords(this.shared, this.connections, isServing, perAddress);
    calls.replica.znodeListeners.add(this);
  }

  /**
   * Serves a new ZooKeeper connection.
   * @param socket a socket with a complete four-letter word, or the start of a handshake, ready to read
   */
  accept(socket: Socket, slot: Slot, isClientPort: boolean): void {
    if (!this.boundary.attempt('a connection', () => this.serve(socket, slot, isClientPort))) socket.destroy();
  }

  private serve(socket: Socket, slot: Slot, isClientPort: boolean): void {
    const first = socket.read() as Buffer | null;
    if (!first || socket.destroyed) return;
    if (first[0] !== 0) {
      this.serveWord(first.toString('latin1', 0, 4), socket).catch((thrown) => {
        this.boundary.report('a four-letter word', thrown);
        socket.destroy();
      });
      return;
    }
    const connection = new Connection(this.shared, socket, slot, isClientPort);
    this.connections.add(connection);
    socket.on('close', () => this.connections.delete(connection));
    this.timer ??= setInterval(() => void this.boundary.round('all connections', () => this.check()), checkMs).unref();
    connection.onData(first);
  }

  private async serveWord(word: string, socket: Socket): Promise<void> {
    // Tools such as nc close their side as soon as they have sent the word.
    socket.allowHalfOpen = true;
    const output = this.shared.calls.budgets.streams.reserve(() => {
      onResponseEvicted();
      socket.destroy();
    });
    const timer = setTimeout(() => socket.destroy(), limits.firstBytesMs).unref();
    socket.resume().on('close', () => {
      clearTimeout(timer);
      output.release();
    });
    const response = await this.words.respond(word, socket);
    if (socket.destroyed) return;
    output.resize(response.length);
    socket.end(response, () => output.release());
  }

  onEvents(events: readonly ZnodeEvent[]): void {
    this.shared.watches.publish(events);
  }

  /** Closes all connections, so that clients discover the missed events when they reconnect. */
  onEventsLost(): void {
    for (const connection of this.connections) connection.evict();
  }

  private check(): void {
    const now = performance.now();
    for (const connection of this.connections)
      if (!this.boundary.attempt('a connection', () => connection.check(now))) connection.evict();
    if (this.connections.size > 0) return;
    clearInterval(this.timer);
    this.timer = undefined;
  }
}
