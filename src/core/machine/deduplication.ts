/**
 * Request deduplication. Caches the outcome of each recent request id, so that a retry gets the same response and is
 * applied only once.
 */

import { Fifo } from '../../base/fifo.js';
import type { ClusterTime } from '../../base/ids.js';
import type { KeyVersion } from '../model/key-version.js';
import type { Bounds } from './bounds.js';
import type { Journal } from './kv/journal.js';
import type { OperationResult, RequestState, Result } from './types.js';

/** Estimated memory overhead of a cached request, excluding its id and result. */
const OVERHEAD_BYTES = 200;

export class RequestDeduplication {
  private readonly requests = new Map<string, RequestState>();
  /** Request ids, oldest first. */
  private readonly ages = new Fifo<string>();
  private bytes = 0;

  constructor(
    private readonly journal: Journal,
    private readonly bounds: Bounds,
  ) {}

  get size(): number {
    return this.requests.size;
  }

  find(id: string): RequestState | undefined {
    return this.requests.get(id);
  }

  /** Caches a new request's outcome. Evicts the oldest requests if the count or size limit is exceeded. */
  remember(id: string, record: RequestState): void {
    this.insert(id, record);
    this.journal.write({ kind: 'request', id, record });
    while (this.requests.size > this.bounds.requestsKept || this.bytes > this.bounds.requestResultBytes)
      this.evictOldest();
  }

  /**
   * Evicts requests older than the retention period, by the cluster clock. The number evicted per log entry is bounded.
   */
  expire(now: ClusterTime): void {
    for (let evicted = 0; evicted < this.bounds.requestsEvictedPerEntry; evicted++) {
      const id = this.ages.at(0);
      const oldest = id === undefined ? undefined : this.requests.get(id);
      if (oldest === undefined || oldest.appliedAt + this.bounds.requestRetentionMs > now) return;
      this.evictOldest();
    }
  }

  /** Restores a request from a snapshot. Requests may arrive in any order; call finishLoad() after the last one. */
  load(id: string, record: RequestState): void {
    this.requests.set(id, record);
  }

  finishLoad(): void {
    const loaded = [...this.requests].sort(([, a], [, b]) => a.index - b.index || a.position - b.position);
    this.requests.clear();
    for (const [id, record] of loaded) this.insert(id, record);
  }

  private insert(id: string, record: RequestState): void {
    this.requests.set(id, record);
    this.ages.push(id);
    this.bytes += bytesOf(id, record);
  }

  private evictOldest(): void {
    const id = this.ages.shift();
    const record = id === undefined ? undefined : this.requests.get(id);
    if (id === undefined || record === undefined) return;
    this.requests.delete(id);
    this.bytes -= bytesOf(id, record);
    this.journal.write({ kind: 'request', id, record: undefined });
  }
}

/** Estimates a request's size from its content only, so that all members evict at the same point. */
function bytesOf(id: string, record: RequestState): number {
  return OVERHEAD_BYTES + id.length + resultBytes(record.outcome.result);
}

function resultBytes(result: Result): number {
  switch (result.kind) {
    case 'put':
      return result.previous === undefined ? 0 : versionBytes(result.previous);
    case 'deleteRange':
      return sum(result.previous, versionBytes);
    case 'range':
      return sum(result.items, versionBytes);
    case 'txn':
      return sum(result.responses, (response: OperationResult) => 16 + resultBytes(response));
    case 'configPublish':
      return 8 * result.versions.length;
    case 'error':
      return result.message.length;
    default:
      return 0;
  }
}

function versionBytes(version: KeyVersion): number {
  return 64 + version.key.length + version.value.byteLength;
}

function sum<T>(items: readonly T[], bytes: (item: T) => number): number {
  let total = 0;
  for (const item of items) total += bytes(item);
  return total;
}
