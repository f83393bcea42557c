/** Streams a Raft snapshot to a lagging member: a start record, data chunks, and an end record with the hash. */

import { assert } from '../../base/assert.js';
import { index, type MemberId, type Term, term } from '../../base/ids.js';
import type { SnapshotMeta } from '../../core/raft/types.js';
import type { CallEnd } from '../../net/grpc/call-headers.js';
import type { Channel } from '../../net/grpc/channel.js';
import { OK } from '../../net/grpc/status.js';
import { DecodeError } from '../../wire/proto/decode-error.js';
import { type SnapshotChunk, type SnapshotStart, peerService as service } from '../../wire/proto/gen/internal.js';
import { membershipOf, membershipRecord, noMembers } from '../../wire/proto/membership.js';
import type { SentMetadata } from './handshake.js';
import type { IncomingSnapshot } from './transport.js';

export interface OutgoingSnapshot {
  readonly term: Term;
  readonly meta: SnapshotMeta;
  readonly chunks: AsyncIterable<Uint8Array>;
  /** Called after the last chunk. */
  sha256(): Promise<string>;
}

/** The stream broke or was rejected, as opposed to an error while reading the snapshot. */
export class SnapshotStreamError extends Error {
  override readonly name = 'SnapshotStreamError';
}

/**
 * Streams a snapshot as fast as the receiver takes it, then closes the channel. A separate connection keeps heartbeats
 * from queueing behind the snapshot. Returns whether the receiver installed it.
 * @throws SnapshotStreamError, also if one of `signals` is aborted; or the error of the source
 */
export async function streamSnapshot(
  channel: Channel,
  metadata: SentMetadata,
  snapshot: OutgoingSnapshot,
  signals: readonly AbortSignal[],
): Promise<boolean> {
  const { path, request, response } = service.installSnapshot;
  let reply: Buffer | undefined;
  let isOpen = true;
  let onDrained = () => {};
  let onEnded = (_end: CallEnd) => {};
  const ended = new Promise<CallEnd>((resolve) => {
    onEnded = resolve;
  });
  const call = channel.call(
    { path, metadata },
    {
      onMessage: (message) => {
        reply = Buffer.from(message);
      },
      onDrained: () => onDrained(),
      onEnded: (end) => {
        isOpen = false;
        onDrained();
        onEnded(end);
      },
    },
  );
  const abort = () => call.cancel();
  for (const signal of signals) signal.addEventListener('abort', abort, { once: true });
  try {
    if (signals.some(({ aborted }) => aborted)) abort();
    call.write(request.encode({ start: startRecord(snapshot.term, snapshot.meta) }));
    for await (const data of snapshot.chunks) {
      if (!isOpen) break;
      await new Promise<void>((resolve) => {
        onDrained = resolve;
        call.write(request.encode({ data }));
      });
    }
    if (isOpen) call.write(request.encode({ end: { sha256: await snapshot.sha256() } }));
    call.end();
    const { code, details } = await ended;
    if (code !== OK) throw new SnapshotStreamError(details);
    try {
      return reply !== undefined && response.decode(reply).installed;
    } catch (error) {
      throw error instanceof DecodeError ? new SnapshotStreamError(error.message) : error;
    }
  } finally {
    for (const signal of signals) signal.removeEventListener('abort', abort);
    channel.close();
  }
}

/**
 * Reads the start record and returns the rest as a chunk stream with backpressure. Returns undefined if the first
 * record is not a start record.
 * @throws DecodeError or a stream error
 */
export async function incomingSnapshot(
  messages: AsyncIterable<Buffer>,
  from: MemberId,
): Promise<IncomingSnapshot | undefined> {
  const records = recordsOf(messages);
  const first = await records.next();
  const start = first.done ? undefined : first.value.start;
  if (!start) return undefined;
  let sha256: string | undefined;
  async function* chunks(): AsyncGenerator<Uint8Array> {
    for await (const record of records) {
      if (record.data) yield record.data;
      if (record.end) {
        sha256 = record.end.sha256;
        return;
      }
    }
    throw new Error('the stream ended before the end of the snapshot');
  }
  return {
    from,
    term: term(start.term),
    meta: metaOf(start),
    chunks: chunks(),
    sha256() {
      assert(sha256 !== undefined, 'the snapshot hash is read after the last chunk');
      return sha256;
    },
  };
}

async function* recordsOf(messages: AsyncIterable<Buffer>): AsyncGenerator<SnapshotChunk> {
  for await (const bytes of messages) yield service.installSnapshot.request.decode(bytes);
}

function startRecord(term: Term, { index, term: indexTerm, membership }: SnapshotMeta) {
  return { term, index, indexTerm, membership: membershipRecord(membership) };
}

function metaOf(start: SnapshotStart): SnapshotMeta {
  const membership = start.membership ? membershipOf(start.membership) : noMembers;
  return { index: index(start.index), term: term(start.indexTerm), membership };
}
