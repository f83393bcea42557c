/** Classifies the address of an instance, which the registry accepts in almost any form. */
import { isIP } from 'node:net';
import { domainToASCII } from 'node:url';
import { isHost, isLoopback, isUnspecified, withoutBrackets } from '../../base/settings/address.js';

/** An instance's IP address or host name. */
export interface Host {
  readonly kind: 'ipv4' | 'ipv6' | 'name';
  readonly text: string;
}

const hostName = /^(?=.{1,253}$)(?:[A-Za-z0-9_-]{1,63}\.)*[A-Za-z0-9_-]{1,63}$/;

/**
 * Whether the text, without a trailing dot, fits the limits of a domain name (RFC 1035 §2.3.4). Only letters, digits,
 * `-` and `_` are allowed: the resolvers of glibc and Go discard names with other characters.
 */
export function isHostName(text: string): boolean {
  return hostName.test(text);
}

/** Returns undefined if DNS cannot represent the address. An internationalized name becomes Punycode. */
export function hostOf(address: string): Host | undefined {
  const text = bare(address);
  if (isIP(text) === 4) return { kind: 'ipv4', text };
  // An IPv6 address with a zone ID, such as fe80::1%eth0, is meaningful only on one host.
  if (isIP(text) === 6) return text.includes('%') ? undefined : { kind: 'ipv6', text };
  const name = /^\p{ASCII}*$/u.test(text) ? text : domainToASCII(text);
  return isHostName(name) ? { kind: 'name', text: name } : undefined;
}

/**
 * Whether an instance's address is a host name or an IP address, and not, for example, a URL or a host with a port. It
 * is the CLI's rule, widened to the other spellings that work: a trailing dot, brackets, and international names. The
 * Python, Go and Java libraries have the same rule.
 */
export function isValidAddress(address: string): boolean {
  if (address.includes(':')) return isIP(withoutBrackets(address)) === 6;
  return isHost(address.replace(/\.$/, '').replace(/\P{ASCII}/gu, 'x'));
}

/** Whether an instance's address is 0.0.0.0 or ::, in any spelling that isValidAddress accepts. */
export function isWildcardAddress(address: string): boolean {
  // Members ask this about every instance, so most addresses must not reach the slower check.
  return /^[[\]0:.f]+$/i.test(address) && isUnspecified(bare(address));
}

/** Whether an instance's address is a loopback address, `localhost` or a name below it (RFC 6761 §6.3). */
export function isLoopbackAddress(address: string): boolean {
  return /\.localhost\.?$/i.test(address) || isLoopback(bare(address));
}

function bare(address: string): string {
  return withoutBrackets(address).replace(/\.$/, '');
}
