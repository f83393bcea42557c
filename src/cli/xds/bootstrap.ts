/** Builds the bootstrap file of a gRPC xDS client (gRFCs A27, A65 and A71). */
import { isIP } from 'node:net';
import { Secret } from '../../client/auth/credentials.js';
import { hostOf, tlsVariables } from '../../client/connection/tls.js';
import type { Servers } from '../../terminal/call.js';

/** `python` stands for every language that wraps gRPC's C++ core. */
export const xdsClients = ['go', 'java', 'python', 'node'] as const;
export type XdsClient = (typeof xdsClients)[number];

export interface BootstrapOptions {
  /** The gRPC target of the xDS servers. */
  readonly uri: string;
  readonly id: string;
  readonly zone: string | undefined;
  readonly token: string | undefined;
  /** The paths of the TLS files by environment variable, or undefined for plaintext. */
  readonly tlsFiles?: Readonly<Record<string, string>> | undefined;
}

export function bootstrapOf({ uri, id, zone, token, tlsFiles }: BootstrapOptions): object {
  const config = tlsFiles && {
    ca_certificate_file: tlsFiles[tlsVariables.ca],
    certificate_file: tlsFiles[tlsVariables.cert],
    private_key_file: tlsFiles[tlsVariables.key],
  };
  const credentials = config ? { type: 'tls', config } : { type: 'insecure' };
  return {
    xds_servers: [{ server_uri: uri, channel_creds: [credentials], server_features: ['xds_v3'] }],
    // The Node client requires an ID and a locality.
    node: { id, locality: { zone: zone ?? '' }, metadata: token === undefined ? undefined : { token } },
  };
}

export function uriOf(address: string): string {
  return `dns:///${address}`;
}

/**
 * Returns one target for all addresses, or undefined if the client accepts none. A client moves between the addresses
 * of one target, but tries the next entry of `xds_servers` only at startup.
 */
export function sharedUriOf(addresses: readonly string[], client: XdsClient | undefined): string | undefined {
  const [family, ...others] = new Set(addresses.map((address) => isIP(hostOf(address))));
  if ((client !== 'python' && client !== 'node') || !family || others.length > 0) return undefined;
  return `ipv${family}:${addresses.join(',')}`;
}

/** Returns the token that the CLI authenticates with, if it uses one. */
export function ownToken({ token, tokenFile }: Servers): string | undefined {
  return Secret.of({ token, tokenFile })?.reveal();
}
