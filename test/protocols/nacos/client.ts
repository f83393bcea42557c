/** Minimal Nacos clients that show what is on the wire. They have no retries or other client logic. */
import { once } from 'node:events';
import { type ClientHttp2Session, type ClientHttp2Stream, connect } from 'node:http2';
import { connect as connectTcp, type Socket } from 'node:net';
import { present } from '../../../src/base/assert.js';
import { parseAddress } from '../../../src/base/settings/address.js';
import { nacosGrpcAddress } from '../../../src/base/settings/nacos-ports.js';
import { decodePayload, streamPath, unaryPath } from '../../../src/protocols/nacos/payload.js';
import { Payload } from '../../../src/wire/proto/gen/nacos.js';
import { until } from '../../support/until.js';

export interface Message {
  readonly type: string;
  readonly body: Record<string, unknown>;
}

export interface ClientOptions {
  readonly clientIp?: string;
  readonly labels?: Record<string, string>;
  readonly accessToken?: string;
  /** Whether to reply to pushes. Defaults to true. */
  readonly acknowledges?: boolean;
}

/** One gRPC connection. */
export class NacosClient {
  /** Pushes that `nextPush` has not returned yet. */
  readonly pushes: Message[] = [];
  onPush: ((push: Message) => void) | undefined;
  accessToken: string | undefined;
  acknowledges: boolean;
  isClosed = false;
  private readonly socket: Socket;
  private readonly session: ClientHttp2Session;
  private stream: ClientHttp2Stream | undefined;

  /** @param address the HTTP address, as users configure it */
  constructor(
    address: string,
    private readonly options: ClientOptions = {},
  ) {
    this.accessToken = options.accessToken;
    this.acknowledges = options.acknowledges ?? true;
    const { host, port } = nacosGrpcAddress(present(parseAddress(address), 'the address is valid'));
    this.socket = connectTcp({ host, port, noDelay: true });
    this.session = connect(`http://${host}:${port}`, { createConnection: () => this.socket });
    this.session.on('error', () => {});
    this.session.on('close', () => {
      this.isClosed = true;
    });
  }

  /** Connects and completes the handshake. */
  static async connect(address: string, options: ClientOptions = {}): Promise<NacosClient> {
    const client = new NacosClient(address, options);
    try {
      await client.request('ServerCheckRequest');
      client.setUp();
      await client.nextPush('SetupAckRequest');
    } catch (error) {
      client.cut();
      throw error;
    }
    return client;
  }

  /**
   * Opens the stream and sends the setup.
   * @param fields additional fields, or the whole body as bytes
   */
  setUp(fields: object = { abilityTable: {} }): void {
    this.stream = this.open(streamPath, (push) => {
      if (this.acknowledges && push.type !== 'SetupAckRequest') this.acknowledge(push);
      if (this.onPush) this.onPush(push);
      else this.pushes.push(push);
    });
    const labels = { source: 'sdk', AppName: 'unknown', ...this.options.labels };
    const body = Buffer.isBuffer(fields) ? fields : { clientVersion: 'Nacos-Test-Client:v1', labels, ...fields };
    this.send('ConnectionSetupRequest', body);
  }

  /** Resolves when the stream's response headers arrive. Call it right after setUp(). */
  async accepted(): Promise<void> {
    await once(present(this.stream, 'the stream is open'), 'response');
  }

  /** Sends a message on the stream. */
  send(type: string, body: object | Buffer): void {
    if (this.stream?.writable) this.stream.write(framed(this.encode(type, body)));
  }

  /** Replies as Go's client does, with one type for all pushes and with `success: false`. */
  acknowledge({ body: { requestId } }: Message): void {
    this.send('NotifySubscriberResponse', { resultCode: 200, success: false, requestId });
  }

  request(type: string, body: object | Buffer = {}): Promise<Message> {
    return this.requestRaw(this.encode(type, body));
  }

  /** Rejects if the call ends without a response. */
  requestRaw(payload: Buffer): Promise<Message> {
    return new Promise((resolve, reject) => {
      const stream = this.open(unaryPath, resolve);
      stream.on('close', () => reject(new Error('the call ended without a response')));
      stream.end(framed(payload));
    });
  }

  /** Waits for the oldest push of this type, and removes it from `pushes`. */
  nextPush(type: string): Promise<Message> {
    return until(`a ${type} arrives`, () => {
      const at = this.pushes.findIndex((push) => push.type === type);
      return at < 0 ? undefined : this.pushes.splice(at, 1)[0];
    });
  }

  async closed(): Promise<void> {
    if (!this.isClosed) await once(this.session, 'close').catch(() => {});
  }

  /** Ends the stream in order, and waits for the member to close the connection. */
  async end(): Promise<void> {
    this.stream?.end();
    await this.closed();
  }

  /** Cuts the connection, as a crash does. */
  cut(): void {
    this.socket.destroy();
  }

  private encode(type: string, body: object | Buffer): Buffer {
    const headers = this.accessToken === undefined ? [] : [{ name: 'accessToken', value: this.accessToken }];
    const value = Buffer.isBuffer(body) ? body : Buffer.from(JSON.stringify(body));
    return Payload.encode({ metadata: { type, headers, clientIp: this.options.clientIp ?? '' }, body: { value } });
  }

  private open(path: string, onMessage: (message: Message) => void): ClientHttp2Stream {
    const headers = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc', te: 'trailers' };
    const stream = this.session.request(headers).on('error', () => {});
    let unread: Buffer = Buffer.alloc(0);
    return stream.on('data', (chunk: Buffer) => {
      unread = Buffer.concat([unread, chunk]);
      while (unread.length >= 5 && unread.length >= 5 + unread.readUInt32BE(1)) {
        const end = 5 + unread.readUInt32BE(1);
        const { type, json } = decodePayload(unread.subarray(5, end));
        unread = unread.subarray(end);
        onMessage({ type, body: JSON.parse(json.toString()) });
      }
    });
  }
}

function framed(message: Buffer): Buffer {
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(message.length, 1);
  return Buffer.concat([prefix, message]);
}

/**
 * Sends an HTTP request, with the parameters in a form for POST and PUT, and otherwise in the query.
 * @param path below /nacos/
 */
export async function nacosHttp(
  address: string,
  method: string,
  path: string,
  parameters: Record<string, string> = {},
  headers: Record<string, string> = {},
) {
  const form = new URLSearchParams(parameters);
  const hasForm = method === 'POST' || method === 'PUT';
  const url = `http://${address}/nacos/${path}${hasForm || form.size === 0 ? '' : `?${form}`}`;
  const response = await fetch(url, { method, headers, body: hasForm ? form : null });
  const text = Buffer.from(await response.arrayBuffer()).toString();
  return { status: response.status, headers: response.headers, text, json: () => JSON.parse(text) };
}
