/** Finds the keys and documents that an import would overwrite with a different value. */
import { concurrently } from '../../base/async/concurrently.js';
import { Code } from '../../base/errors.js';
import { QuorateError } from '../../client/index.js';
import type { EtcdServer } from '../../programs/import/etcd-server.js';
import { isReserved, quoteKey } from '../../programs/import/key-range.js';
import { Listing } from '../../programs/import/listing.js';
import { CommandExit, exitCodeOf } from '../../terminal/exit-codes.js';
import type { Session } from '../../terminal/session.js';
import { kvService } from '../../wire/proto/gen/etcd.js';
import { KeyClient } from '../commands/kv/key-client.js';
import { isDenied } from '../optional-read.js';
import type { AnyLine, Line } from './line.js';

type Stored = Uint8Array | 'unreadable' | undefined;

const batchLines = 1_000;
const batchBytes = 16 * 2 ** 20;

export async function findConflicts(lines: AsyncIterable<AnyLine>, session: Session, cluster: EtcdServer) {
  const conflicts = new Map<string, string>();
  // A file may write a name several times, and an earlier run may have stopped after any of those lines.
  const expected = new Set<string>();
  for await (const batch of batches(lines)) {
    const stored = await storedValues(batch, session, cluster);
    for (const [i, line] of batch.entries()) {
      const current = stored[i];
      const id = line.kind === 'key' ? `key ${line.key.toString('latin1')}` : `document ${line.name}`;
      if (line.value === undefined || (current instanceof Uint8Array && line.value.equals(current))) {
        expected.add(id);
        conflicts.delete(id);
      } else if (current !== undefined && !expected.has(id)) {
        const name = line.kind === 'key' ? quoteKey(line.key) : line.name;
        conflicts.set(id, current === 'unreadable' ? `${name} (not compared, because you may not read it)` : name);
      }
    }
  }
  const listing = new Listing();
  for (const name of conflicts.values()) listing.add(name);
  return listing;
}

async function* batches(lines: AsyncIterable<AnyLine>): AsyncGenerator<Line[]> {
  let [batch, bytes]: [Line[], number] = [[], 0];
  for await (const line of lines) {
    // The cluster rejects a reserved or empty key, so nothing is overwritten.
    if (line.kind !== 'document' && (line.kind !== 'key' || line.key.length === 0 || isReserved(line.key))) continue;
    batch.push(line);
    bytes += line.value?.length ?? 0;
    if (batch.length < batchLines && bytes < batchBytes) continue;
    yield batch;
    [batch, bytes] = [[], 0];
  }
  yield batch;
}

async function storedValues(batch: readonly Line[], session: Session, cluster: EtcdServer): Promise<Stored[]> {
  const client = new KeyClient(session.connection);
  const keys = batch.flatMap((line) => (line.kind === 'key' && line.value ? [line.key] : []));
  const mayExist = await existenceOf(keys, cluster);
  return concurrently(batch, async (line) => {
    if (line.value === undefined) return undefined;
    if (line.kind === 'document') return documentValue(line.name, session);
    return mayExist(line.key) ? client.read(line.key) : undefined;
  });
}

/** Rules out new keys with one request. Unlike a listing, a range read fails if it would omit unreadable keys. */
async function existenceOf(keys: readonly Buffer[], cluster: EtcdServer): Promise<(key: Buffer) => boolean> {
  const sorted = keys.toSorted(Buffer.compare);
  const [first, last] = [sorted[0], sorted.at(-1)];
  if (!first || !last) return () => true;
  try {
    const range = { key: first, range_end: Buffer.concat([last, Buffer.of(0)]) };
    const { kvs, more } = await cluster.call(kvService.range, { ...range, keys_only: true, limit: batchLines });
    const found = new Set(kvs.map(({ key }) => key.toString('latin1')));
    const end = kvs.at(-1)?.key ?? Buffer.of();
    return (key) => found.has(key.toString('latin1')) || (more && key.compare(end) > 0);
  } catch (error) {
    if (exitCodeOf(error) !== CommandExit.DENIED) throw error;
    return () => true;
  }
}

/** Returns undefined also if the cluster will reject the line, as for a layered document, an invalid name or a denial. */
async function documentValue(name: string, { client }: Session): Promise<Stored> {
  try {
    const stable = await client.config.get(name, { stable: true });
    if (!stable || stable.layers) return undefined;
    return stable.withheld ? 'unreadable' : stable.value;
  } catch (error) {
    if (isDenied(error) || (error instanceof QuorateError && error.code === Code.INVALID_ARGUMENT)) return undefined;
    throw error;
  }
}
