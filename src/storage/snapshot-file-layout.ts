/**
 * The layout of a backup file (docs/internals/storage.md). `etcdctl snapshot save` produces the same layout without
 * the metadata:
 *
 *     snapshot | JSON metadata | zero padding | "quorate1" | snapshot length (u64, big-endian) | SHA-256 (32 bytes)
 *
 * The SHA-256 covers everything before it. That part is padded to a multiple of 512 bytes, as etcd's tools expect.
 */

export const MAGIC = Buffer.from('quorate1');
export const HASH_BYTES = 32;
/** The size of the trailer (magic, length and hash), which a reader reads first. */
export const TAIL_BYTES = MAGIC.length + 8 + HASH_BYTES;

const PAGE_BYTES = 512;
/** The maximum size of the metadata. Anything larger is invalid. */
export const MAX_METADATA_BYTES = 64 * 1024;

/** Information that the snapshot itself does not contain. Absent from files saved by etcdctl. */
export interface SnapshotFileMetadata {
  readonly clusterId: number;
  /** The time of the backup in ISO 8601, by the clock of the host that saved it. */
  readonly savedAt: string;
  /** The version of Quorate that saved the backup. */
  readonly version: string;
}

/**
 * Returns the bytes between a snapshot of this length and the hash. Without metadata, this is what etcd clients save.
 */
export function footerOf(snapshotBytes: number, metadata?: SnapshotFileMetadata): Buffer {
  const text = Buffer.from(metadata ? JSON.stringify(metadata) : '', 'utf8');
  const minBytes = text.length + MAGIC.length + 8;
  const zeros = (PAGE_BYTES - ((snapshotBytes + minBytes) % PAGE_BYTES)) % PAGE_BYTES;
  const footer = Buffer.alloc(zeros + minBytes);
  text.copy(footer);
  MAGIC.copy(footer, text.length + zeros);
  footer.writeBigUInt64BE(BigInt(snapshotBytes), text.length + zeros + MAGIC.length);
  return footer;
}

/**
 * Parses the metadata between the snapshot and the magic. Returns undefined if there is none.
 * @throws SyntaxError
 */
export function parseMetadata(bytes: Buffer): SnapshotFileMetadata | undefined {
  const end = bytes.indexOf(0);
  const text = bytes.toString('utf8', 0, end < 0 ? bytes.length : end);
  if (text === '') return undefined;
  const parsed: unknown = JSON.parse(text);
  if (!isMetadata(parsed)) throw new SyntaxError('fields are missing');
  return parsed;
}

function isMetadata(value: unknown): value is SnapshotFileMetadata {
  return (
    typeof value === 'object' &&
    value !== null &&
    'clusterId' in value &&
    typeof value.clusterId === 'number' &&
    'savedAt' in value &&
    typeof value.savedAt === 'string' &&
    'version' in value &&
    typeof value.version === 'string'
  );
}
