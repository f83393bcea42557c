import { Connection } from '../../client/connection.js';
import type { ConnectOptions } from '../../client/options.js';
import { QuorateClient } from '../../client/quorate-client.js';
import { lightTransport } from './light-transport.js';

/** The library's client without grpc-js. */
export function connect(options: ConnectOptions, beforeWrite?: () => void): QuorateClient {
  const connection = new Connection(options, lightTransport);
  connection.beforeWrite = beforeWrite;
  return new QuorateClient(connection);
}
