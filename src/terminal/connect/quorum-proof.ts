import type { Connection } from '../../client/connection/connection.js';
import { authService } from '../../wire/proto/gen/quorate.js';

/** A linearizable read that needs no permission. */
const whoAmI = { method: authService.whoAmI, convert: () => true };

/** Returns true if the member completes a linearizable read. The leader that it names may have just lost its quorum. */
export async function provesQuorum(connection: Connection, address: string, timeoutMs: number): Promise<boolean> {
  const only = connection.endpointAt(address);
  return connection.unary(whoAmI, {}, { timeoutMs }, only).catch(() => false);
}
