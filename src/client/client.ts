/** The entry point for creating a client. */

import { invalidArgument } from './checks.js';
import { Connection } from './connection/connection.js';
import { endpointsFromEnvironment } from './connection/endpoint-list.js';
import { grpcJsTransport } from './connection/grpc-js-transport.js';
import { tlsFromEnvironment, tlsVariables } from './connection/tls.js';
import type { ConnectOptions, Tuning } from './options.js';
import { QuorateClient } from './quorate-client.js';
import { Service } from './service/service.js';
import { warnAboutUsage } from './warnings.js';

export { QuorateClient };

/** The names that other clients have for `endpoints`. Other unknown options may be the application's own. */
const addressOptions = [
  'hosts',
  'host',
  'endpoint',
  'url',
  'urls',
  'address',
  'addresses',
  'servers',
  'serverList',
  'serverAddr',
  'nodes',
];

/**
 * Creates a client for a cluster. It connects lazily, on the first request. Without `endpoints`, it uses
 * QUORATE_ENDPOINTS or else the local cluster, and QUORATE_CACERT enables TLS.
 * @throws QuorateError INVALID_FIELD if an endpoint is not host:port or the credentials are unusable
 * @example
 * const quorate = connect({ endpoints: ['10.0.0.1:7101', '10.0.0.2:7101', '10.0.0.3:7101'] });
 * console.log(await quorate.config.namespaces());
 * await quorate.close();
 */
export function connect(
  options: Omit<ConnectOptions, 'endpoints'> & { readonly endpoints?: ConnectOptions['endpoints'] | undefined } = {},
): QuorateClient {
  // An address in place of the options must not lead to the default cluster.
  if (typeof options !== 'object' || options === null || Array.isArray(options))
    throw invalidArgument('options', 'an object, such as { endpoints }', options);
  const { env } = process;
  const { endpoints = endpointsFromEnvironment() } = options;
  const usesCa = options.endpoints === undefined && env[tlsVariables.ca];
  const tls = options.tls ?? (usesCa ? tlsFromEnvironment(env) : undefined);
  const connection = new Connection({ ...options, endpoints, tls }, grpcJsTransport);
  const misnamed = addressOptions.find((name) => Object(options)[name] !== undefined);
  if (misnamed && options.endpoints === undefined)
    warnAboutUsage(
      connection.log,
      `connect() ignores "${misnamed}", and connects to ${connection.endpoints.origin.endpoints?.join(', ')}; use { endpoints }`,
    );
  return new QuorateClient(connection, Service);
}

/** Like connect(), but with custom timing parameters. @internal */
export function connectWith(options: ConnectOptions, tuning: Partial<Tuning>): QuorateClient {
  return new QuorateClient(new Connection(options, grpcJsTransport, tuning), Service);
}
