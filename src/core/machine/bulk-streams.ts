/**
 * Deduplication for bulk write streams. Tracks each stream's position and the results that its client has not
 * acknowledged. A retransmitted packet is not applied again and gets its original result. A packet that arrives after a
 * gap is rejected.
 */
import { FairMap } from '../../base/collections/fair-map.js';
import type { ClusterTime } from '../../base/ids.js';
import { message, nested } from '../model/messages/message.js';
import { userOfScoped } from './auth/permission.js';
import type { Bounds } from './bounds.js';
import type { BulkCommand, BulkOperation } from './commands/bulk.js';
import { checkFresh } from './config/staleness.js';
import { failure } from './failure.js';
import type { Journal } from './kv/journal.js';
import type { KeySpace } from './kv/key-space.js';
import type { Parts } from './parts.js';
import type { BulkFailure, BulkPacket, BulkResult, BulkState, ErrorResult, Result } from './types.js';

/** Estimated memory overhead of a stream (excluding its name), a packet, and an error (excluding its message). */
const STREAM_BYTES = 200;
const PACKET_BYTES = 100;
const ERROR_BYTES = 200;
/** A stream weighs at least its part of the size limit, so that a user's share reflects both limits. */
const MIN_WEIGHT = 1_678;

const NONE: readonly BulkFailure[] = [];

/** Applies one operation that passed validation. */
export type RunOperation = (operation: Exclude<BulkOperation, ErrorResult>) => Result;

export class BulkStreams {
  /** Ordered by the time of each stream's last packet. */
  private readonly streams = new FairMap<string, BulkState>();
  private loaded: (readonly [stream: string, state: BulkState])[] = [];
  private bytes = 0;

  /** @param isFair whether a full table evicts from the user with the most, or else the least recently used stream */
  constructor(
    private readonly keys: Pick<KeySpace, 'revision'>,
    private readonly journal: Journal,
    private readonly bounds: Bounds,
    private readonly isFair: () => boolean,
  ) {}

  /** Evicts a bounded number of streams that have been idle for longer than the retention period. */
  expire(clock: ClusterTime): void {
    const { requestRetentionMs, requestsEvictedPerEntry } = this.bounds;
    for (let evicted = 0; evicted < requestsEvictedPerEntry; evicted++) {
      const { oldest } = this.streams;
      if (oldest === undefined || oldest.value.appliedAt + requestRetentionMs > clock) return;
      this.evict(oldest.key, oldest.value);
    }
  }

  /** Applies the stream's next packet. Returns the cached result for a duplicate and an error for any other packet. */
  apply(
    entry: Pick<Parts, 'clock' | 'batchIndex' | 'storedPackets'>,
    command: BulkCommand,
    run: RunOperation,
  ): BulkResult | ErrorResult {
    const { stream, first, acknowledged, operations } = command;
    const known = this.streams.get(stream)?.value;
    const last = known?.last ?? 0;
    if (first <= last) return known?.packets.find(matchesPacket(command))?.result ?? expired(stream, first);
    if (first > last + 1) return known === undefined ? expired(stream, first) : gap(stream, first, last);
    const result = this.applyAll(operations, run);
    if (operations.length === 0) return result;
    this.remember(stream, known, {
      last: last + operations.length,
      appliedAt: entry.clock,
      index: entry.batchIndex,
      position: entry.storedPackets++,
      packets: [
        ...unacknowledged(known, acknowledged, this.bounds.bulkPackets - 1),
        { first, count: operations.length, result },
      ],
    });
    return result;
  }

  private applyAll(operations: readonly BulkOperation[], run: RunOperation): BulkResult {
    let rejections: BulkFailure[] | undefined;
    for (let position = 0; position < operations.length; position++) {
      const operation = operations[position] as BulkOperation;
      const result = operation.kind === 'error' ? operation : run(operation);
      if (result.kind !== 'error') continue;
      rejections ??= [];
      rejections.push({ position, error: result });
    }
    return { kind: 'bulk', revision: this.keys.revision, refusals: rejections ?? NONE };
  }

  /** Restores a stream from a snapshot. Streams may arrive in any order; call finishLoad() after the last one. */
  load(stream: string, state: BulkState): void {
    this.loaded.push([stream, state]);
  }

  finishLoad(): void {
    const loaded = this.loaded.sort(([, a], [, b]) => a.index - b.index || a.position - b.position);
    this.loaded = [];
    for (const [stream, state] of loaded) this.insert(stream, state, bytesOf(stream, state));
  }

  /** Stores a stream's state. Evicts other streams if the count or size limit would be exceeded. */
  private remember(stream: string, known: BulkState | undefined, state: BulkState): void {
    const { streams, bounds } = this;
    if (known !== undefined) {
      streams.delete(stream);
      this.bytes -= bytesOf(stream, known);
    }
    this.journal.write({ kind: 'bulk', stream, state });
    const bytes = bytesOf(stream, state);
    while (streams.size >= bounds.bulkStreamsKept || this.bytes + bytes > bounds.bulkResultBytes) {
      const victim = this.isFair() ? streams.oldestOfLargest : streams.oldest;
      if (victim === undefined) break;
      this.evict(victim.key, victim.value);
    }
    this.insert(stream, state, bytes);
  }

  private insert(stream: string, state: BulkState, bytes: number): void {
    this.streams.set(stream, state, userOfScoped(stream), Math.max(bytes, MIN_WEIGHT));
    this.bytes += bytes;
  }

  private evict(stream: string, state: BulkState): void {
    this.streams.delete(stream);
    this.bytes -= bytesOf(stream, state);
    this.journal.write({ kind: 'bulk', stream, state: undefined });
  }
}

function matchesPacket({ first, operations }: BulkCommand): (packet: BulkPacket) => boolean {
  return (packet) => packet.first === first && packet.count === operations.length;
}

function unacknowledged(known: BulkState | undefined, acknowledged: number, max: number): readonly BulkPacket[] {
  const packets = known?.packets.filter(({ first, count }) => first + count - 1 > acknowledged) ?? [];
  return packets.slice(Math.max(0, packets.length - max));
}

/** Estimates a stream's size from its content only, so that all members evict at the same point. */
function bytesOf(stream: string, { packets }: BulkState): number {
  let bytes = STREAM_BYTES + stream.length;
  for (const { result } of packets) {
    bytes += PACKET_BYTES;
    for (const { error } of result.refusals) bytes += ERROR_BYTES + error.message.length;
  }
  return bytes;
}

function expired(stream: string, first: number): ErrorResult {
  return failure('STREAM_EXPIRED', message('streamExpired', stream, first), { stream });
}

function gap(stream: string, first: number, last: number): ErrorResult {
  return failure('STREAM_GAP', message('streamGap', stream, first, last), { stream, last: String(last) });
}

/**
 * Rejects a bulk write packet that was validated against outdated schemas or layers. The member cannot redo just this
 * packet, because later ones are already in flight. The error is STREAM_GAP, which makes the client resend them all.
 */
export function checkFreshPacket(parts: Parts, { stream, first, operations }: BulkCommand): ErrorResult | undefined {
  if (parts.rules.isEmpty) return undefined;
  for (const operation of operations) {
    const found = operation.kind === 'configPublish' && checkFresh(parts, operation, false);
    if (found)
      return failure('STREAM_GAP', message('stalePacket', nested(found.message)), { stream, last: String(first - 1) });
  }
  return undefined;
}
