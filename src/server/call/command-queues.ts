import type { Socket } from 'node:net';
import { ANONYMOUS } from '../../base/ids.js';
import { CommandQueue } from '../../replica/writes/command-queue.js';

/** Per-connection queues of pending writes. */
export class CommandQueues {
  private readonly calls = new WeakMap<object, CommandQueue>();
  private readonly streams = new WeakMap<object, CommandQueue>();

  /** Returns the queue for a connection's unary requests. */
  of(socket: Socket, user = ANONYMOUS): CommandQueue {
    let queue = this.calls.get(socket);
    if (!queue) {
      queue = new CommandQueue();
      this.calls.set(socket, queue);
    }
    queue.user = user;
    return queue;
  }

  /**
   * Returns the queue for a connection's streams. Streams are limited by backpressure, and their clients cannot retry
   * individual commands.
   */
  ofStreams(socket: Socket, user = ANONYMOUS): CommandQueue {
    let queue = this.streams.get(socket);
    if (!queue) {
      queue = new CommandQueue(false, true);
      this.streams.set(socket, queue);
    }
    queue.user = user;
    return queue;
  }
}
