import type { Socket } from 'node:net';
import { CommandQueue } from '../../replica/writes/command-queue.js';

/** Where the writes of each connection wait. */
export class CommandQueues {
  private readonly calls = new WeakMap<object, CommandQueue>();
  private readonly streams = new WeakMap<object, CommandQueue>();

  /** Those of calls. */
  of(socket: Socket): CommandQueue {
    let queue = this.calls.get(socket);
    if (!queue) {
      queue = new CommandQueue();
      this.calls.set(socket, queue);
    }
    return queue;
  }

  /** Those of streams, which are held up when they have sent enough, and have nobody who would send them again one by one. */
  ofStreams(socket: Socket): CommandQueue {
    let queue = this.streams.get(socket);
    if (!queue) {
      queue = new CommandQueue(false, true);
      this.streams.set(socket, queue);
    }
    return queue;
  }
}
