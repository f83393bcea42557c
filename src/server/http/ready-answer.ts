import { type ServerResponse, STATUS_CODES } from 'node:http';
import type { Socket } from 'node:net';
import { limits } from '../../base/limits.js';
import { beginWrite, endWrite } from '../straight-write.js';

/** Beside the writing of a larger body the head counts for nothing, and a second copy of it would. */
const mostBodyBytes = 64 * 1024;

export interface BegunAnswer {
  readonly socket: Socket;
  readonly bytes: Uint8Array;
  /** So many of them are written. */
  readonly taken: number;
}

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
    const socket = socketFor(response);
    if (!socket?.writable || this.body.length > mostBodyBytes) return false;
    endAnswer(response, { socket, bytes: this.whole(), taken: 0 });
    return true;
  }

  /**
   * Writes what the system takes at once, and leaves all else to endAnswer. Undefined: nothing was written.
   * @param socket see socketFor
   */
  beginOn(socket: Socket): BegunAnswer | undefined {
    if (this.body.length > mostBodyBytes) return undefined;
    const bytes = this.whole();
    const taken = beginWrite(socket, bytes);
    return taken > 0 ? { socket, bytes, taken } : undefined;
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

/** Undefined: a ready answer does not fit, or the response stands behind another on its connection. */
export function socketFor(response: ServerResponse): Socket | undefined {
  return response.socket && isUsual(response) ? response.socket : undefined;
}

export function endAnswer(response: ServerResponse, { socket, bytes, taken }: BegunAnswer): void {
  endWrite(socket, bytes, taken, (error) => {
    // As after end(): on this node's server closes the response, and goes on to the next request or lets the connection rest.
    if (!error) response.emit('finish');
  });
}

/** Its head would be that of all others. */
function isUsual(response: ServerResponse): boolean {
  const { method, httpVersionMinor } = response.req;
  return (
    method === 'GET' && httpVersionMinor === 1 && response.shouldKeepAlive && response.getHeaderNames().length === 0
  );
}
