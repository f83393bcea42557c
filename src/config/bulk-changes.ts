/** Documents in bulk writes go through the same preparation as others, each by itself. */
import { Code, QuorateError } from '../base/errors.js';
import { fullName } from '../model/config-keys.js';
import { type ConfigChange, needsOf, type Publication } from '../model/publication.js';
import type { Access } from '../server/access.js';
import { prepare } from './prepare.js';

/** By their positions in a packet. */
export type PreparedOperations = ReadonlyMap<number, Publication | QuorateError>;

export async function prepareOperations(
  call: Access,
  changes: ReadonlyMap<number, ConfigChange>,
  isOver: () => boolean,
): Promise<PreparedOperations> {
  await new Promise<void>((resolve, reject) =>
    call.readBarrier(call.waitUntil, (error) => (error ? reject(error) : resolve())),
  );
  const prepared = new Map<number, Publication | QuorateError>();
  for (const [position, change] of changes) {
    if (isOver()) break;
    const wish = { changes: [change], preconditions: [] };
    prepared.set(
      position,
      call.denialOf(needsOf(wish)) ?? refusalOfLayers(call, change) ?? (await prepare(call, wish).catch(asRefusal)),
    );
  }
  return prepared;
}

/** A merge needs the outcome of the operations before it, which are still on their way. */
function refusalOfLayers({ machine }: Access, change: ConfigChange): QuorateError | undefined {
  if (machine.rules.mergedAt(change) === 0) return undefined;
  const document = fullName(change);
  return new QuorateError(
    'LAYERS_INVALID',
    `${document} is or has a layer, and bulk writes do not merge: publish it by itself`,
    { document },
  );
}

/** What may pass ends the call instead, and the client sends the packet again. */
function asRefusal(error: unknown): QuorateError {
  if (error instanceof QuorateError && error.reason !== 'OVERLOADED' && error.code !== Code.UNAVAILABLE) return error;
  throw error;
}
