/** Tests the server with third-party clients. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { connect } from 'node:http2';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Client, compressionAlgorithms, credentials, Metadata, type ServiceError } from '@grpc/grpc-js';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { Metadata as Sent } from '../../../src/net/grpc/call.js';
import { TestGrpcServer } from '../../support/grpc-server.js';
import { leaveStreams, recordSessions } from '../../support/stream-ids.js';
import { until } from '../../support/until.js';
import { TestMethods } from './methods.js';
import { message } from './raw-client.js';

let server: TestGrpcServer;
beforeEach(async () => {
  server = await TestGrpcServer.start();
  new TestMethods(server.server);
});
afterEach(() => {
  server.stop();
  expect(server.bugs).toEqual([]);
});

const bytes = (buffer: Buffer): Buffer => buffer;

describe('grpc-js', () => {
  let client: Client;
  const open = (options = {}): void => {
    client = new Client(`127.0.0.1:${server.port}`, credentials.createInsecure(), {
      'grpc.use_local_subchannel_pool': 1,
      'grpc.max_receive_message_length': 16 << 20,
      ...options,
    });
  };
  afterEach(() => client.close());

  const unary = (path: string, request: Buffer, metadata = new Metadata()): Promise<Buffer> =>
    new Promise((resolve, reject) => {
      client.makeUnaryRequest(path, bytes, bytes, request, metadata, (error, response) => {
        if (response) resolve(response);
        else reject(error ?? new Error('neither an error nor an answer'));
      });
    });

  test('makes many concurrent calls with messages of all sizes', async () => {
    open();
    const sizes = [0, 1, 16_379, 16_380, 65_535, 300_000, 4 << 20];
    const calls = Array.from({ length: 200 }, (_, n) => Buffer.alloc(n % 20 === 0 ? (sizes[n / 20] ?? 5) : n, n));
    const responses = await Promise.all(calls.map((each) => unary('/test/Echo', each)));
    expect(responses.every((response, n) => response.equals(calls[n] ?? Buffer.alloc(0)))).toBe(true);
  });

  test.each([
    ['gzip', compressionAlgorithms.gzip],
    ['deflate', compressionAlgorithms.deflate],
  ])('compresses with %s', async (_name, algorithm) => {
    open({ 'grpc.default_compression_algorithm': algorithm });
    const text = Buffer.from('some words '.repeat(1_000));
    expect((await unary('/test/Echo', text)).equals(text)).toBe(true);
  });

  test('decodes an error status and message', async () => {
    open();
    const failure = (await unary('/test/Fail', Buffer.from('K\u00f6ln, 100 %\n')).catch(
      (error) => error,
    )) as ServiceError;
    expect([failure.code, failure.details]).toEqual([9, 'K\u00f6ln, 100 %\n']);
  });

  test('sends metadata with every allowed byte', async () => {
    open();
    let seen: Sent | undefined;
    server.server.register('/test/See', {
      kind: 'unary',
      onCall: (request, call) => {
        seen = call.metadata;
        call.respond(null, request);
      },
    });
    const metadata = new Metadata();
    const text = Array.from({ length: 95 }, (_, n) => String.fromCharCode(32 + n)).join('');
    metadata.set('text', `<${text}>`);
    metadata.set('some-bin', Buffer.from(Array.from({ length: 256 }, (_, n) => n)));
    await unary('/test/See', Buffer.alloc(0), metadata);
    expect(seen?.get('text')).toEqual([`<${text}>`]);
    expect(seen?.get('some-bin')).toEqual([Buffer.from(Array.from({ length: 256 }, (_, n) => n))]);
  });

  test('moves to a new connection before its stream IDs run out, and keeps its open streams', async () => {
    const sessions = recordSessions(`127.0.0.1:${server.port}`);
    // Without retries, a refused stream would fail its call.
    open({ 'grpc.enable_retries': 0 });
    const mirror = client.makeBidiStreamRequest('/test/Mirror', bytes, bytes);
    const reflect = async (text: string) => {
      mirror.write(Buffer.from(text));
      return String((await once(mirror, 'data'))[0]);
    };
    expect(await reflect('before')).toBe('before');
    leaveStreams(sessions()[0], 20);
    for (let n = 0; n < 40; n++) expect(String(await unary('/test/Echo', Buffer.from(`${n}`)))).toBe(`${n}`);
    expect(await reflect('after')).toBe('after');
    expect(sessions().map(({ destroyed }) => destroyed)).toEqual([false, false]);
    mirror.end();
    await until('the retired connection is closed', () => sessions()[0]?.destroyed);
  });

  test('streams in both directions', async () => {
    open();
    const call = client.makeBidiStreamRequest('/test/Mirror', bytes, bytes, new Metadata());
    const heard: number[] = [];
    call.on('data', (response: Buffer) => void heard.push(response.length));
    const sizes = Array.from({ length: 100 }, (_, n) => (n * 7_919) % 60_000);
    for (const size of sizes) call.write(Buffer.alloc(size));
    call.end();
    await once(call, 'end');
    expect(heard).toEqual(sizes);
  });
});

test("decodes Huffman-coded headers from Node's HTTP/2 client with every allowed byte", async () => {
  const session = connect(`http://127.0.0.1:${server.port}`);
  let seen: Sent | undefined;
  server.server.register('/test/See', {
    kind: 'unary',
    onCall: (request, call) => {
      seen = call.metadata;
      call.respond(null, request);
    },
  });
  try {
    const codes = [...Array.from({ length: 95 }, (_, n) => 32 + n), ...Array.from({ length: 128 }, (_, n) => 128 + n)];
    // Surround each byte with characters that have short codes, so that the encoder chooses Huffman coding.
    const sent = codes.map((code) => `${'0'.repeat(60)}${String.fromCharCode(code)}0`);
    for (let at = 0; at < sent.length; at += 20) {
      const call = session.request({
        ':method': 'POST',
        ':path': '/test/See',
        'content-type': 'application/grpc',
        ...Object.fromEntries(sent.slice(at, at + 20).map((value, n) => [`header-${n}`, value])),
      });
      call.end(message(Buffer.from('x')));
      call.resume();
      await once(call, 'end');
      for (const [n, value] of sent.slice(at, at + 20).entries()) expect(seen?.get(`header-${n}`)).toEqual([value]);
    }
  } finally {
    session.destroy();
  }
});

test('serves h2load, if it is installed', async ({ skip }) => {
  const run = promisify(execFile);
  const there = await run('h2load', ['--version']).catch(() => undefined);
  if (!there) skip('h2load is not installed');
  const directory = await mkdtemp(join(tmpdir(), 'quorate-h2load-'));
  try {
    const body = join(directory, 'body');
    await writeFile(body, message(Buffer.alloc(100)));
    const flags = ['-n', '2000', '-c', '4', '-m', '16', '-H', 'content-type: application/grpc', '-H', 'te: trailers'];
    const { stdout } = await run('h2load', [...flags, '-d', body, `http://127.0.0.1:${server.port}/test/Echo`]);
    expect(stdout).toContain('2000 succeeded, 0 failed, 0 errored, 0 timeout');
  } finally {
    await rm(directory, { recursive: true });
  }
});
