/** Which members the zone names as its name servers. */
import type { Address } from '../../base/address.js';
import type { MemberInfo } from '../../replica/types.js';
import { type Host, hostOf } from './endpoints.js';

/** A member that answers DNS queries. */
export interface NameServer {
  /** Of the member. */
  readonly name: string;
  readonly address: Address;
}

/**
 * Hosts of this member and of the others that are members now, this one first. The port is not told: a delegation leads to port 53.
 * @param others as the settings tell of them; members that joined a running cluster are in nobody's but their own
 */
export function nameServerHosts(
  self: Address,
  others: readonly NameServer[],
  members: readonly MemberInfo[],
): readonly Host[] {
  const names = new Set(members.map(({ name }) => name));
  const addresses = [self, ...others.filter(({ name }) => names.has(name)).map(({ address }) => address)];
  const hosts = new Map<string, Host>();
  for (const { host: text } of addresses) {
    const host = hostOfMember(text);
    if (host) hosts.set(host.text, host);
  }
  return [...hosts.values()];
}

/** Replaces `localhost`, which only a host's own resolver knows, with its address. */
export function hostOfMember(host: string): Host | undefined {
  return hostOf(host.toLowerCase() === 'localhost' ? '127.0.0.1' : host);
}
