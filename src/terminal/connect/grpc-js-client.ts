import { Connection } from '../../client/connection/connection.js';
import { grpcJsTransport } from '../../client/connection/grpc-js-transport.js';
import type { ConnectOptions } from '../../client/options.js';
import { QuorateClient } from '../../client/quorate-client.js';
import { commandLog, withRenewal } from './connect.js';

/** Creates the library's own client, for a command that may outlive its JWT. */
export function connect(options: ConnectOptions): QuorateClient {
  return new QuorateClient(
    withRenewal(new Connection({ ...options, log: options.log ?? commandLog() }, grpcJsTransport), options),
  );
}
