/**
 * If `https://` is forgotten, a member rejects the first request, but its credentials have crossed the network by then. So
 * beyond loopback, they are sent without TLS only after an anonymous probe has had a response that does not demand TLS.
 */
import { isLoopbackAddress, isWildcardAddress } from '../../base/registry/host.js';
import { hostOf } from './tls.js';

/** Whether requests to "host:port" may leave this host. It looks up no name, because the result could change. */
export function isBeyondLoopback(address: string): boolean {
  const host = hostOf(address);
  return !isLoopbackAddress(host) && !isWildcardAddress(host);
}
