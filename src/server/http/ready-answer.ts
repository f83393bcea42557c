import { type ServerResponse, STATUS_CODES } from 'node:http';
import { limits } from '../../base/limits.js';

/** Beside the writing of a larger body the head counts for nothing, and a second copy of it would. */
const mostBodyBytes = 64 * 1024;

/**
 * An answer for many, whose bytes are made once and go straight to their sockets. A ServerResponse checks and joins the headers for each anew: for a thousand that
 * is megabytes of garbage, and takes longer than the system's writes.
 */
export class ReadyAnswer {
  private bytes: Buffer | undefined;
  private second = 0;

  /**
   * @param status one that has a body
   * @param headers are not checked: nothing in them may come from a caller
   */
  constructor(
    readonly status: number,
    readonly headers: Readonly<Record<string, string>>,
    readonly body: Uint8Array,
  ) {}

  /** False: nothing was written, and it has to go the usual way. */
  writeTo(response: ServerResponse): boolean {
    // One that stands behind another on its connection has no socket yet.
    const { socket } = response;
    if (!socket?.writable || !isUsual(response) || this.body.length > mostBodyBytes) return false;
    socket.write(this.whole(), (error) => {
      // As after end(): on this node's server closes the response, and goes on to the next request or lets the connection rest.
      if (!error) response.emit('finish');
    });
    return true;
  }

  private whole(): Buffer {
    const second = Math.floor(Date.now() / 1000);
    if (this.bytes && this.second === second) return this.bytes;
    const lines = [
      `HTTP/1.1 ${this.status} ${STATUS_CODES[this.status]}`,
      ...Object.entries(this.headers).map(([name, value]) => `${name}: ${value}`),
      `content-length: ${this.body.length}`,
      `Date: ${new Date().toUTCString()}`,
      'Connection: keep-alive',
      `Keep-Alive: timeout=${Math.floor(limits.httpIdleMs / 1000)}`,
    ];
    this.second = second;
    this.bytes = Buffer.concat([Buffer.from(`${lines.join('\r\n')}\r\n\r\n`, 'latin1'), this.body]);
    return this.bytes;
  }
}

/** Its head would be that of all others. */
function isUsual(response: ServerResponse): boolean {
  const { method, httpVersionMinor } = response.req;
  return (
    method === 'GET' && httpVersionMinor === 1 && response.shouldKeepAlive && response.getHeaderNames().length === 0
  );
}
