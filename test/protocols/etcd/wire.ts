/** A plain gRPC client for the etcd API. Each call yields either the response or a code and message. */
import { Client, type ClientDuplexStream, Metadata, type ServiceError } from '@grpc/grpc-js';
import { secureChannel } from '../../../src/client/connection/grpc-js-transport.js';
import type { Message, Method } from '../../../src/wire/proto/schema.js';

const callMs = 30_000;
const messageBytes = 64 * 1024 * 1024;
const passThrough = (bytes: Buffer): Buffer => bytes;

export interface Failure {
  readonly code: number;
  readonly text: string;
}
export type CallResult<Res> = { readonly response: Res } | Failure;

export class Wire {
  /** Metadata sent with every call. */
  readonly metadata = new Metadata();
  private readonly client: Client;

  constructor(
    readonly address: string,
    tls?: Parameters<typeof secureChannel>[1],
  ) {
    const security = secureChannel(address, tls);
    this.client = new Client(address, security.credentials, {
      ...security.options,
      'grpc.max_receive_message_length': messageBytes,
      'grpc.enable_retries': 0,
    });
  }

  unary<Req extends object, ReqOut extends object, Res extends object, ResOut extends object>(
    { path, request, response }: Method<Req, ReqOut, Res, ResOut>,
    message: Req,
  ): Promise<CallResult<ResOut>> {
    return new Promise((resolve, reject) => {
      const options = { deadline: Date.now() + callMs };
      const bytes = request.encode(message);
      this.client.makeUnaryRequest(path, passThrough, passThrough, bytes, this.metadata, options, (error, reply) => {
        try {
          if (error) resolve(failureOf(error));
          else if (reply) resolve({ response: response.decode(reply) });
          else reject(new Error(`${path} returned no response`));
        } catch (thrown) {
          reject(thrown);
        }
      });
    });
  }

  stream<Req extends object, ReqOut extends object, Res extends object, ResOut extends object>(
    method: Method<Req, ReqOut, Res, ResOut>,
    onMessage: (message: ResOut) => void,
  ): WireStream<Req> {
    const { path, request, response } = method;
    const call = this.client.makeBidiStreamRequest(path, passThrough, passThrough, this.metadata);
    return new WireStream(call, request, (bytes) => onMessage(response.decode(bytes)));
  }

  close(): void {
    this.client.close();
  }
}

/** A bidirectional stream. `ended` holds its final status. */
export class WireStream<Req extends object> {
  ended: Failure | undefined;

  constructor(
    private readonly call: ClientDuplexStream<Buffer, Buffer>,
    private readonly request: Message<Req, object>,
    onBytes: (bytes: Buffer) => void,
  ) {
    call.on('data', onBytes);
    call.on('error', (error: ServiceError) => {
      this.ended ??= failureOf(error);
    });
    call.on('end', () => {
      this.ended ??= { code: 0, text: '' };
    });
  }

  send(message: Req): void {
    this.call.write(this.request.encode(message));
  }

  halfClose(): void {
    this.call.end();
  }

  cancel(): void {
    this.call.cancel();
  }
}

function failureOf(error: ServiceError): Failure {
  return { code: error.code, text: error.details };
}
