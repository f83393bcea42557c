/** Tests the load driver's connection against Node's independent HTTP/2 implementation. */
import { once } from 'node:events';
import { createServer, type Http2Server, type Http2Session, type ServerHttp2Stream } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Connection } from '../../../bench/driver/connection.js';
import { prefixed } from '../../../bench/driver/frames.js';
import { until } from '../../support/until.js';

type Handler = (stream: ServerHttp2Stream, request: Buffer, path: string) => void;

interface Seen {
  readonly messages: string[];
  ended?: { readonly status: number; readonly text: string };
}

let server: Http2Server;
let sessions: Set<Http2Session>;
let connection: Connection;
let handler: Handler;

const headers = { ':status': 200, 'content-type': 'application/grpc' };

function respond(stream: ServerHttp2Stream, parts: readonly Buffer[], trailers: Record<string, string>): void {
  stream.respond(headers, { waitForTrailers: true });
  stream.on('wantTrailers', () => stream.sendTrailers(trailers));
  for (const part of parts) stream.write(part);
  stream.end();
}

function receiver(seen: Seen) {
  return {
    onMessage: (bytes: Buffer, start: number, end: number) =>
      void seen.messages.push(bytes.toString('latin1', start, end)),
    onEnd: (status: number, text: string) => {
      seen.ended = { status, text };
    },
  };
}

async function call(path: string, message: string): Promise<Seen> {
  const seen: Seen = { messages: [] };
  connection.call(path, prefixed(Buffer.from(message)), receiver(seen));
  await until('the call has ended', () => seen.ended !== undefined);
  return seen;
}

beforeEach(async () => {
  sessions = new Set();
  handler = (stream, request) => respond(stream, [request], { 'grpc-status': '0' });
  server = createServer({ settings: { initialWindowSize: 65_535 } });
  server.on('session', (session) => void sessions.add(session));
  server.on('stream', (stream, requestHeaders) => {
    const parts: Buffer[] = [];
    stream.on('error', () => {});
    stream.on('data', (part: Buffer) => void parts.push(part));
    stream.on('end', () => {
      if (!stream.destroyed) handler(stream, Buffer.concat(parts), String(requestHeaders[':path']));
    });
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  connection = await Connection.open(`127.0.0.1:${(server.address() as AddressInfo).port}`);
});

afterEach(() => {
  connection.close();
  for (const session of sessions) session.destroy();
  server.close();
});

describe('Connection', () => {
  it('makes calls and delivers their responses', async () => {
    handler = (stream, request, path) =>
      respond(stream, [request, prefixed(Buffer.from(path))], { 'grpc-status': '0' });
    for (const n of [1, 2, 3]) {
      const { messages, ended } = await call(`/service/${n % 2}`, `hello ${n}`);
      expect(messages).toEqual([`hello ${n}`, `/service/${n % 2}`]);
      expect(ended).toEqual({ status: 0, text: '' });
    }
  });

  it('reassembles fragmented messages', async () => {
    const large = 'x'.repeat(100_000);
    handler = (stream) => {
      const bytes = Buffer.concat([prefixed(Buffer.from(large)), prefixed(Buffer.from('end'))]);
      respond(stream, [bytes.subarray(0, 3), bytes.subarray(3, 50_000), bytes.subarray(50_000)], {
        'grpc-status': '0',
      });
    };
    const { messages } = await call('/service/large', '');
    expect(messages).toEqual([large, 'end']);
  });

  it('reports the status and message of a failed call', async () => {
    handler = (stream) =>
      stream.respond({ ...headers, 'grpc-status': '8', 'grpc-message': 'too%20much' }, { endStream: true });
    expect((await call('/service/refuses', '')).ended).toEqual({ status: 8, text: 'too much' });
    handler = (stream) => respond(stream, [], { 'grpc-status': '3', 'grpc-message': 'bad {thing}' });
    expect((await call('/service/refuses', '')).ended).toEqual({ status: 3, text: 'bad {thing}' });
  });

  it('fails a stream that is reset or has no status', async () => {
    handler = (stream) => stream.close(7);
    expect((await call('/service/resets', '')).ended?.status).toBe(14);
    handler = (stream) => {
      stream.respond(headers);
      stream.end();
    };
    expect((await call('/service/forgets', '')).ended?.status).toBe(13);
  });

  it('respects flow control and eventually sends all data', async () => {
    const total = 200;
    const message = prefixed(Buffer.alloc(30_000, 'm'));
    let received = 0;
    handler = (stream, request) => {
      received += request.length;
      respond(stream, [prefixed(Buffer.from('ok'))], { 'grpc-status': '0' });
    };
    const all = Array.from({ length: total }, (): Seen => ({ messages: [] }));
    for (const seen of all) connection.call('/service/takes', message, receiver(seen));
    await until('all calls have ended', () => all.every(({ ended }) => ended?.status === 0));
    expect(received).toBe(total * message.length);
    expect(connection.open).toBe(0);
  });

  it('supports bidirectional streams', async () => {
    server.removeAllListeners('stream');
    server.on('stream', (stream) => {
      stream.respond(headers, { waitForTrailers: true });
      stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }));
      stream.on('data', (part: Buffer) => stream.write(part));
      stream.on('end', () => stream.end());
    });
    const seen: Seen = { messages: [] };
    const stream = connection.stream('/service/echo', prefixed(Buffer.from('one')), receiver(seen));
    await until('the first is answered', () => seen.messages.length === 1);
    stream.write(Buffer.from('two'));
    stream.writePrefixed(prefixed(Buffer.from('three')));
    await until('all are answered', () => seen.messages.length === 3);
    stream.finish();
    await until('the stream has ended', () => seen.ended !== undefined);
    expect(seen).toEqual({ messages: ['one', 'two', 'three'], ended: { status: 0, text: '' } });
  });

  it('fails current and later calls when the connection breaks', async () => {
    handler = () => {
      for (const session of sessions) session.destroy();
    };
    expect((await call('/service/dies', '')).ended?.status).toBe(14);
    expect(connection.isBroken).toBe(true);
    expect((await call('/service/dies', '')).ended?.status).toBe(14);
  });

  it('fails to open if the connection is refused', async () => {
    await expect(Connection.open('127.0.0.1:1')).rejects.toThrow('ECONNREFUSED');
  });
});
