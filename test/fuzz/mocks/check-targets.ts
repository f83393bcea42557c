/** The services that health checks probe: one port for HTTP and TCP, one for gRPC. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer as createHttp2Server, type ServerHttp2Stream } from 'node:http2';
import { createServer, type Socket } from 'node:net';
import fc from 'fast-check';
import { abridged } from '../failure.js';
import { corrupt, corruption } from '../mutations.js';
import { oddNumber, oddText } from '../odd-values.js';
import type { TargetGuard } from '../targets.js';
import { toBytes, toText } from '../value.js';
import { frame } from '../wire/grpc.js';
import { checkReply, type Ending, encodeReply, finish, mostly } from './http-replies.js';
import { cycle, listen } from './mock-server.js';

/** Checks of the path `/reply/N` always get reply N. */
export const scriptedReplies = 150;

const headerText = oddText.map((text) => text.replace(/[^ -~]/g, '%ff').slice(0, 1_000));
const grpcReply = fc.record({
  status: mostly(200, fc.constantFrom(204, 302, 404, 503)),
  contentType: mostly('application/grpc', headerText),
  /** HealthCheckResponse.status; 1 is SERVING. */
  serving: mostly(1, fc.nat(255), 1),
  messages: mostly(1, fc.constantFrom(0, 2, 1_000)),
  corruption: mostly(undefined, corruption, 2),
  code: mostly('0', fc.oneof(oddNumber.map(toText), headerText), 2),
  details: headerText,
  ending: mostly('trailers', fc.constantFrom('no trailers', 'reset', 'goaway', 'stall'), 2),
});
type GrpcReply = typeof grpcReply extends fc.Arbitrary<infer Reply> ? Reply : never;

/** An HTTP/2 frame of any type, after the empty SETTINGS frame with which a server begins. */
const http2Frames = fc
  .tuple(fc.nat(10), fc.nat(255), fc.nat(3), fc.uint8Array({ maxLength: 12 }))
  .map(([type, flags, stream, payload]) =>
    Buffer.of(...[0, 0, 0, 4, 0, 0, 0, 0, 0], ...[0, 0, payload.length, type, flags, 0, 0, 0, stream], ...payload),
  );
const noise = fc.tuple(fc.oneof(http2Frames, oddText.map(toBytes)), fc.constantFrom<Ending>('close', 'reset', 'stall'));

export interface CheckTargets {
  /** The scripted replies that no health check has requested yet. */
  readonly unasked: ReadonlySet<number>;
  close(): void;
}

export interface CheckTargetOptions {
  readonly seed: number;
  readonly port: number;
  readonly grpcPort: number;
  readonly guard: TargetGuard;
  readonly onReply: (reply: string) => void;
}

export async function startCheckTargets(options: CheckTargetOptions): Promise<CheckTargets> {
  const { seed, port, grpcPort, guard, onReply } = options;
  const sampling = { seed, numRuns: scriptedReplies, unbiased: true };
  const encoded = fc
    .tuple(checkReply, oddText)
    .map(([reply, body]) => ({ bytes: encodeReply(reply, toBytes(body), port), ending: reply.ending }));
  const replies = fc.sample(
    encoded.filter(({ bytes }) => guard.allowsReply(bytes)),
    sampling,
  );
  const [anyReply, anyNoise] = [cycle(replies), cycle(fc.sample(noise, sampling))];
  const anyGrpcReply = cycle(fc.sample(grpcReply, sampling));
  const unrequested = new Set(replies.keys());

  const respond = (socket: Socket, request: string): void => {
    // TLS and gRPC checks come here too.
    if (!/ HTTP\/1\.1\r\n/.test(request)) {
      finish(socket, ...anyNoise.next().value);
      return;
    }
    const number = Number(/^GET \/reply\/(\d+) /.exec(request)?.[1]);
    unrequested.delete(number);
    const { bytes, ending } = replies[number] ?? anyReply.next().value;
    onReply(`check target: ${abridged(JSON.stringify(bytes.toString('latin1')), 300)}, then ${ending}`);
    finish(socket, bytes, ending);
  };
  const server = createServer((socket) => socket.once('data', (chunk) => respond(socket, chunk.toString('latin1'))));
  const grpcServer = createHttp2Server().on('stream', (stream) => respondGrpc(stream, anyGrpcReply.next().value));
  const closers = [await listen(server, port), await listen(grpcServer, grpcPort)];
  // Bind the same ports for UDP, so that UDP checks reach only the fuzzer.
  for (const udpPort of [port, grpcPort]) {
    const sink = createSocket('udp4');
    await once(sink.bind(udpPort, '127.0.0.1'), 'listening');
    closers.push(() => sink.close());
  }
  return {
    unasked: unrequested,
    close() {
      for (const close of closers) close();
    },
  };
}

function respondGrpc(stream: ServerHttp2Stream, reply: GrpcReply): void {
  const { status, contentType, serving, messages, code, details, ending } = reply;
  stream.on('error', () => {}).resume();
  if (stream.destroyed || stream.closed) return;
  stream.respond({ ':status': status, 'content-type': contentType }, { waitForTrailers: ending === 'trailers' });
  // Node ends the stream by itself after a status that has no body.
  if (stream.writableEnded) return;
  stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': code, 'grpc-message': details }));
  const body = Buffer.concat(Array.from({ length: messages }, () => frame(Buffer.of(8, serving))));
  stream.write(corrupt(body, reply.corruption));
  if (ending === 'reset') stream.destroy(new Error('reset'));
  else if (ending === 'goaway') stream.session?.destroy(new Error('goaway'));
  else if (ending !== 'stall') stream.end();
}
