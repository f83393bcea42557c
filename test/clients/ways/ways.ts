/** The ways in which a program reaches the cluster. Each program gets relays of its own. */
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import path from 'node:path';
import { packageFile } from '../../../src/base/package.js';
import { formatAddress } from '../../../src/base/settings/address.js';
import { freePort } from '../../support/ports.js';
import { Relay } from './relay.js';
import { dnsName, type Site } from './site.js';

export interface Route {
  readonly relays: readonly Relay[];
  readonly endpoints: readonly string[];
  /** A command that runs the program. */
  readonly launcher?: readonly string[];
}

export interface Way {
  /** True if the addresses that the members advertise lead nowhere. */
  readonly hidesMembers: boolean;
  /** The loopback address of the program. */
  readonly host?: string;
  /** Returns what this host lacks for it, if anything. */
  lacks?(): string | undefined;
  open(site: Site, directory: string): Promise<Route>;
}

const routeOf = (...relays: Relay[]): Route => ({ relays, endpoints: relays.map((relay) => formatAddress(relay)) });

/** Stands for one member's address: it refuses connections while that member is down. */
async function memberRelay(site: Site, name: string, host: string, port: number): Promise<Relay> {
  const relay = new Relay(host, port, () => site.addressOf(name));
  const update = () => relay.setListening(site.cluster.isRunning(name) && (site.isOpen || name === site.first));
  site.listeners.add(update);
  await update();
  return relay;
}

const firstFirst = ({ first, cluster }: Site) => [first, ...cluster.others(first)];

function memberRelays(site: Site, host = '127.0.0.1'): Promise<Relay[]> {
  return Promise.all(firstFirst(site).map(async (name) => memberRelay(site, name, host, await freePort())));
}

async function listening(choose: () => string | undefined): Promise<Relay> {
  const relay = new Relay('127.0.0.1', await freePort(), choose);
  await relay.setListening(true);
  return relay;
}

/** Like a Kubernetes Service, it sends new connections to ready members, and closes no old ones. */
function balancer(site: Site): Promise<Relay> {
  let turn = 0;
  return listening(() => {
    const names = site.isOpen ? [...site.ready] : [site.first];
    const name = names[turn++ % names.length];
    return name && site.addressOf(name);
  });
}

const privateMounts = ['--map-root-user', '--mount'];

export const ways = {
  "every member's address": { hidesMembers: false, open: async (site) => routeOf(...(await memberRelays(site))) },
  'a balancer': { hidesMembers: true, open: async (site) => routeOf(await balancer(site)) },
  'a balancer, then every member': {
    hidesMembers: true,
    open: async (site) => routeOf(await balancer(site), ...(await memberRelays(site))),
  },
  'a DNS name': {
    hidesMembers: true,
    lacks: () => (spawnSync('unshare', [...privateMounts, 'true']).status === 0 ? undefined : 'unshare --mount'),
    async open(site, directory) {
      const port = await freePort();
      const names = firstFirst(site);
      const relays = await Promise.all(names.map((name, at) => memberRelay(site, name, `127.0.0.${at + 2}`, port)));
      const [hosts, resolver] = [path.join(directory, 'hosts'), path.join(directory, 'resolv.conf')];
      // Nothing listens at the first address.
      const addresses = ['127.0.0.1', ...relays.map(({ host }) => host)];
      writeFileSync(hosts, addresses.map((host) => `${host} ${dnsName}\n`).join(''));
      // No lookup may leave this host.
      writeFileSync(resolver, 'nameserver 127.0.0.5\n');
      const mount = 'mount --bind "$0" /etc/hosts && mount --bind "$1" /etc/resolv.conf && shift && exec "$@"';
      const launcher = ['unshare', ...privateMounts, 'sh', '-c', mount, hosts, resolver];
      return { relays, endpoints: [`${dnsName}:${port}`], launcher };
    },
  },
  'a tunnel': { hidesMembers: true, open: async (site) => routeOf(await listening(() => site.addressOf(site.first))) },
  IPv6: {
    hidesMembers: false,
    host: '::1',
    lacks: () =>
      Object.values(networkInterfaces()).some((each) => each?.some(({ address }) => address === '::1'))
        ? undefined
        : 'IPv6',
    open: async (site) => routeOf(...(await memberRelays(site, '::1'))),
  },
} as const satisfies Record<string, Way>;

export type WayName = keyof typeof ways;

/** Returns the variables with which a Node.js program finds nothing at the members' own addresses. */
export async function hideMembers(site: Site, directory: string): Promise<NodeJS.ProcessEnv> {
  const [file, closedPort] = [path.join(directory, 'detours.json'), await freePort()];
  // The detours are keyed by a host without brackets.
  const detours = site.names.map((name) => [site.addressOf(name).replace(/[[\]]/g, ''), closedPort]);
  writeFileSync(file, JSON.stringify(Object.fromEntries(detours)));
  return { NODE_OPTIONS: `--import "${packageFile('test/support/detours.mjs')}"`, QUORATE_DETOURS: file };
}
