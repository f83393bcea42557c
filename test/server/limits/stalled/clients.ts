/** Clients that send on a real connection, but never read the responses. */
import { once } from 'node:events';
import { connect as connectHttp2 } from 'node:http2';
import { connect, type Socket } from 'node:net';
import type { Writable } from 'node:stream';
import { present } from '../../../../src/base/assert.js';
import { gatewayPaths } from '../../../../src/protocols/etcd/json/gateway-paths.js';
import { writeMessage } from '../../../../src/protocols/etcd/json/json-write.js';
import type { Method } from '../../../../src/wire/proto/schema.js';
import { message, word } from '../../../net/grpc/raw-client.js';
import { head } from '../fixture.js';

export interface StalledClient {
  /** False once the member has ended the stream. */
  isOpen(): boolean;
  close(): void;
}

export interface StalledStream extends StalledClient {
  /** The request side of the stream. */
  readonly requests: Writable;
  /** Converts a protobuf message to the bytes that go on `requests`. */
  frame(request: Buffer): Buffer;
}

export type Rpc = Pick<Method<never, object, never, object>, 'path' | 'request' | 'requestStream'>;

/** A gRPC call whose flow control window is never renewed. Its connection stays responsive. */
export function grpcStream(port: number, path: string) {
  const session = connectHttp2(`http://127.0.0.1:${port}`).on('error', () => {});
  const open = (at: string) =>
    session
      .request({ ':method': 'POST', ':path': at, 'content-type': 'application/grpc', te: 'trailers' })
      .on('error', () => {});
  const requests = open(path);
  return {
    requests,
    frame: (request: Buffer) => message(request),
    isOpen: () => !requests.closed,
    close: () => session.destroy(),
    /** Makes a unary call on the same connection, and discards its response. */
    call: (at: string, request: Buffer) => once(open(at).end(message(request)).resume(), 'close'),
  };
}

/** A TCP connection that is never read. */
export function pausedSocket(
  port: number,
  ...first: readonly (string | Buffer)[]
): StalledClient & { requests: Socket } {
  const socket = connect({ port, host: '127.0.0.1' }).pause();
  socket.on('error', () => {});
  for (const part of first) socket.write(part);
  return { requests: socket, isOpen: () => !socket.destroyed, close: () => socket.destroy() };
}

const gatewayPathOf = ({ path }: Rpc) => present(gatewayPaths(path)[0], `the gateway serves ${path}`);

/** A stream of etcd's gateway, with a chunked request body. */
export function gatewayStream(port: number, method: Rpc): StalledStream {
  const client = pausedSocket(port, head(`POST ${gatewayPathOf(method)}`, 'transfer-encoding: chunked'));
  const frame = (request: Buffer): Buffer => {
    const json = writeMessage(method.request, request);
    return Buffer.from(`${json.length.toString(16)}\r\n${json}\r\n${method.requestStream ? '' : '0\r\n\r\n'}`);
  };
  return { ...client, frame };
}

export function webSocketStream(port: number, method: Rpc): StalledStream {
  const upgrade = head(
    `GET ${gatewayPathOf(method)}`,
    'connection: upgrade',
    'upgrade: websocket',
    'sec-websocket-version: 13',
    `sec-websocket-key: ${Buffer.alloc(16).toString('base64')}`,
  );
  /** A text frame with a mask of zeros (RFC 6455 §5.2). */
  const frame = (request: Buffer): Buffer => {
    const json = Buffer.from(writeMessage(method.request, request));
    const length = json.length < 126 ? [0x80 | json.length] : [0xfe, json.length >> 8, json.length & 0xff];
    return Buffer.concat([Buffer.of(0x81, ...length), word(0), json]);
  };
  return { ...pausedSocket(port, upgrade), frame };
}
