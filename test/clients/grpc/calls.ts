/**
 * Calls the gRPC servers in `programs`. Each follows DOCUMENT, registers as QUORATE_SERVICE on PORT, and serves all
 * `methods` in each of SERVICES, with empty messages.
 *
 * A handler logs "handling PLAN", where the metadata `plan` is a query string. It waits for `ms`, and ends with the
 * status `code`. With `send`, a handler that streams responses first sends one. `mode` is:
 * - `throw`: the handler fails.
 * - `wait`: it returns without a response when the caller leaves.
 * - `stubborn`: it ignores a cancellation even in asyncio, as handlers do elsewhere.
 * - `invalid`: it responds with nothing, instead of a message.
 * - `abort`: in Python, it reports `code` with `abort` instead of `set_code`.
 * - `context`: in Go, it returns `context.Canceled`.
 *
 * With BACKEND, the status is that of the release drill's backend for the document's value.
 */
import { Client, credentials, Metadata, type StatusObject } from '@grpc/grpc-js';

export const streams = ['ClientStream', 'ServerStream', 'Bidi'] as const;
export const methods = ['Unary', ...streams] as const;
export const monitors = [
  'grpc.health.v1.Health',
  'grpc.reflection.v1.ServerReflection',
  'grpc.reflection.v1alpha.ServerReflection',
  'grpc.channelz.v1.Channelz',
] as const;
/** Its name is like those of the monitors, but its calls count. */
const ordinary = 'grpc.testing.Plan';
export const services = [ordinary, ...monitors];

export interface CallOptions {
  readonly service?: string;
  readonly method?: (typeof methods)[number];
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal;
  /** Leaves the request unsent. */
  readonly isStalled?: boolean;
  onResponse?(): void;
}

const same = (bytes: Buffer) => bytes;

export class GrpcCaller {
  private readonly client: Client;

  constructor(port: number) {
    this.client = new Client(`127.0.0.1:${port}`, credentials.createInsecure(), { 'grpc.enable_http_proxy': 0 });
  }

  /** Returns the status code. */
  call(plan: string, options: CallOptions = {}): Promise<number> {
    const { service = ordinary, method = 'Unary', timeoutMs = Infinity, signal, isStalled, onResponse } = options;
    const metadata = new Metadata();
    if (plan) metadata.set('plan', plan);
    // On the wire, every kind of call looks like this one.
    const call = this.client.makeBidiStreamRequest(`/${service}/${method}`, same, same, metadata, {
      deadline: Date.now() + timeoutMs,
    });
    call.on('data', () => onResponse?.()).on('error', () => {});
    if (!isStalled) call.end(Buffer.alloc(0));
    signal?.addEventListener('abort', () => call.cancel());
    return new Promise((resolve) => call.on('status', ({ code }: StatusObject) => resolve(code)));
  }

  close(): void {
    this.client.close();
  }
}
