/** Connections to a random member, with TLS if the cluster has it. */
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { connect, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { connect as connectTls } from 'node:tls';
import type { Random } from '../../../../src/base/random.js';
import type { TestCluster } from '../../../support/cluster.js';

/** A paused member never responds. */
const silenceMs = 3_000;

export class Dialer {
  constructor(
    private readonly cluster: TestCluster,
    private readonly random: Random,
  ) {}

  dial(): Socket {
    const { endpoints, tls } = this.cluster;
    const [host, port] = (endpoints[Math.floor(this.random() * endpoints.length)] ?? '').split(':');
    const to = { host, port: Number(port) };
    const socket = tls?.ca ? connectTls({ ...to, ca: Buffer.from(tls.ca) }) : connect(to);
    return socket.setTimeout(silenceMs, () => socket.destroy(new Error('the member did not respond')));
  }

  /** Returns the body, or undefined for 404. Rejects for any other failure. */
  async http(method: string, path: string, body: string | object = ''): Promise<string | undefined> {
    const headers = { host: '127.0.0.1', accept: 'application/json', 'content-type': 'application/json' };
    const sent = request({ method, path, headers, createConnection: () => this.dial() });
    // An error after the response has begun reaches its body.
    sent.on('error', () => {}).end(typeof body === 'string' ? body : JSON.stringify(body));
    const [response]: IncomingMessage[] = await once(sent, 'response');
    const reply = response && (await text(response));
    const status = response?.statusCode ?? 0;
    if (status === 404) return undefined;
    if (status === 200 || status === 204) return reply;
    throw new Error(`${method} ${path}: ${status} ${reply}`);
  }
}
