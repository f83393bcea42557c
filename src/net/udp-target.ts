/** Chooses the address of a host for a UDP socket, whose family must be known first. */
import { createSocket, type SocketType } from 'node:dgram';
import { lookup } from 'node:dns/promises';
import { once } from 'node:events';

interface UdpTarget {
  readonly type: SocketType;
  readonly ip: string;
}

/** Returns the host's first address that has a route, IPv4 before IPv6. */
export async function udpTarget(host: string): Promise<UdpTarget> {
  const targets = await targetsOf(host);
  return targets.length === 1 && targets[0] ? targets[0] : firstRoute(targets);
}

/** Returns the local address of the route to `udpTarget(host)`. No packets are sent. */
export async function sourceAddress(host: string): Promise<string> {
  return (await firstRoute(await targetsOf(host))).source;
}

async function targetsOf(host: string): Promise<UdpTarget[]> {
  const found = await lookup(host, { all: true, order: 'ipv4first' });
  return found.map(({ address, family }) => ({ type: family === 6 ? 'udp6' : 'udp4', ip: address }));
}

async function firstRoute(targets: readonly UdpTarget[]): Promise<UdpTarget & { readonly source: string }> {
  let failure: unknown;
  for (const target of targets) {
    const socket = createSocket(target.type);
    try {
      const connected = once(socket, 'connect');
      // The worker of a cluster would otherwise share its primary's socket.
      socket.bind({ exclusive: true });
      socket.connect(9, target.ip);
      await connected;
      return { ...target, source: socket.address().address };
    } catch (error) {
      failure ??= error;
    } finally {
      socket.close();
    }
  }
  throw failure;
}
