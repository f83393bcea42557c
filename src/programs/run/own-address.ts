/** Finds the address to advertise: the local address that this host uses to reach the cluster. */
import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { parseAddress } from '../../base/settings/address.js';
import { errorMessage } from '../../base/thrown.js';
import { udpTarget } from '../../net/udp-target.js';
import { CommandError } from '../../terminal/exit-codes.js';

/**
 * Returns the local address of the route to the first routable endpoint. No packets are sent.
 * @throws CommandError if there is no route to any endpoint
 */
export async function ownAddress(endpoints: readonly string[]): Promise<string> {
  let cause = 'no endpoints were given';
  for (const endpoint of endpoints) {
    const target = parseAddress(endpoint);
    if (!target) continue;
    let socket: Socket | undefined;
    try {
      const { type, ip } = await udpTarget(target.host);
      socket = createSocket(type);
      const connected = once(socket, 'connect');
      socket.connect(target.port, ip);
      await connected;
      return socket.address().address;
    } catch (error) {
      cause = errorMessage(error);
    } finally {
      socket?.close();
    }
  }
  throw new CommandError(
    `this host has no route to ${endpoints.join(', ')} (${cause}): specify the address with --address`,
  );
}

/** Returns a port that is currently free on `host`. @throws CommandError if `host` is not a local address */
export async function freePort(host: string): Promise<number> {
  const server = createServer();
  try {
    const listening = once(server, 'listening');
    server.listen(0, host);
    await listening;
    const address = server.address();
    return typeof address === 'object' && address ? address.port : 0;
  } catch (error) {
    throw new CommandError(`cannot find a free port on ${host}: ${errorMessage(error)}`);
  } finally {
    server.close();
  }
}
