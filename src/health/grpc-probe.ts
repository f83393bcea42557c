/**
 * The health protocol of gRPC over HTTP/2 itself. grpc-js would do, were it not that it never gives up a connection on which the other side accepts and says
 * nothing: every probe of a stopped process would cost this member a socket.
 */

import {
  type ClientHttp2Session,
  constants,
  type IncomingHttpHeaders,
  type IncomingHttpStatusHeader,
} from 'node:http2';
import { present } from '../base/assert.js';
import { limits } from '../base/limits.js';
import { load } from '../base/load.js';
import { percentDecoded } from '../grpc/answer.js';
import { type Check, checkedAddress } from './check.js';
import type { Dialer } from './dialer.js';
import { openSession } from './http2-session.js';
import { connectionEnded, failed, type Probe, type ProbeResult, passed, unguarded } from './probe.js';

/** Before each message: whether it is compressed, and its length. */
const frameHeadBytes = 5;

interface Connection {
  readonly session: ClientHttp2Session;
  error: Error | undefined;
  /** A probe was answered on it. */
  used: boolean;
}

/** What has come of an answer. */
interface Answer {
  headers: IncomingHttpHeaders & IncomingHttpStatusHeader;
  trailers: IncomingHttpHeaders;
  readonly chunks: Buffer[];
  bytes: number;
  error: Error | undefined;
}

/** `grpc.health.v1.Health/Check`; passes with SERVING. The connection is kept while it works. */
export class GrpcProbe implements Probe {
  private connection: Connection | undefined;

  constructor(
    private readonly check: Check & { readonly kind: 'grpc' },
    readonly dialer: Dialer,
  ) {}

  run(done: (result: ProbeResult) => void, guard = unguarded): () => void {
    let over = false;
    const ask = () => {
      const connection = this.connect();
      this.ask(
        connection,
        guard((answer: Answer) => {
          if (over) return;
          const result = resultIn(answer);
          if (result) {
            over = true;
            connection.used = true;
            if (this.check.reconnects) this.drop(connection);
            done(result);
            return;
          }
          this.drop(connection);
          // Servers end connections that were idle for long: that says nothing about them.
          if (connection.used) ask();
          else {
            over = true;
            const error = connection.error ?? answer.error;
            done(error ? this.dialer.resultOf(error) : connectionEnded);
          }
        }),
      );
    };
    ask();
    return () => {
      over = true;
      this.close();
    };
  }

  close(): void {
    if (this.connection) this.drop(this.connection);
  }

  private connect(): Connection {
    const { connection: kept, check } = this;
    // One that has just broken says so a little later, and takes no requests meanwhile.
    if (kept && !kept.session.closed && !kept.session.destroyed) return kept;
    const session = openSession(check, this.dialer);
    const connection: Connection = { session, error: undefined, used: false };
    this.connection = connection;
    session.on('error', (error) => {
      connection.error = error;
    });
    const leave = () => {
      if (this.connection === connection) this.connection = undefined;
    };
    session.on('close', leave);
    session.on('goaway', () => {
      leave();
      session.close();
    });
    return connection;
  }

  private drop(connection: Connection): void {
    if (this.connection === connection) this.connection = undefined;
    connection.session.destroy();
  }

  private ask({ session }: Connection, done: (answer: Answer) => void): void {
    const answer: Answer = { headers: {}, trailers: {}, chunks: [], bytes: 0, error: undefined };
    const { path, requestSerialize } = protocol();
    const stream = session.request({
      ':method': 'POST',
      ':authority': checkedAddress(this.check),
      ':path': path,
      'content-type': 'application/grpc',
      te: 'trailers',
      'user-agent': 'quorate-health',
    });
    stream.on('response', (headers) => {
      answer.headers = headers;
    });
    stream.on('trailers', (trailers) => {
      answer.trailers = trailers;
    });
    stream.on('data', (chunk: Buffer) => {
      answer.bytes += chunk.length;
      if (answer.bytes <= limits.healthBodyBytes) answer.chunks.push(chunk);
      else stream.close(constants.NGHTTP2_CANCEL);
    });
    stream.on('error', (error) => {
      answer.error = error;
    });
    // What the connection has to say of its end comes in the same turn.
    stream.on('close', () => setImmediate(done, answer));
    stream.end(frame(requestSerialize({ service: this.check.service })));
  }
}

/** How the protocol asks, and what it answers. */
function protocol() {
  const { service } = load('grpc-health-check') as typeof import('grpc-health-check');
  return present(service.Check, 'the health protocol has Check');
}

/** A status by its name, such as UNAVAILABLE. */
function nameOf(code: string): string {
  const { status } = load('@grpc/grpc-js') as typeof import('@grpc/grpc-js');
  return status[Number(code)] ?? code;
}

function frame(message: Buffer): Buffer {
  const head = Buffer.alloc(frameHeadBytes);
  head.writeUInt32BE(message.length, 1);
  return Buffer.concat([head, message]);
}

/** Undefined: there is no whole answer. */
function resultIn({ headers, trailers, chunks, bytes }: Answer): ProbeResult | undefined {
  const { ':status': httpStatus } = headers;
  if (httpStatus === undefined) return undefined;
  if (httpStatus !== 200) return failed(`answers ${httpStatus} of HTTP`);
  if (bytes > limits.healthBodyBytes) return failed('the answer is too long');
  const { 'grpc-status': code, 'grpc-message': text } = 'grpc-status' in trailers ? trailers : headers;
  if (code === undefined) return undefined;
  if (code !== '0') return failed(`answers ${nameOf(String(code))}${text ? `: ${percentDecoded(String(text))}` : ''}`);
  const said = servingStatus(Buffer.concat(chunks));
  return said === 'SERVING' ? passed : failed(`answers ${said}`);
}

/** The status by its name in the protocol. */
function servingStatus(body: Buffer): string {
  if (body.length < frameHeadBytes || body[0] !== 0) return 'something else';
  try {
    const answer: unknown = protocol().responseDeserialize(
      body.subarray(frameHeadBytes, frameHeadBytes + body.readUInt32BE(1)),
    );
    return typeof answer === 'object' && answer && 'status' in answer ? String(answer.status) : 'something else';
  } catch {
    return 'something else';
  }
}
