/** An HTTP or HTTPS server on loopback that records the requests of webhooks. */
import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import {
  createServer,
  type IncomingHttpHeaders,
  type RequestListener,
  type Server,
  type ServerResponse,
} from 'node:http';
import { createServer as createTlsServer, type ServerOptions } from 'node:https';
import { text } from 'node:stream/consumers';
import { freePort } from './ports.js';

export interface Payload {
  readonly type: string;
  readonly timestamp: string;
  readonly cluster: string;
  readonly sequence: number;
  readonly data: Readonly<Record<string, unknown>>;
}

export interface Received {
  readonly path: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

export class WebhookReceiver {
  readonly requests: Received[] = [];
  /** Tests replace this to fail or to hang. */
  respond: (response: ServerResponse, request: Received) => void = (response) => response.end('ok');
  private readonly server: Server;
  private readonly record: RequestListener = (request, response) => {
    text(request).then(
      (body) => {
        const received = { path: request.url ?? '', headers: request.headers, body };
        this.requests.push(received);
        this.respond(response, received);
      },
      // The member was killed while it was sending.
      () => {},
    );
  };

  private constructor(
    readonly port: number,
    private readonly tls: ServerOptions | undefined,
  ) {
    this.server = tls ? createTlsServer(tls, this.record) : createServer(this.record);
  }

  static async start(tls?: ServerOptions): Promise<WebhookReceiver> {
    const receiver = new WebhookReceiver(await freePort(), tls);
    await receiver.listen();
    return receiver;
  }

  url(path = '/hook'): string {
    return `${this.tls ? 'https' : 'http'}://127.0.0.1:${this.port}${path}`;
  }

  /** Returns the JSON payloads sent to a path, including duplicates. */
  payloads(path = '/hook'): Payload[] {
    return this.requests.filter((each) => each.path === path).map(({ body }) => JSON.parse(body));
  }

  async listen(): Promise<void> {
    await once(this.server.listen(this.port, '127.0.0.1'), 'listening');
  }

  async close(): Promise<void> {
    const closed = new Promise((resolve) => this.server.close(resolve));
    this.server.closeAllConnections();
    await closed;
  }
}

/** Verifies a request as the Standard Webhooks specification tells receivers to. */
export function isSignedWith(secret: string, { headers, body }: Received): boolean {
  const timestamp = Number(headers['webhook-timestamp']);
  const hmac = createHmac('sha256', Buffer.from(secret.replace(/^whsec_/, ''), 'base64'));
  const expected = `v1,${hmac.update(`${headers['webhook-id']}.${timestamp}.${body}`).digest('base64')}`;
  return (
    Math.abs(Date.now() / 1_000 - timestamp) < 300 && `${headers['webhook-signature']}`.split(' ').includes(expected)
  );
}
