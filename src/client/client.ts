/** How programs come by a client. */
import { Connection } from './connection.js';
import { grpcJsTransport } from './grpc-js-transport.js';
import type { ConnectOptions, Tuning } from './options.js';
import { QuorateClient } from './quorate-client.js';

export { QuorateClient };

/**
 * Makes a client of a cluster. Nothing is sent before the first call.
 * @throws QuorateError INVALID_FIELD when an endpoint is not host:port, or the credentials cannot be used
 */
export function connect(options: ConnectOptions): QuorateClient {
  return connectWith(options, {});
}

/** connect() at another pace. @internal */
export function connectWith(options: ConnectOptions, tuning: Partial<Tuning>): QuorateClient {
  return new QuorateClient(new Connection(options, grpcJsTransport, tuning));
}
