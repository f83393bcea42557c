import { connect, createServer, type Server, Socket } from 'node:net';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { FrameType } from '../../../src/net/grpc/frames.js';
import { Output } from '../../../src/net/grpc/output.js';
import { until } from '../../support/until.js';
import { frame, word } from './raw-client.js';

/** Connected socket pairs that record the bytes received at the server end. */
class Pairs {
  private readonly server: Server = createServer((socket) => this.accept(socket));
  private readonly clients: Socket[] = [];
  readonly received: Buffer[][] = [];

  async open(count: number): Promise<Socket[]> {
    await new Promise<void>((resolve) => this.server.listen(0, '127.0.0.1', resolve));
    const address = this.server.address();
    const port = typeof address === 'object' && address ? address.port : 0;
    for (let n = 0; n < count; n++) {
      const client = connect({ port, host: '127.0.0.1' });
      client.on('error', () => {});
      this.clients.push(client);
      await until('it is accepted', () => this.received.length === n + 1);
    }
    return this.clients;
  }

  bytes(n: number): Buffer {
    return Buffer.concat(this.received[n] ?? []);
  }

  close(): void {
    for (const client of this.clients) client.destroy();
    this.server.close();
  }

  private accept(socket: Socket): void {
    const chunks: Buffer[] = [];
    this.received.push(chunks);
    socket.on('error', () => {});
    socket.on('data', (chunk: Buffer) => void chunks.push(chunk));
  }
}

let pairs: Pairs;
beforeEach(() => {
  pairs = new Pairs();
});
afterEach(() => pairs.close());

function randomOf(seed: number): (max: number) => number {
  let state = seed;
  return (max) => {
    state = (Math.imul(state, 1_103_515_245) + 12_345) & 0x7fff_ffff;
    return (state >> 8) % max;
  };
}

describe('connection output', () => {
  test.each([1, 2, 3])('is never mixed up between concurrent connections (seed %i)', async (seed) => {
    const random = randomOf(seed);
    const outputs = (await pairs.open(5)).map((socket) => new Output(socket));
    const expected = outputs.map((): Buffer[] => []);
    for (let round = 0; round < 1_500; round++) {
      const n = random(outputs.length);
      const output = outputs[n];
      const sent = expected[n];
      if (!output || !sent) continue;
      const size = [random(30), random(600), random(5_000), random(20_000)][random(4)] ?? 0;
      const payload = Buffer.alloc(size, round);
      switch (random(5)) {
        case 0:
          output.message(0, round, payload);
          sent.push(frame(FrameType.DATA, 0, round, Buffer.concat([Buffer.of(0), word(size), payload])));
          break;
        case 1:
          output.windowUpdate(round, size);
          sent.push(frame(FrameType.WINDOW_UPDATE, 0, round, word(size)));
          break;
        case 2:
          output.flush();
          break;
        default:
          output.frame(FrameType.DATA, 1, round, payload.subarray(0, 16_384));
          sent.push(frame(FrameType.DATA, 1, round, payload.subarray(0, 16_384)));
      }
      if (random(20) === 0) await new Promise((resolve) => setImmediate(resolve));
    }
    for (const [n, parts] of expected.entries()) {
      const whole = Buffer.concat(parts);
      await until('all has arrived', () => pairs.bytes(n).length === whole.length);
      expect(pairs.bytes(n).equals(whole)).toBe(true);
    }
  });

  test('uses one socket write per event loop turn', async () => {
    const [socket] = await pairs.open(1);
    if (!socket) throw new Error('no socket');
    const write = vi.spyOn(socket, 'write');
    const output = new Output(socket);
    for (let n = 0; n < 100; n++) output.message(0, 1, Buffer.alloc(40));
    expect(write).not.toHaveBeenCalled();
    expect(output.waiting).toBe(100 * 54);
    await new Promise((resolve) => setImmediate(resolve));
    // In the first turn, the output has no size estimate yet.
    expect(write.mock.calls.length).toBeLessThan(15);
    write.mockClear();
    for (let n = 0; n < 100; n++) output.message(0, 1, Buffer.alloc(40));
    await new Promise((resolve) => setImmediate(resolve));
    expect(write).toHaveBeenCalledTimes(1);
  });

  test('splits a large header block into CONTINUATION frames', async () => {
    const [socket] = await pairs.open(1);
    if (!socket) throw new Error('no socket');
    const output = new Output(socket);
    const block = Buffer.from(Array.from({ length: 40_000 }, (_, n) => n & 0xff));
    output.headers(1, 3, block);
    output.headers(1, 5, block.subarray(0, 16_384));
    const expected = Buffer.concat([
      frame(FrameType.HEADERS, 1, 3, block.subarray(0, 16_384)),
      frame(FrameType.CONTINUATION, 0, 3, block.subarray(16_384, 32_768)),
      frame(FrameType.CONTINUATION, 4, 3, block.subarray(32_768)),
      frame(FrameType.HEADERS, 5, 5, block.subarray(0, 16_384)),
    ]);
    await until('all has arrived', () => pairs.bytes(0).length === expected.length);
    expect(pairs.bytes(0).equals(expected)).toBe(true);
  });

  test('is discarded after the socket has ended', async () => {
    const [socket] = await pairs.open(1);
    if (!socket) throw new Error('no socket');
    const failures: unknown[] = [];
    socket.on('error', (error) => failures.push(error));
    const output = new Output(socket);
    output.windowUpdate(1, 1);
    output.flush();
    socket.end();
    output.message(0, 1, Buffer.alloc(10_000));
    output.flush();
    socket.destroy();
    output.windowUpdate(1, 1);
    await new Promise((resolve) => setImmediate(resolve));
    expect(failures).toEqual([]);
    expect(output.waiting).toBe(0);
  });
});

test('an idle connection holds no send buffer', async () => {
  // Each connection last writes while a different shared buffer is current.
  const outputs = Array.from({ length: 60 }, () => new Output(sink()));
  const busy = new Output(sink());
  const before = process.memoryUsage().arrayBuffers;
  for (const output of outputs) {
    output.windowUpdate(0, 1);
    output.flush();
    for (let n = 0; n < 100; n++) {
      busy.frame(FrameType.DATA, 0, 1, Buffer.alloc(4_000));
      busy.flush();
    }
  }
  // If idle connections pinned their buffers, sixty 256 KiB buffers would survive every GC.
  await until('the memory is given back', () => {
    new Array(1_000_000).fill({}).map(() => ({}));
    return process.memoryUsage().arrayBuffers - before < 8 << 20;
  });
  expect(outputs.every(({ waiting }) => waiting === 0)).toBe(true);
});

/** Returns a socket that discards all writes. */
function sink(): Socket {
  const socket = new Socket();
  socket.write = () => true;
  Object.defineProperty(socket, 'writable', { value: true });
  return socket;
}
