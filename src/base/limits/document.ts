/** Limits on documents, their schemas, layers, history and secrets, and on `quorate apply`. */
import { KiB, MiB } from './units.js';

export const documentLimits = {
  /** Maximum length of a document key, in characters. */
  configKeyLength: 512,
  /** Maximum size of a document value. */
  configValueBytes: 1 * MiB,
  /** Maximum attempts to prepare a command while its schemas or layers change concurrently. */
  prepareAttempts: 20,
  schemaBytes: 256 * KiB,
  schemasPerNamespace: 1_000,
  /** Maximum existing documents that a new schema is validated against. */
  documentsPerSchema: 5_000,
  /** Maximum schema violations listed when a new schema is rejected. */
  violationsListed: 5,
  layersPerDocument: 16,
  layerDepth: 8,
  /**
   * Maximum entries that a publish response lists per document for values removed by a null, and for properties that
   * Spring would read differently.
   */
  removalsListed: 20,
  /** Maximum nesting depth of a parsed document or schema. */
  contentDepth: 64,
  /** Maximum size of a parsed document or schema with its YAML aliases expanded. */
  expandedCharacters: 2 * MiB,
  /** Maximum total length of a document's fully qualified property names under Spring's merge rules. */
  propertyNameCharacters: 32 * MiB,
  /** Base timeout of one job in the worker thread that merges and validates documents. */
  contentJobMs: 2_000,
  /** Parsing YAML takes about a second per MiB, so a large job gets more time, up to a maximum. */
  contentJobMsPerMiB: 4_000,
  contentJobMaxMs: 10_000,
  /** Heap limit of the worker thread that merges and validates documents. */
  contentHeapMiB: 256,
  /** Heap limit, timeout and maximum job size of the second thread, which runs short jobs while the first is busy. */
  contentExpressHeapMiB: 64,
  contentExpressMs: 300,
  contentExpressBytes: 256 * KiB,
  /** Maximum input size of one merge or validation job, and of all queued jobs together. */
  contentJobBytes: 16 * MiB,
  /** The results that each content thread keeps for a repeated request. They are part of its heap. */
  contentCacheBytes: 8 * MiB,
  contentWaitingBytes: 64 * MiB,
  /** Stable versions retained per document. The same number of aborted versions is retained. */
  keptVersions: 100,
  /** Maximum records per command, and documents per request, of a purge or the removal of a namespace. */
  purgedVersionsPerCommand: 500,
  purgedDocumentsPerCall: 2_000,
  /** Maximum directories of `quorate apply`, unless an administrator adds them. */
  directories: 1_000,
  /** A directory's lock expires this long after its last renewal. */
  directoryLockMs: 15_000,
  /** Maximum resources that one request claims or disowns for a directory, and the size of each one's name. */
  claimsPerUpdate: 200,
  resourceNameBytes: 1_100,
  /** How long one page of a content search or a namespace comparison may take, including waits for its turn. */
  scanPageMs: 500,
  /** Maximum length of the text of a content search. V8's string search can take quadratic time above 250. */
  searchTextLength: 200,
  /** Maximum matching lines returned for one document. */
  searchLines: 10,
  /** Maximum size of the master key file. */
  keyFileBytes: 16 * KiB,
  /** Maximum data keys that one command rewraps. */
  keysPerRewrap: 128,
  /** Maximum secrets that the documents of one binding can reference. */
  secretReferences: 128,
  /** Maximum entries and uncompressed size of an Apollo or Nacos export. */
  archiveEntries: 100_000,
  archiveBytes: 256 * MiB,
} as const;
