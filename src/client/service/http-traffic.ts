/** Follows an HTTP server's requests and connections, so that it can close without failing a request. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Server, Socket } from 'node:net';
import { afterUnref, within } from '../../base/async/timers.js';
import type { RequestCounter } from '../config/request-counter.js';
import { OpenSet } from './open-set.js';

/** Just over Node's default keep-alive timeout, after which callers expect an idle connection to be closed. */
export const idleMs = 6_500;

export class HttpTraffic {
  readonly responses = new OpenSet<ServerResponse>();
  /** The connections that callers may reuse. */
  private readonly reusable = new OpenSet<Socket>();
  private readonly sockets = new Set<Socket>();
  private isEnding = false;

  constructor(
    readonly server: Server,
    count: RequestCounter,
  ) {
    server.on('connection', (socket) => {
      this.sockets.add(socket);
      socket.once('close', () => this.sockets.delete(socket));
    });
    // This must run first, because a handler may respond at once.
    server.prependListener('request', (request: IncomingMessage, response: ServerResponse) => {
      count(request, response);
      this.follow(request, response);
    });
  }

  /**
   * Closing a server drops its idle connections, which resets a request that is on its way. So this first tells callers
   * to stop reusing theirs, and waits until they have, or have left them unused for a while.
   */
  async endKeepAlive(): Promise<void> {
    this.isEnding = true;
    for (const response of this.responses) askToClose(response);
    await within(this.reusable.ended(), idleMs, { ref: false });
    // A closed server still waits for a connection's first request, but a browser or a pool may have opened a spare.
    const accepted = [...this.sockets];
    afterUnref(idleMs, () => {
      for (const socket of accepted) if (socket.bytesRead === 0) socket.destroy();
    });
  }

  private follow({ socket, httpVersionMajor }: IncomingMessage, response: ServerResponse): void {
    // A pipelined response has no socket yet, and never closes if the connection ends first.
    if (response.socket) this.responses.add(response);
    // The request counter takes any listener that is left after its own for the handler's.
    response.prependOnceListener('close', () => this.responses.delete(response));
    if (this.isEnding) askToClose(response);
    else if (httpVersionMajor === 1 && !this.reusable.has(socket)) {
      this.reusable.add(socket);
      socket.once('close', () => this.reusable.delete(socket));
    }
  }
}

function askToClose(response: ServerResponse): void {
  if (!response.headersSent && response.req.httpVersionMajor === 1) response.setHeader('connection', 'close');
}
