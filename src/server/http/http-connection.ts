import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { Slot } from '../../net/connections/connections.js';
import type { RetirableConnection } from '../../net/connections/retirable.js';
import { SerialConnection } from '../../net/connections/serial-connection.js';

/** A probe or a scraper asks about this member, so it gains nothing by reconnecting. */
const probePaths = /^\/(?:livez|readyz|health|metrics)(?:[/?]|$)/;

/** An HTTP/1.1 connection. */
export class HttpConnection extends SerialConnection implements RetirableConnection {
  readonly acceptedAt = performance.now();
  private response: ServerResponse | undefined;
  private isRetiring = false;

  constructor(
    readonly socket: Socket,
    slot: Slot,
  ) {
    super(slot, () => void socket.destroy());
  }

  /** Like `begin`, for a request that ends when its response closes. */
  beginResponse(response: ServerResponse): boolean {
    this.response = response;
    response.once('close', () => {
      if (this.response === response) this.response = undefined;
      this.end();
    });
    if (this.isRetiring) this.retire();
    return this.begin();
  }

  /** An idle connection stays open until its next response, because a request may be in transit. */
  retire(): void {
    const { response } = this;
    this.isRetiring = true;
    if (response && !response.headersSent && !probePaths.test(response.req.url ?? ''))
      response.setHeader('connection', 'close');
  }
}
