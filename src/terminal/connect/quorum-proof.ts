import type { Connection } from '../../client/connection/connection.js';
import { reasonOf } from '../../client/errors.js';
import { authService, registryService } from '../../wire/proto/gen/quorate.js';

/** A linearizable read that needs no permission. */
const whoAmI = { method: authService.whoAmI, convert: () => true };
/** The same for version 0.1.0, which has no users. */
const listServices = { method: registryService.listServices, convert: () => true };

/** Returns true if the member completes a linearizable read. The leader that it names may have just lost its quorum. */
export async function provesQuorum(connection: Connection, address: string, timeoutMs: number): Promise<boolean> {
  const only = connection.endpointAt(address);
  return connection
    .unary(whoAmI, {}, { timeoutMs }, only)
    .catch(
      (error) =>
        reasonOf(error) === 'UNIMPLEMENTED' &&
        connection.unary(listServices, { namespace: 'status' }, { timeoutMs }, only),
    )
    .catch(() => false);
}
