import type { SocketType } from 'node:dgram';
import { lookup } from 'node:dns/promises';

/** Resolves a host for a UDP socket, whose family must be chosen first. A name with both kinds of addresses uses IPv4. */
export async function udpTarget(host: string): Promise<{ readonly type: SocketType; readonly ip: string }> {
  const { address, family } = await lookup(host, { order: 'ipv4first' });
  return { type: family === 6 ? 'udp6' : 'udp4', ip: address };
}
