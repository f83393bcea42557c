/** A randomized test of many concurrent calls on one connection, with random sizes, small windows and cancellations. */
import { afterEach, beforeEach, expect, test } from 'vitest';
import { ErrorCode, Flag, FrameType, preface, Setting } from '../../../src/net/grpc/frames.js';
import { OK } from '../../../src/net/grpc/status.js';
import { TestGrpcServer } from '../../support/grpc-server.js';
import { chosenSeeds, noteSeed, seedRange } from '../../support/seeds.js';
import { until } from '../../support/until.js';
import { TestMethods } from './methods.js';
import { type Frame, frame, headers, message, RawClient, settings, word } from './raw-client.js';

let server: TestGrpcServer;
let client: RawClient;
beforeEach(async () => {
  server = await TestGrpcServer.start();
  new TestMethods(server.server);
});
afterEach(() => {
  client.close();
  server.stop();
});

function randomOf(seed: number): (max: number) => number {
  let state = seed * 7_919 + 1;
  return (max) => {
    state = (Math.imul(state, 1_103_515_245) + 12_345) & 0x7fff_ffff;
    return (state >> 8) % max;
  };
}

interface Planned {
  readonly stream: number;
  readonly sent: readonly Buffer[];
  /** The frames that remain to be sent, in order. */
  readonly frames: Buffer[];
  cancelled: boolean;
}

test.each(chosenSeeds(seedRange(1, 6)))(
  'random concurrent calls respect flow control and echo correctly (seed %i)',
  async (seed) => {
    noteSeed(seed);
    const random = randomOf(seed);
    let initialWindow = random(3) === 0 ? 65_535 : 1 + random(3_000);
    client = await RawClient.open(
      server.port,
      Buffer.concat([preface, settings([Setting.INITIAL_WINDOW_SIZE, initialWindow])]),
    );
    const plan = (n: number): Planned => {
      const stream = 2 * n + 1;
      const unary = random(2) === 0;
      const count = unary ? 1 : random(12);
      const sent = Array.from({ length: count }, () => {
        const size = [random(50), random(3_000), random(60_000)][random(3)] ?? 0;
        return Buffer.alloc(size, 1 + random(255));
      });
      const frames = [headers(stream, unary ? '/test/Echo' : '/test/Mirror')];
      const whole = Buffer.concat(sent.map((each) => message(each)));
      for (let at = 0; at < whole.length; ) {
        const piece = whole.subarray(at, at + 1 + random(random(2) === 0 ? 16_384 : 300));
        const padding = random(10);
        frames.push(
          random(4) === 0
            ? frame(
                FrameType.DATA,
                Flag.PADDED,
                stream,
                Buffer.concat([Buffer.of(padding), piece.subarray(0, 16_000), Buffer.alloc(padding)]),
              )
            : frame(FrameType.DATA, 0, stream, piece.subarray(0, 16_000)),
        );
        at += Math.min(piece.length, 16_000);
      }
      frames.push(frame(FrameType.DATA, Flag.END_STREAM, stream));
      return { stream, sent, frames, cancelled: false };
    };
    const calls = Array.from({ length: 60 }, (_, n) => plan(n));

    // The client's view of the flow control windows, which the server must never exceed.
    let connectionRoom = 65_535;
    /** True once the initial window has shrunk, which the server may not have seen yet. */
    let shrunk = false;
    const room = new Map<number, number>();
    let seen = 0;
    const account = (): void => {
      for (; seen < client.frames.length; seen++) {
        const { type, stream, payload }: Frame = client.frames[seen] ?? {
          type: -1,
          flags: 0,
          stream: 0,
          payload: Buffer.alloc(0),
        };
        if (type !== FrameType.DATA) continue;
        connectionRoom -= payload.length;
        room.set(stream, (room.get(stream) ?? 0) - payload.length);
        expect(connectionRoom).toBeGreaterThanOrEqual(0);
        if (!shrunk) expect(room.get(stream)).toBeGreaterThanOrEqual(0);
      }
    };

    let begun = 0;
    const step = (): boolean => {
      // HEADERS frames are sent in stream ID order. All other frames interleave randomly.
      const open = calls.slice(0, begun).filter(({ frames }) => frames.length > 0);
      if (begun < calls.length && (open.length === 0 || random(4) === 0)) {
        const call = calls[begun++];
        const first = call?.frames.shift();
        if (call && first) {
          room.set(call.stream, initialWindow);
          client.send(first);
        }
      } else {
        const call = open[random(open.length)];
        const next = call?.frames.shift();
        if (call && next) client.send(next);
        if (call && random(150) === 0) {
          call.frames.length = 0;
          call.cancelled = true;
          client.send(frame(FrameType.RST_STREAM, 0, call.stream, word(ErrorCode.CANCEL)));
        }
      }
      account();
      const bytes = 1 + random(20_000);
      switch (random(8)) {
        case 0:
          connectionRoom += bytes;
          client.send(frame(FrameType.WINDOW_UPDATE, 0, 0, word(bytes)));
          break;
        case 1: {
          const call = calls[random(Math.max(1, begun))];
          if (!call || !room.has(call.stream)) break;
          room.set(call.stream, (room.get(call.stream) ?? 0) + bytes);
          client.send(frame(FrameType.WINDOW_UPDATE, 0, call.stream, word(bytes)));
          break;
        }
        case 2: {
          if (random(20) > 0) break;
          const next = random(5_000);
          shrunk ||= next < initialWindow;
          for (const [stream, left] of room) room.set(stream, left + next - initialWindow);
          initialWindow = next;
          client.send(settings([Setting.INITIAL_WINDOW_SIZE, next]));
          break;
        }
        default:
      }
      return begun === calls.length && calls.every(({ frames }) => frames.length === 0);
    };
    for (let n = 0; !step(); n++) if (n % 50 === 0) await new Promise((resolve) => setImmediate(resolve));
    await client.settled();
    account();
    // In-flight data may have overdrawn a shrunken window. Both sides are now in sync.
    const before = client.frames.length;
    await client.settled();
    expect(client.frames.slice(before).filter(({ type }) => type === FrameType.DATA)).toEqual([]);

    client.send(frame(FrameType.WINDOW_UPDATE, 0, 0, word(1 << 30)));
    for (const { stream, cancelled } of calls)
      if (!cancelled) client.send(frame(FrameType.WINDOW_UPDATE, 0, stream, word(1 << 30)));
    for (const { stream, sent, cancelled } of calls) {
      if (cancelled) continue;
      expect(await client.trailers(stream)).toMatchObject({ status: String(OK) });
      const got = client.messages(stream);
      expect(got.map(({ length }) => length)).toEqual(sent.map(({ length }) => length));
      expect(Buffer.concat(got).equals(Buffer.concat(sent))).toBe(true);
    }
    expect(client.frames.some(({ type }) => type === FrameType.GOAWAY)).toBe(false);
    expect(server.bugs).toEqual([]);
    client.close();
    await until('the server has let go', () => !server.holds(client));
  },
);
