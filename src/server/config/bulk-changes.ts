/**
 * Validates and encrypts the documents in bulk writes, rejecting each one individually. One worker job validates a
 * whole packet. One job per document would outlast the client's timeout, and the client would keep resending the packet
 * to other members.
 */
import { Code, QuorateError } from '../../base/errors.js';
import { fullName } from '../../core/model/config-keys.js';
import { type ConfigChange, needsOf, type Publication, withKeptType } from '../../core/model/publication.js';
import type { Access } from '../call/access.js';
import { ContentJob } from './content-job.js';
import type { RequestedChange } from './publish-request.js';
import { markSecrets, seal } from './seal.js';
import type { Candidate } from './worker/jobs.js';

/** Both maps are keyed by the operation's position in the packet. */
export async function prepareOperations(
  call: Access,
  changes: ReadonlyMap<number, ConfigChange>,
): Promise<ReadonlyMap<number, Publication | QuorateError>> {
  await new Promise<void>((resolve, reject) =>
    call.readBarrier(call.waitUntil, (error) => (error ? reject(error) : resolve())),
  );
  const preparedAt = call.revision;
  const prepared = new Map<number, Publication | QuorateError>();
  const admitted = new Map<number, RequestedChange>();
  for (const [position, change] of changes) {
    try {
      admitted.set(position, admit(call, change));
    } catch (error) {
      prepared.set(position, asRefusal(error));
    }
  }
  const refusals = await check(call, admitted);
  for (const [position, change] of admitted) {
    const sealed = refusals.get(position) ?? (await seal(call, [change]).catch(asRefusal));
    prepared.set(
      position,
      sealed instanceof QuorateError ? sealed : { changes: sealed, preconditions: [], preparedAt },
    );
  }
  return prepared;
}

function admit(call: Access, change: ConfigChange): RequestedChange {
  const refusal =
    call.caller.denialOf(needsOf({ changes: [change], preconditions: [] })) ?? refusalOfLayers(call, change);
  if (refusal) throw refusal;
  const typed = withKeptType(change, call.machine);
  return markSecrets(call, [typed])[0] ?? typed;
}

/** If the job exceeds its resource limits, all of its documents are rejected. */
async function check(call: Access, changes: ReadonlyMap<number, RequestedChange>): Promise<Map<number, QuorateError>> {
  const job = new ContentJob(call);
  const ruled = [...changes].flatMap(([position, { content, ...name }]) =>
    content === 'delete' || call.machine.rules.checkedSince(name) === 0 ? [] : { position, name, content },
  );
  if (ruled.length === 0) return new Map();
  try {
    const candidates = new Map<number, Candidate>();
    for (const { position, name, content } of ruled)
      candidates.set(position, { ...job.document(name, content), schemas: job.schemasOf(name) });
    const refusals = [...(await job.run('refusals', candidates))];
    return new Map(
      refusals.map(([at, { reason, message, metadata }]) => [at, new QuorateError(reason, message, metadata)]),
    );
  } catch (error) {
    return new Map(ruled.map(({ position }) => [position, asRefusal(error)]));
  }
}

/** Bulk writes cannot merge layers: a merge depends on earlier operations that are still in flight. */
function refusalOfLayers({ machine }: Access, change: ConfigChange): QuorateError | undefined {
  if (machine.rules.mergedAt(change) === 0) return undefined;
  const document = fullName(change);
  return new QuorateError(
    'LAYERS_INVALID',
    `${document} is a layer or has layers, which bulk writes do not support; publish it separately`,
    { document },
  );
}

/** Rethrows transient errors, which end the stream so that the client resends the packet. */
function asRefusal(error: unknown): QuorateError {
  if (error instanceof QuorateError && error.reason !== 'OVERLOADED' && error.code !== Code.UNAVAILABLE) return error;
  throw error;
}
