/** Finds the address and port to advertise. */
import { once } from 'node:events';
import { createServer } from 'node:net';
import { isWildcardAddress } from '../../base/registry/host.js';
import { errorMessage } from '../../base/thrown.js';
import { routeAddress } from '../../client/registry/own-address.js';
import { CommandError } from '../../terminal/exit-codes.js';

/**
 * Returns the given address, or in place of a wildcard or none, this host's address on the route to the cluster.
 * @throws CommandError if there is no route to any endpoint, or for 0.0.0.0 only an IPv6 route
 */
export async function advertisedAddress(given: string | undefined, endpoints: readonly string[]): Promise<string> {
  if (given !== undefined && !isWildcardAddress(given)) return given;
  const remedy =
    given === undefined ? 'specify the address with --address' : `specify its address in place of ${given}`;
  return routeAddress(endpoints, given, remedy).catch((error: unknown) => {
    throw new CommandError(errorMessage(error));
  });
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
