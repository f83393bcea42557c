/** Decides from the settings alone whether a new cluster starts with authentication enabled. */
import { isLoopback, parseAddress } from '../../base/settings/address.js';
import type { MemberSettings, Settings } from './settings.js';

/** The file with the hash of root's first password, in the directory of the CA certificate. */
export const rootHashFile = 'root.hash';

export function startsClosed({ auth, insecure, tls, listenHost, members }: Settings): boolean {
  if (auth === 'off' || insecure || tls?.clients === 'required') return false;
  const hosts = members.flatMap(addressesOf).map((address) => address && parseAddress(address)?.host);
  return [listenHost, ...hosts].some((host) => host !== undefined && !isLoopback(host));
}

/** The probe port serves no data, and Consul's ports are always on loopback. */
function addressesOf(member: MemberSettings): (string | undefined)[] {
  const { clientAddress, peerAddress, dnsAddress, zookeeperAddress, nacosAddress, xdsAddress } = member;
  return [clientAddress, peerAddress, dnsAddress, zookeeperAddress, nacosAddress, xdsAddress];
}
