/** The entry point for creating a client. */

import { invalidArgument } from './checks.js';
import { Connection } from './connection/connection.js';
import { defaultEndpoints } from './connection/endpoint-list.js';
import { grpcJsTransport } from './connection/grpc-js-transport.js';
import { tlsFromEnvironment, tlsVariables } from './connection/tls.js';
import type { ConnectOptions, Tuning } from './options.js';
import { QuorateClient } from './quorate-client.js';

export { QuorateClient };

/**
 * Creates a client for a cluster. It connects lazily, on the first request. Without `endpoints`, it uses
 * QUORATE_ENDPOINTS or else the local cluster, and QUORATE_CACERT enables TLS.
 * @throws QuorateError INVALID_FIELD if an endpoint is not host:port or the credentials are unusable
 */
export function connect(
  options: Omit<ConnectOptions, 'endpoints'> & { readonly endpoints?: ConnectOptions['endpoints'] | undefined } = {},
): QuorateClient {
  // An address in place of the options must not lead to the default cluster.
  if (typeof options !== 'object' || options === null || Array.isArray(options))
    throw invalidArgument('options', 'an object, such as { endpoints }', options);
  const { env } = process;
  const { endpoints = env.QUORATE_ENDPOINTS?.trim() || defaultEndpoints } = options;
  const usesCa = options.endpoints === undefined && env[tlsVariables.ca];
  return connectWith({ ...options, endpoints, tls: options.tls ?? (usesCa ? tlsFromEnvironment(env) : undefined) }, {});
}

/** Like connect(), but with custom timing parameters. @internal */
export function connectWith(options: ConnectOptions, tuning: Partial<Tuning>): QuorateClient {
  return new QuorateClient(new Connection(options, grpcJsTransport, tuning));
}
