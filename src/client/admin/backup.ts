/** Downloads a backup from the first member that can provide one. */
import { QuorateError } from '../../base/errors.js';
import { clusterService } from '../../wire/proto/gen/quorate.js';
import { addAbortListener, removeAbortListener } from '../abort-listeners.js';
import type { Connection } from '../connection/connection.js';
import type { Endpoint } from '../connection/endpoint.js';
import { cancelled, failureOf } from '../errors.js';

const maxUint32 = 2 ** 32 - 1;

/** Yields the chunks, and returns their SHA-256. See ClusterClient.snapshot. */
export async function* streamBackup(
  connection: Connection,
  stale: boolean,
  signal: AbortSignal | undefined,
): AsyncGenerator<Uint8Array, string, undefined> {
  const { endpoints, selector } = connection;
  const failures = new Map<Endpoint, QuorateError>();
  const next = () => selector.next((each) => failures.has(each) || (stale && !endpoints.isConfigured(each)));
  for (let endpoint = next(); endpoint; endpoint = next()) {
    const confirmWithinMs = stale ? 0 : Math.ceil(Math.min(connection.timeoutMs / endpoints.size, maxUint32));
    const outcome = yield* streamFrom(connection, endpoint, confirmWithinMs, signal);
    if (typeof outcome === 'string') return outcome;
    failures.set(endpoint, outcome);
    if (outcome.reason === 'UNREACHABLE') endpoint.onFailure(outcome);
    else if (!stale && !next()) await connection.learnMembers(endpoint, signal);
  }
  throw summaryOf(failures);
}

/** Returns the hash, or an error after which another member can be tried. Throws any other error. */
async function* streamFrom(
  connection: Connection,
  { address, main }: Endpoint,
  confirmWithinMs: number,
  signal: AbortSignal | undefined,
): AsyncGenerator<Uint8Array, string | QuorateError, undefined> {
  if (connection.closed) throw cancelled('the client is closed');
  const { metadata } = connection.identity;
  const stream = main.serverStream(clusterService.snapshot, { confirmWithinMs }, metadata, true);
  const stop = { close: () => stream.cancel() };
  const waiting = connection.stalls.expectResponse();
  let hasBegun = false;
  connection.adopt(stop);
  addAbortListener(signal, stop.close);
  try {
    if (signal?.aborted) stream.cancel();
    for await (const { chunk, sha256 } of stream) {
      waiting.cancel();
      hasBegun = true;
      if (chunk.length > 0) yield chunk;
      if (sha256 !== '') return sha256;
    }
    throw new QuorateError('UNREACHABLE', `${address}: the snapshot stream ended early`);
  } catch (error) {
    if (signal?.aborted || connection.closed) throw cancelled('the snapshot was aborted', signal);
    if (!isCallFailure(error)) throw error;
    const failure = failureOf(error, address);
    if (hasBegun || !(failure.isUnsent || failure.retry === 'elsewhere')) throw failure.error;
    return failure.error;
  } finally {
    waiting.cancel();
    removeAbortListener(signal, stop.close);
    connection.release(stop);
    // Ignore the error that canceling the stream emits.
    stream.on('error', () => {});
    stream.cancel();
  }
}

function isCallFailure(error: unknown): error is Parameters<typeof failureOf>[0] {
  return error instanceof Object && 'metadata' in error && 'code' in error && 'details' in error;
}

/** A member's own error says more than a failure to connect to another one. */
function summaryOf(failures: ReadonlyMap<Endpoint, QuorateError>): QuorateError | undefined {
  const errors = [...failures.values()];
  if (!errors.some(({ reason }) => reason === 'NO_QUORUM'))
    return errors.find(({ reason }) => reason !== 'UNREACHABLE') ?? errors.at(-1);
  const details = [...failures].map(
    ([{ address }, { reason, message }]) => `${address}: ${reason === 'UNREACHABLE' ? 'unreachable' : message}`,
  );
  return new QuorateError('NO_QUORUM', `no member could confirm that it is up to date (${details.join('; ')})`);
}
