/** Scriptable fake members that can respond, reject, hang, break a stream, and restart on the same port. */
import {
  Metadata,
  Server,
  ServerCredentials,
  type ServerDuplexStream,
  type ServerUnaryCall,
  type ServerWritableStream,
  type sendUnaryData,
} from '@grpc/grpc-js';
import { type Code, type Reason, reasons } from '../../src/base/errors.js';
import { connectWith, type QuorateClient } from '../../src/client/client.js';
import type { ConnectOptions, Tuning } from '../../src/client/options.js';
import {
  type BulkWriteRequest,
  type BulkWriteResponseIn,
  bulkService,
  type KeepAliveRequest,
  type KeepAliveResponseIn,
  registryService,
} from '../../src/wire/proto/gen/quorate.js';
import { ErrorInfo, RetryInfo, Status } from '../../src/wire/proto/gen/rpc.js';
import type { Method } from '../../src/wire/proto/schema.js';
import { freePort } from '../support/ports.js';

/** A unary call received by a fake member. */
export interface FakeCall<Res extends object> {
  respond(response: Res): void;
  reject(reason: Reason | string, code?: Code, metadata?: Record<string, string>): void;
  /** Fails like a transport error, with a status code but no error details. */
  fail(code: number, text: string): void;
  readonly cancelled: boolean;
  /** The time until the caller's deadline, in milliseconds. */
  readonly timeLeftMs: number;
  readonly authorization: string | undefined;
}

/** A server stream of a fake member. */
export interface FakeStream<Res extends object> {
  send(response: Res): void;
  /** False while the client applies backpressure. */
  readonly ready: boolean;
  end(): void;
  reject(reason: Reason | string): void;
  /** Fails as a proxy does, with a status code but no error details. */
  fail(code: number, text: string): void;
  /** Aborts the stream as a lost connection would. */
  cut(): void;
  readonly cancelled: boolean;
}

export type FakeKeepAlive = ServerDuplexStream<KeepAliveRequest, KeepAliveResponseIn>;

/** The response side of a bulk write stream. */
export interface FakeBulk {
  respond(response: BulkWriteResponseIn): void;
  reject(reason: Reason): void;
  cut(): void;
}

export class FakeMember {
  private server: Server | undefined;
  private port = 0;
  private host = '127.0.0.1';
  private readonly registrations: ((server: Server) => void)[] = [];
  /** Handlers by RPC path. A new handler replaces the previous one. */
  private readonly handlers = new Map<string, unknown>();

  static async start(host = '127.0.0.1', port?: number): Promise<FakeMember> {
    const member = new FakeMember();
    member.host = host;
    // A reserved port, so that no other test's server answers on it while this member is killed.
    member.port = port ?? (await freePort());
    await member.listen();
    return member;
  }

  get address(): string {
    return `${this.host}:${this.port}`;
  }

  /** Starts the server, or restarts it on the same port. */
  async listen(): Promise<void> {
    const server = new Server();
    for (const register of this.registrations) register(server);
    this.server = server;
    await new Promise<void>((resolve, reject) => {
      server.bindAsync(this.address, ServerCredentials.createInsecure(), (error) => {
        if (error) reject(error);
        else resolve();
      });
    });
  }

  /** Ends all connections and refuses new ones. */
  kill(): void {
    this.server?.forceShutdown();
    this.server = undefined;
  }

  onUnary<Req extends object, Res extends object>(
    method: Method<object, Req, Res, object>,
    handler: (request: Req, call: FakeCall<Res>) => void,
  ): void {
    this.serve(method.path, handler, (server) => {
      server.register<Req, Res>(
        method.path,
        (call: ServerUnaryCall<Req, Res>, done: sendUnaryData<Res>) => {
          const current = this.handlers.get(method.path) as typeof handler;
          current(call.request, {
            respond: (response) => done(null, response),
            reject: (reason, code, metadata) => done(errorStatus(reason, code, metadata)),
            fail: (code, details) => done({ code, details }),
            get cancelled() {
              return call.cancelled;
            },
            timeLeftMs: Number(call.getDeadline()) - Date.now(),
            authorization: call.metadata.get('authorization')[0]?.toString(),
          });
        },
        method.response.encode,
        method.request.decode,
        'unary',
      );
    });
  }

  onStream<Req extends object, Res extends object>(
    method: Method<object, Req, Res, object>,
    handler: (request: Req, stream: FakeStream<Res>) => void,
  ): void {
    this.serve(method.path, handler, (server) => {
      server.register<Req, Res>(
        method.path,
        (call: ServerWritableStream<Req, Res>) => {
          const current = this.handlers.get(method.path) as typeof handler;
          call.on('error', () => {});
          current(call.request, {
            send: (response) => void call.write(response),
            get ready() {
              return !call.writableNeedDrain;
            },
            end: () => call.end(),
            reject: (reason) => call.emit('error', errorStatus(reason)),
            fail: (code, details) => call.emit('error', { code, details }),
            cut: () => call.emit('error', { code: 14, details: 'cut' }),
            get cancelled() {
              return call.cancelled;
            },
          });
        },
        method.response.encode,
        method.request.decode,
        'serverStream',
      );
    });
  }

