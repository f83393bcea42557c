/** One member's address and the channel to it, opened when it is first needed. */

import {
  Client,
  type ClientDuplexStream,
  type ClientReadableStream,
  type ClientUnaryCall,
  type Metadata,
  type ServiceError,
} from '@grpc/grpc-js';
import type { Method } from '../proto/schema.js';
import { opaque } from './opaque.js';
import type { Tuning } from './options.js';
import { secureChannel, type TlsOptions } from './tls.js';

const asIs = (bytes: Buffer): Buffer => bytes;

export class Endpoint {
  private client: Client | undefined;
  /** Last words that are on their way. */
  private farewells = 0;
  private onLastWord: () => void = () => {};

  constructor(
    readonly address: string,
    /** In the ring. */
    public position: number,
    private readonly tls: TlsOptions | undefined,
    private readonly tuning: Tuning,
  ) {}

  /**
   * Sends one call with an already encoded request.
   * @param deadline milliseconds since 1970
   */
  unary<Res extends object>(
    method: Method<object, object, object, Res>,
    request: Buffer,
    metadata: Metadata,
    deadline: number,
    done: (error: ServiceError | null, response?: Res) => void,
  ): ClientUnaryCall {
    return this.open().makeUnaryRequest(
      method.path,
      asIs,
      method.response.decode,
      request,
      metadata,
      { deadline },
      done,
    );
  }

  serverStream<Req extends object, Res extends object>(
    method: Method<Req, object, object, Res>,
    request: Req,
    metadata: Metadata,
  ): ClientReadableStream<Res> {
    const stream = this.open().makeServerStreamRequest(
      method.path,
      method.request.encode,
      method.response.decode,
      request,
      metadata,
    );
    return opaque(stream);
  }

  duplexStream<Req extends object, Res extends object>(
    method: Method<Req, object, object, Res>,
    metadata: Metadata,
  ): ClientDuplexStream<Req, Res> {
    return opaque(
      this.open().makeBidiStreamRequest(method.path, method.request.encode, method.response.decode, metadata),
    );
  }

  /** Sends something that is still to arrive when the client is closed at once; nobody hears of the answer. */
  farewell<Res extends object>(
    method: Method<object, object, object, Res>,
    request: Buffer,
    metadata: Metadata,
    deadline: number,
  ): void {
    this.farewells++;
    this.unary(method, request, metadata, deadline, () => {
      this.farewells--;
      if (this.farewells === 0) this.onLastWord();
    });
  }

  /** The promise is for last words that are on their way. */
  close(): Promise<void> | undefined {
    const { client } = this;
    this.client = undefined;
    if (this.farewells === 0) {
      client?.close();
      return undefined;
    }
    return new Promise((resolve) => {
      this.onLastWord = () => {
        client?.close();
        resolve();
      };
    });
  }

  private open(): Client {
    if (this.client) return this.client;
    const { credentials, options } = secureChannel(this.address, this.tls);
    this.client = new Client(this.address, credentials, {
      ...options,
      'grpc.enable_channelz': 0,
      'grpc.enable_http_proxy': 0,
      // The client retries by itself, on other members too.
      'grpc.enable_retries': 0,
      'grpc.service_config_disable_resolution': 1,
      // A shared pool would let one client's closed or backing-off connection slow another's.
      'grpc.use_local_subchannel_pool': 1,
      'grpc.initial_reconnect_backoff_ms': this.tuning.reconnectStartMs,
      'grpc.max_reconnect_backoff_ms': this.tuning.reconnectCapMs,
      'grpc.keepalive_time_ms': this.tuning.pingMs,
      'grpc.keepalive_timeout_ms': this.tuning.pingAnswerMs,
    });
    return opaque(this.client);
  }
}
