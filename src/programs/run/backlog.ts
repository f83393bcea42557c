/**
 * The connections that the kernel has established, but that a program has not accepted yet. They queue while all its
 * workers are busy, and servers such as uWSGI reset them even in a graceful stop.
 */
import { lookup } from 'node:dns/promises';
import { createReadStream } from 'node:fs';
import { isIP, isIPv6, SocketAddress } from 'node:net';
import { endianness, networkInterfaces } from 'node:os';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { within } from '../../base/async/timers.js';
import { type Address, isLoopback, withoutBrackets } from '../../base/settings/address.js';
import { platform } from '../../base/system/platform.js';
import { canonicalHost } from '../../probes/this-host.js';

const tables = ['/proc/net/tcp', '/proc/net/tcp6'];
const listenState = '0A';
const pollMs = 50;
const lookupMs = 1_000;

interface Listener {
  readonly address: string;
  readonly queued: number;
}

/** Returns how many connections are still queued when the time is up. Only Linux shows them, so others do not wait. */
export async function waitForEmptyBacklog({ host, port }: Address, timeoutMs: number): Promise<number> {
  if (!platform.hasProcFs) return 0;
  let select: ((listeners: Listener[]) => Listener[]) | undefined;
  for (const endMs = performance.now() + timeoutMs; ; await sleep(pollMs)) {
    // A kernel without IPv6 lacks the second table.
    const listeners = (await Promise.all(tables.map((table) => listenersIn(table, port).catch(() => [])))).flat();
    if (listeners.every(({ queued }) => queued === 0)) return 0;
    select ??= await selectorFor(withoutBrackets(host));
    const queued = select(listeners).reduce((sum, each) => sum + each.queued, 0);
    if (queued === 0 || performance.now() >= endMs) return queued;
  }
}

/** Returns a function that selects the listeners that get the connections to a host. */
export async function selectorFor(host: string): Promise<(listeners: Listener[]) => Listener[]> {
  const addresses = (await addressesOf(host)).map(canonical);
  const isOwn = isIP(host) !== 0 && addresses.every(isOwnAddress);
  return (listeners) => {
    const selected = new Set(addresses.flatMap((address) => listenersFor(address, listeners)));
    // Behind NAT, or with a name that consumers resolve differently, any listener on the port may be the program's.
    return selected.size > 0 || isOwn ? [...selected] : listeners;
  };
}

/** The kernel prefers the exact address to a wildcard. A socket on `::` accepts IPv4 too, unless one is on 0.0.0.0. */
function listenersFor(address: string, listeners: Listener[]): Listener[] {
  const candidates = isIPv6(address) ? [address, '::'] : [address, '0.0.0.0', '::'];
  const best = candidates.find((candidate) => listeners.some((each) => each.address === candidate));
  return listeners.filter((each) => each.address === best);
}

async function addressesOf(host: string): Promise<string[]> {
  if (isIP(host) !== 0) return [host];
  const found = lookup(host, { all: true }).catch(() => []);
  if (!(await within(found, lookupMs, { ref: false }))) return [];
  return (await found).map(({ address }) => address);
}

function isOwnAddress(address: string): boolean {
  try {
    const interfaces = Object.values(networkInterfaces()).flat();
    return isLoopback(address) || interfaces.some((each) => each && canonical(each.address) === address);
  } catch {
    // A sandbox may forbid listing the interfaces.
    return isLoopback(address);
  }
}

/** Returns one spelling for each address. Java binds an IPv4 address in its IPv6 form, as in `::ffff:10.0.0.1`. */
function canonical(written: string): string {
  const address = canonicalHost(written).replace(/%.*$/, '');
  return isIPv6(address) ? new SocketAddress({ address, family: 'ipv6' }).address : address;
}

async function listenersIn(table: string, port: number): Promise<Listener[]> {
  const input = createReadStream(table, { highWaterMark: 4096 });
  const listeners: Listener[] = [];
  try {
    for await (const line of createInterface({ input })) {
      const [number, local = '', , state, queues = ''] = line.trim().split(/\s+/);
      if (number === 'sl') continue;
      // Listening sockets come first, and a busy host has very many others.
      if (state !== listenState) break;
      // The receive queue of a listening socket is its backlog.
      if (hexAfterColon(local) === port) listeners.push({ address: addressIn(local), queued: hexAfterColon(queues) });
    }
  } finally {
    input.destroy();
  }
  return listeners;
}

/** The kernel prints an address as 32-bit words in the host's byte order. */
function addressIn(local: string): string {
  const bytes = Buffer.from(local.slice(0, local.indexOf(':')), 'hex');
  if (endianness() === 'LE') bytes.swap32();
  return bytes.length === 4 ? bytes.join('.') : canonical(bytes.toString('hex').replace(/.{4}(?!$)/g, '$&:'));
}

function hexAfterColon(pair: string): number {
  return Number.parseInt(pair.slice(pair.indexOf(':') + 1), 16);
}
