/** A thin grpc-js client for protocol tests, without retries or other client logic. */
import {
  type CallOptions,
  Client,
  type ClientDuplexStream,
  type ClientReadableStream,
  credentials,
  Metadata,
  type ServiceError,
} from '@grpc/grpc-js';
import { ComponentRunner } from '../../src/base/components.js';
import { type Log, silentLog } from '../../src/base/log.js';
import { type ApiOptions, assembleApi } from '../../src/member/api.js';
import { Connections } from '../../src/net/connections/connections.js';
import { PasswordHasher } from '../../src/server/auth/password-hasher.js';
import { ServiceIndex } from '../../src/server/registry/service-index.js';
import { ErrorInfo, Status } from '../../src/wire/proto/gen/rpc.js';
import type { Method } from '../../src/wire/proto/schema.js';
import { FakeReplica } from '../support/fake-replica.js';

/** The gRPC status of a failed call. */
export interface WireError {
  readonly code: number;
  readonly text: string;
  /** Undefined if the status has no Quorate error details. */
  readonly reason: string | undefined;
  readonly metadata: Readonly<Record<string, string>>;
}

const bytes = (buffer: Buffer): Buffer => buffer;

export class ApiClient {
  private readonly client: Client;

  /** @param ca enables TLS */
  constructor(port: number, ca?: Buffer) {
    const security = ca ? credentials.createSsl(ca) : credentials.createInsecure();
    this.client = new Client(`127.0.0.1:${port}`, security, {
      // Node.js rejects an IP address as the server name.
      ...(ca && { 'grpc.ssl_target_name_override': 'localhost' }),
      'grpc.use_local_subchannel_pool': 1,
      'grpc.max_receive_message_length': 16 << 20,
    });
  }

  /** Rejects with a WireError. */
  async call<Req extends object, Res extends object>(
    method: Method<Req, object, object, Res>,
    request: Req,
    options: CallOptions = {},
    metadata = new Metadata(),
  ): Promise<Res> {
    const bytesOfResponse = await this.send(method.path, method.request.encode(request), options, () => {}, metadata);
    return method.response.decode(bytesOfResponse);
  }

  /** Sends raw bytes to any path. `onStarted` receives a function that cancels the call. */
  send(
    path: string,
    request: Buffer,
    options: CallOptions = {},
    onStarted: (cancel: () => void) => void = () => {},
    metadata = new Metadata(),
  ): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      const call = this.client.makeUnaryRequest(
        path,
        bytes,
        bytes,
        request,
        metadata,
        options,
        (error: ServiceError | null, response?: Buffer) => {
          if (error) reject(wireError(error));
          else resolve(response ?? Buffer.alloc(0));
        },
      );
      onStarted(() => call.cancel());
    });
  }

  /** Makes a call that must fail and returns its error. */
  async failure<Req extends object>(
    method: Method<Req, object, object, object>,
    request: Req,
    options: CallOptions = {},
    metadata = new Metadata(),
  ): Promise<WireError> {
    try {
      await this.call(method, request, options, metadata);
    } catch (error) {
      return error as WireError;
    }
    throw new Error('the call did not fail');
  }

  /**
   * Like `failure`, with a deadline that only the member enforces. The member responds just before the deadline, which
   * on a busy host could be too late for a client-side timer.
   */
  failureWithin<Req extends object>(
    ms: number,
    method: Method<Req, object, object, object>,
    request: Req,
  ): Promise<WireError> {
    const metadata = new Metadata();
    metadata.set('grpc-timeout', `${ms}m`);
    return this.failure(method, request, {}, metadata);
  }

  serverStream<Req extends object, Res extends object>(
    method: Method<Req, object, object, Res>,
    request: Req,
    options: CallOptions = {},
  ): ClientReadableStream<Res> {
    return this.client.makeServerStreamRequest(
      method.path,
      (value: Req) => method.request.encode(value),
      (buffer: Buffer) => method.response.decode(buffer),
      request,
      new Metadata(),
      options,
    );
  }

  bidi<Req extends object, Res extends object>(
    method: Method<Req, object, object, Res>,
    metadata = new Metadata(),
  ): ClientDuplexStream<Req, Res> {
    return this.client.makeBidiStreamRequest(
      method.path,
      (value: Req) => method.request.encode(value),
      (buffer: Buffer) => method.response.decode(buffer),
      metadata,
    );
  }

  close(): void {
    this.client.close();
  }
}

/** Reads the rich details of a failed call. */
export function wireError(error: ServiceError): WireError {
  const details = error.metadata.get('grpc-status-details-bin')[0];
  if (!Buffer.isBuffer(details)) return { code: error.code, text: error.details, reason: undefined, metadata: {} };
  const status = Status.decode(details);
  const value = status.details[0]?.value;
  if (!Buffer.isBuffer(value) || status.code !== error.code || status.message !== error.details)
    throw new Error('the rich error details do not match the status');
  const info = ErrorInfo.decode(value);
  return { code: error.code, text: error.details, reason: info.reason, metadata: info.metadata };
}

/** Assembles a member's API server without starting it. */
export function apiServer(replica: FakeReplica, options: Partial<ApiOptions>) {
  const { calls, port, issuers, singleSignOn, components } = assembleApi({
    address: '127.0.0.1:0',
    hosts: [],
    replica,
    instances: new ServiceIndex(replica),
    connections: Connections.unbounded(),
    version: '9.9.9',
    clusterName: '',
    log: silentLog,
    hasher: new PasswordHasher(4),
    onFatal: (error) =>
      setImmediate(() => {
        throw error;
      }),
    ...options,
  });
  const runner = new ComponentRunner(components, replica);
  return {
    calls,
    issuers,
    singleSignOn,
    get port() {
      return port.listener.port;
    },
    start: () => runner.start(),
    stop: (graceMs: number) => runner.stop(graceMs),
  };
}

/** A running API server on a free port, backed by a fake replica, with a client. */
export interface Api {
  readonly replica: FakeReplica;
  readonly server: ReturnType<typeof apiServer>;
  readonly client: ApiClient;
  stop(): Promise<void>;
}

export async function startApi(
  log: Log = silentLog,
  options: Partial<ApiOptions> = {},
  replica = new FakeReplica(),
): Promise<Api> {
  const server = apiServer(replica, { log, ...options });
  await server.start();
  const client = new ApiClient(server.port);
  return {
    replica,
    server,
    client,
    async stop() {
      client.close();
      await server.stop(0);
      replica.hub.close();
    },
  };
}

/** Collects all messages of a stream and the error that ended it. */
export async function collect<Req, Res>(
  stream: ClientReadableStream<Res> | ClientDuplexStream<Req, Res>,
): Promise<{ messages: Res[]; error: WireError | undefined }> {
  const messages: Res[] = [];
  return new Promise((resolve) => {
    stream.on('data', (message: Res) => messages.push(message));
    stream.on('error', (error: ServiceError) => resolve({ messages, error: wireError(error) }));
    stream.on('end', () => resolve({ messages, error: undefined }));
  });
}
