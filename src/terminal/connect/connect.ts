import type { Log } from '../../base/log.js';
import { Connection } from '../../client/connection/connection.js';
import type { ConnectOptions, Tuning } from '../../client/options.js';
import { QuorateClient } from '../../client/quorate-client.js';
import { DefaultLog } from '../../client/warnings.js';
import { JwtRenewal, type RenewalHost } from './jwt-renewal.js';
import { lightTransport } from './light-transport.js';

/**
 * Creates a client that does not load grpc-js. It is not a consumer by default, because commands that edit or export
 * documents must see the stable version.
 */
export function connect(options: ConnectOptions): QuorateClient {
  return new QuorateClient(openConnection(options));
}

/** Like connect(), for commands that need more control than the client's API offers. */
export function openConnection(options: ConnectOptions, host?: RenewalHost, tuning?: Partial<Tuning>): Connection {
  return withRenewal(
    new Connection(
      { ...options, consumer: options.consumer ?? false, log: options.log ?? commandLog() },
      lightTransport,
      tuning,
    ),
    options,
    host,
  );
}

/** Commands report outages and rejections in their own words, so their clients print only what no command covers. */
export function commandLog(): Log {
  return new DefaultLog(['QUORATE_INVALID_ADDRESS', 'QUORATE_CALLBACK_FAILED', 'QUORATE_OTHER_CLUSTER']);
}

/** Keeps a connection authenticated after its JWT has expired. */
export function withRenewal(connection: Connection, options: ConnectOptions, host?: RenewalHost): Connection {
  const renewal = JwtRenewal.follow(options, (token) => connection.identity.useToken(token), host);
  if (renewal) connection.adopt(renewal);
  return connection;
}
