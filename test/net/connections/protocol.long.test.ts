import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { detectProtocol, type Protocol } from '../../../src/net/connections/protocol.js';
import { until } from '../../support/until.js';

let server: Server;
let client: Socket;
let served: Socket;

beforeEach(async () => {
  server = createServer().listen(0, '127.0.0.1');
  const accepted = once(server, 'connection') as Promise<[Socket]>;
  await once(server, 'listening');
  client = connect((server.address() as AddressInfo).port, '127.0.0.1');
  client.on('error', () => {}).setNoDelay();
  [served] = await accepted;
  served.on('error', () => {});
});
afterEach(() => {
  client.destroy();
  served.destroy();
  server.close();
});

const preface = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n';

describe.each([
  ['http2', preface],
  ['zookeeper', '\0\0\0\x2d'],
  ['zookeeper', 'ruok\n'],
  ['http1', 'get / HTTP/1.1\r\n\r\n'],
  ['http1', 'GET / HTTP/1.1\r\n\r\n'],
  ['http1', 'POST /v3/kv/put HTTP/1.1\r\n\r\n'],
  ['http1', 'PRI * HTTP/1.1\r\n\r\n'],
  ['http1', 'P\r\n\r\n'],
  ['tls', '\x16\x03\x01\x02\x00\x01\x00'],
] as const)('a connection that speaks %s with %j', (protocol, text) => {
  test.each([[text.length], [5], [1]])('is detected from pieces of %i bytes without losing data', async (size) => {
    const told: Protocol[] = [];
    let read = '';
    detectProtocol(served, (what) => {
      told.push(what);
      served.on('data', (bytes) => {
        read += bytes.toString('latin1');
      });
    });
    const bytes = Buffer.from(text, 'latin1');
    for (let at = 0; at < bytes.length; at += size) {
      client.write(bytes.subarray(at, at + size));
      await until('the piece has arrived', () => served.bytesRead >= Math.min(at + size, bytes.length));
    }
    await until('all of it is read', () => read === text);
    expect(told).toEqual([protocol]);
    expect(served.listenerCount('readable') + served.listenerCount('end')).toBeLessThanOrEqual(1);
  });
});

describe('a connection', () => {
  const never = (): void => {
    throw new Error('it said nothing that tells');
  };

  test.each(['', 'PRI * HTTP/'])('that stalls after %j is closed at the timeout', async (text) => {
    detectProtocol(served, never, 50);
    client.write(text);
    await once(client.resume(), 'close');
    expect(served.destroyed).toBe(true);
  });

  test('that ends before its protocol is known is closed immediately', async () => {
    detectProtocol(served, never, 60_000);
    client.end('PR');
    await once(client.resume(), 'close');
    expect(served.destroyed).toBe(true);
  });

  test('may stay idle once its protocol is detected', async () => {
    const told = new Promise<Protocol>((resolve) => detectProtocol(served, resolve, 50));
    client.write('GET');
    await told;
    const accepted = once(server, 'connection') as Promise<[Socket]>;
    const other = connect((server.address() as AddressInfo).port, '127.0.0.1').resume();
    const [quiet] = await accepted;
    // This timeout expires after the first connection's timeout would have.
    detectProtocol(quiet, never, 100);
    await once(other, 'close');
    expect(served.destroyed).toBe(false);
  });
});
