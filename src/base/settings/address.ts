/** Parses and formats the host:port addresses used in settings and on the command line. */
import { BlockList, isIP, isIPv6 } from 'node:net';

/** A network address. An IPv6 `host` has no brackets. */
export interface Address {
  readonly host: string;
  readonly port: number;
}

const hostName =
  /^(?=.{1,253}$)[A-Za-z0-9_](?:[A-Za-z0-9_-]*[A-Za-z0-9_])?(?:\.[A-Za-z0-9_](?:[A-Za-z0-9_-]*[A-Za-z0-9_])?)*$/;

/** Created lazily, because most CLI commands only parse addresses. */
let loopback: BlockList | undefined;
let unspecified: BlockList | undefined;

function listOf(ipv4: string, bits: number, ipv6: string): BlockList {
  const list = new BlockList();
  list.addSubnet(ipv4, bits, 'ipv4');
  list.addAddress(ipv6, 'ipv6');
  return list;
}

/**
 * Parses "127.0.0.1:7101", "[::1]:7101" or "name:7101". Returns undefined for any other form, or if the port is outside
 * 1..65535.
 */
export function parseAddress(text: string): Address | undefined {
  const match = /^(?:\[([^[\]]+)\]|([^:[\]]+)):(\d{1,5})$/.exec(text);
  if (!match) return undefined;
  const port = Number(match[3]);
  if (port < 1 || port > 65_535) return undefined;
  const [, bracketed, plain] = match;
  if (bracketed !== undefined) return isIPv6(bracketed) ? { host: bracketed, port } : undefined;
  if (plain === undefined || !isHost(plain)) return undefined;
  return { host: plain, port };
}

/** Returns the fix for an IPv6 address and port without brackets, such as "fd77::1:7101", or "" for any other text. */
export function bracketsHint(text: string): string {
  const [, host = '', port] = /^(.*:.*):(\d{1,5})$/.exec(text) ?? [];
  if (port === undefined || !isIPv6(host))
    return isIPv6(text) ? `: put an IPv6 address in brackets, as in [${text}]:PORT` : '';
  return `: put an IPv6 address in brackets, as in [${host}]:${port}`;
}

/**
 * Accepts a host name, or an IP address without brackets. Text with only digits and dots must be a valid address, which
 * rules out "127.0.0.256".
 */
export function isHost(host: string): boolean {
  return /^[\d.]+$|:/.test(host) ? isIP(host) !== 0 : hostName.test(host);
}

/** Whether other hosts can connect to this one. A zone ID, as in fe80::1%eth0, is meaningful only on its own host. */
export function isNodeAddress(host: string): boolean {
  return isHost(host) && !isUnspecified(host) && !host.includes('%');
}

/** Formats an address as "host:port", with brackets around an IPv6 host. */
export function formatAddress({ host, port }: Address): string {
  // Avoid isIPv6 where possible: its first call spends milliseconds compiling a regular expression.
  return host.includes(':') && isIPv6(host) ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Turns "[::1]" into "::1". Other hosts are unchanged. */
export function withoutBrackets(host: string): string {
  return host.replace(/^\[(.*)\]$/, '$1');
}

/** Whether the host is a loopback address: 127.0.0.0/8, ::1 or localhost. */
export function isLoopback(host: string): boolean {
  if (host.toLowerCase() === 'localhost') return true;
  loopback ??= listOf('127.0.0.0', 8, '::1');
  return isIP(host) !== 0 && loopback.check(host, isIPv6(host) ? 'ipv6' : 'ipv4');
}

/** Whether the host is a wildcard address (0.0.0.0 or ::), which is valid for listening but not for connecting. */
export function isUnspecified(host: string): boolean {
  unspecified ??= listOf('0.0.0.0', 32, '::');
  return isIP(host) !== 0 && unspecified.check(host, isIPv6(host) ? 'ipv6' : 'ipv4');
}

/** Returns true for an IP address or a CIDR block, such as 10.0.0.0/8. */
export function isNetwork(text: string): boolean {
  const [host = '', bits, ...more] = text.split('/');
  const maxPrefixBits = { 4: 32, 6: 128 }[isIP(host)] ?? -1;
  return (
    maxPrefixBits > 0 &&
    more.length === 0 &&
    (bits === undefined || (/^\d+$/.test(bits) && Number(bits) <= maxPrefixBits))
  );
}
