/** Finds the address to register: the local address that this host uses to reach the cluster. */
import { QuorateError } from '../../base/errors.js';
import { isWildcardAddress } from '../../base/registry/host.js';
import { isLoopback, withoutBrackets } from '../../base/settings/address.js';
import { errorMessage } from '../../base/thrown.js';
import { sourceAddress } from '../../net/udp-target.js';
import { endpointsFromEnvironment, parseEndpoints } from '../connection/endpoint-list.js';

/**
 * Returns this host's IP address on the route to the cluster, for an instance's address and ID. It is a loopback address
 * only if no endpoint leads elsewhere. No packets are sent to the cluster.
 * @param endpoints Default: QUORATE_ENDPOINTS, or else the local cluster.
 * @throws QuorateError UNREACHABLE if no endpoint resolves and has a route
 */
export function ownAddress(endpoints: readonly string[] | string = endpointsFromEnvironment()): Promise<string> {
  return routeAddress(endpoints);
}

/** @internal Returns an address at which a server that listens on the wildcard accepts connections. */
export async function routeAddress(
  endpoints: readonly string[] | string = endpointsFromEnvironment(),
  wildcard = '::',
  remedy = "fix DNS or the network, or specify the instance's address",
): Promise<string> {
  const parsed = parseEndpoints(endpoints);
  const needsIpv4 = !wildcard.includes(':');
  let [loopback, ipv6, cause] = ['', '', ''];
  for (const endpoint of parsed) {
    try {
      const address = await sourceAddress(withoutBrackets(endpoint.replace(/:\d+$/, '')));
      // On a member's host, that member's name often leads to loopback.
      if (isLoopback(address)) loopback ||= needsIpv4 ? '127.0.0.1' : address;
      else if (needsIpv4 && address.includes(':')) ipv6 ||= address;
      else return address;
    } catch (error) {
      cause = errorMessage(error);
    }
  }
  if (ipv6)
    throw new QuorateError(
      'INVALID_FIELD',
      `${wildcard} accepts only IPv4, but this host reaches the cluster only from ${ipv6}: listen on :: and specify that as the address, or specify this host's IPv4 address`,
    );
  if (loopback) return loopback;
  throw new QuorateError('UNREACHABLE', `this host has no route to ${parsed.join(', ')} (${cause}): ${remedy}`);
}

/** @internal JavaScript callers may pass anything. */
export function hasWildcard(data: { readonly address?: unknown } | undefined): boolean {
  return typeof data?.address === 'string' && isWildcardAddress(data.address);
}
