import { Connection } from '../../client/connection.js';
import type { ConnectOptions } from '../../client/options.js';
import { QuorateClient } from '../../client/quorate-client.js';
import { lightTransport } from './light-transport.js';

/** The library's client without grpc-js. It is a consumer only when told: who edits or exports must see what is for all. */
export function connect(options: ConnectOptions, beforeWrite?: () => void): QuorateClient {
  const connection = new Connection({ ...options, consumer: options.consumer ?? false }, lightTransport);
  connection.beforeWrite = beforeWrite;
  return new QuorateClient(connection);
}
