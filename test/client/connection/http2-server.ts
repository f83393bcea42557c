/** A gRPC server on Node's HTTP/2, which shares no code with ours, and the transports to test against it. */
import { once } from 'node:events';
import {
  createServer,
  type Http2Server,
  type Http2Session,
  type IncomingHttpHeaders,
  type ServerHttp2Stream,
} from 'node:http2';
import type { AddressInfo } from 'node:net';
import { onTestFinished } from 'vitest';
import { grpcJsTransport } from '../../../src/client/connection/grpc-js-transport.js';
import type { Transport } from '../../../src/client/connection/transport.js';
import { lightTransport } from '../../../src/terminal/connect/light-transport.js';

export const transports = [
  ['grpc-js', grpcJsTransport],
  ['the light transport', lightTransport],
] as const;

export type Handler = (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => void;

const bytes = { name: 'bytes', encode: (value: Buffer) => value, decode: (value: Uint8Array) => Buffer.from(value) };
export const method = {
  service: 's',
  path: '/s/m',
  requestStream: true,
  responseStream: true,
  request: bytes,
  response: bytes,
};
export const hello = Buffer.from('hello');

export function accept(stream: ServerHttp2Stream): ServerHttp2Stream {
  stream.respond({ 'content-type': 'application/grpc' }, { waitForTrailers: true });
  return stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }));
}

export const echo: Handler = (stream) => stream.pipe(accept(stream));

export async function serve(handler: Handler, server: Http2Server = createServer(), port = 0): Promise<string> {
  const sessions: Http2Session[] = [];
  server.on('session', (session) => sessions.push(session));
  server.on('stream', (stream, headers) =>
    handler(
      stream.on('error', () => {}),
      headers,
    ),
  );
  await once(server.listen(port, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    for (const session of sessions) session.destroy();
    server.close();
  });
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

export function call(transport: Transport, request = hello, ms = 60_000): Promise<Buffer | undefined> {
  return new Promise((resolve, reject) => {
    transport.unary(method, request, { authorization: 'Bearer x' }, Date.now() + ms, (failure, response) =>
      failure ? reject(failure) : resolve(response),
    );
  });
}
