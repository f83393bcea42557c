/** Limits on requests, their deduplication and their pages, and on bulk writes. */
import { KiB, MiB } from './units.js';

export const requestLimits = {
  /** Maximum length of a namespace, service or instance name, in characters. */
  nameLength: 128,
  /** Maximum size of an encoded command, unless it writes a large znode. This matches etcd's 1.5 MiB request limit. */
  commandBytes: 1.5 * MiB,
  /** Maximum changes per publish request, and operations in each list of a txn (as in etcd). */
  changesPerPublish: 128,
  /** Maximum operations in a txn that writes a protocol adapter's own records. */
  recordsPerTxn: 1_024,
  /**
   * Replaces `recordsPerTxn` from feature level `registryTxn` on. Enough to delete a Consul node with several thousand
   * services.
   */
  recordsPerRegistryTxn: 16_384,
  /** Maximum length of an author, content type, zone or version string, in characters. */
  labelLength: 256,
  commentLength: 1024,
  requestIdLength: 128,
  /** Request deduplication: retention time, number of requests and total size of their results. */
  requestRetentionMs: 600_000,
  requestsKept: 100_000,
  requestResultBytes: 64 * MiB,
  requestsEvictedPerEntry: 1_000,
  /** A paginated read ends its page after this many value bytes or items. */
  pageBytes: 1 * MiB,
  pageItems: 1_000,
  /** Bulk writes: maximum operations and bytes per message, and maximum unacknowledged messages per stream. */
  bulkOperations: 512,
  bulkBytes: 1.5 * MiB - 16 * KiB,
  bulkPackets: 20,
  /**
   * Number of bulk write streams, and bytes of their unacknowledged results, that are retained for
   * `requestRetentionMs`.
   */
  bulkStreamsKept: 10_000,
  bulkResultBytes: 16 * MiB,
  /** How long a member tries to commit a bulk write message before it ends the stream. */
  bulkDeadlineMs: 5_000,
  /** Maximum keys scanned for one page of `/api/v1/keys`, and for a search. */
  keysCounted: 50_000,
  keysSearched: 200_000,
  /** Maximum raw keys that one `KeyService.Delete` request deletes. This bounds the time that it takes to apply. */
  keysPerDelete: 10_000,
  /** Maximum size of a key or prefix that `KeyService` writes. Its commands repeat the key several times. */
  editedKeyBytes: 16 * KiB,
  /** Maximum size of a lock's name. */
  lockNameBytes: KiB,
  /** Maximum keys under a lock's name, including its holder and waiters. Each handover scans them. */
  keysPerLock: 10_000,
  /** The default TTL of a lock's lease. */
  lockTtlMs: 15_000,
  /** Maximum nesting depth of a JSON request body. */
  jsonDepth: 100,
  /** Timeout for a request that specifies no deadline. */
  defaultDeadlineMs: 60_000,
} as const;
