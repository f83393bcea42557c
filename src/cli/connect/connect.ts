import { Connection } from '../../client/connection.js';
import type { ConnectOptions } from '../../client/options.js';
import { QuorateClient } from '../../client/quorate-client.js';
import { lightTransport } from './light-transport.js';

/**
 * Creates a client that does not load grpc-js. It is not a consumer by default, because commands that edit or export
 * documents must see the stable version.
 */
export function connect(options: ConnectOptions, beforeWrite?: () => void): QuorateClient {
  const connection = openConnection(options);
  connection.beforeWrite = beforeWrite;
  return new QuorateClient(connection);
}

/** Like connect(), for commands that need more control over a watch than the client's API offers. */
export function openConnection(options: ConnectOptions): Connection {
  return new Connection({ ...options, consumer: options.consumer ?? false }, lightTransport);
}