  onKeepAlive(handler: (request: KeepAliveRequest, stream: FakeKeepAlive) => void): void {
    const method = registryService.keepAlive;
    this.serve(method.path, handler, (server) => {
      server.register<KeepAliveRequest, KeepAliveResponseIn>(
        method.path,
        (stream: FakeKeepAlive) => {
          stream.on('error', () => {});
          stream.on('end', () => stream.end());
          stream.on('data', (request: KeepAliveRequest) => {
            const current = this.handlers.get(method.path) as typeof handler;
            current(request, stream);
          });
        },
        method.response.encode,
        method.request.decode,
        'bidi',
      );
    });
  }

  onBulk(handler: (request: BulkWriteRequest, stream: FakeBulk) => void): void {
    const method = bulkService.write;
    this.serve(method.path, handler, (server) => {
      server.register<BulkWriteRequest, BulkWriteResponseIn>(
        method.path,
        (stream: ServerDuplexStream<BulkWriteRequest, BulkWriteResponseIn>) => {
          stream.on('error', () => {});
          stream.on('end', () => stream.end());
          // Ignore requests that arrive after the status was sent.
          let over = false;
          const fail = (error: object): void => {
            over = true;
            stream.emit('error', error);
          };
          const fake: FakeBulk = {
            respond: (response) => void stream.write(response),
            reject: (reason) => fail(errorStatus(reason)),
            cut: () => fail({ code: 14, details: 'cut' }),
          };
          stream.on('data', (request: BulkWriteRequest) => {
            const current = this.handlers.get(method.path) as typeof handler;
            if (!over) current(request, fake);
          });
        },
        method.response.encode,
        method.request.decode,
        'bidi',
      );
    });
  }

  private serve(path: string, handler: unknown, register: (server: Server) => void): void {
    const known = this.handlers.has(path);
    this.handlers.set(path, handler);
    if (known) return;
    this.registrations.push(register);
    if (this.server) register(this.server);
  }
}

function errorStatus(
  reason: string,
  code = reasons[reason as Reason] as number,
  metadata: Record<string, string> = {},
) {
  const info = ErrorInfo.encode({ reason, domain: 'quorate', metadata });
  const rich = [{ type_url: 'type.googleapis.com/google.rpc.ErrorInfo', value: info }];
  const ms = Number(metadata.retryAfterMs ?? 0);
  const retry = { seconds: Math.floor(ms / 1_000), nanos: (ms % 1_000) * 1e6 };
  if (ms > 0)
    rich.push({ type_url: 'type.googleapis.com/google.rpc.RetryInfo', value: RetryInfo.encode({ retryDelay: retry }) });
  const details = Status.encode({ code, message: reason, details: rich });
  const trailer = new Metadata();
  trailer.set('grpc-status-details-bin', details);
  return { code, details: `refused: ${reason}`, metadata: trailer };
}

/**
 * Short delays for tests. Hedging and silence timeouts are effectively off, so that a slow host does not look like a
 * hung member.
 */
export const fastTuning: Partial<Tuning> = {
  hedgeAfterMs: 60_000,
  sweepMs: 5,
  backoffStartMs: 1,
  backoffCapMs: 10,
  watchQuietMs: 60_000,
  leaderContactLimitMs: 5_000,
  aheadLimitMs: 60,
  keepAliveTimeoutMs: 60_000,
  closeMs: 500,
  reconnectStartMs: 5,
  reconnectCapMs: 20,
  redialWaitMs: 60_000,
};

/** A set of fake members and their clients. stop() shuts down all of them. */
export class FakeCluster {
  readonly members: FakeMember[] = [];
  private readonly clients: QuorateClient[] = [];

  static async start(size: number): Promise<FakeCluster> {
    const cluster = new FakeCluster();
    for (let i = 0; i < size; i++) cluster.members.push(await FakeMember.start());
    return cluster;
  }

  member(position: number): FakeMember {
    const member = this.members[position];
    if (!member) throw new RangeError(`no fake member ${position}`);
    return member;
  }

  /** Creates a client that starts with member 0. */
  client(options: Partial<ConnectOptions> = {}, tuning: Partial<Tuning> = {}): QuorateClient {
    const endpoints = this.members.map((member) => member.address);
    const client = connectWith({ endpoints, random: beginFirst(), ...options }, { ...fastTuning, ...tuning });
    this.clients.push(client);
    return client;
  }

  async stop(): Promise<void> {
    await Promise.all(this.clients.map((client) => client.close()));
    for (const member of this.members) member.kill();
  }
}

/** Returns a fake random source that selects member 0 and then makes each backoff half of its maximum. */
function beginFirst(): () => number {
  let begun = false;
  return () => {
    if (begun) return 0.5;
    begun = true;
    return 0;
  };
}
