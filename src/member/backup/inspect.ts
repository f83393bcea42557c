/** Summarizes the contents of a snapshot file. */

import type { LeaseId } from '../../base/ids.js';
import { CHILD_BYTES, memoryOf, memoryOfZnode } from '../../core/machine/footprint.js';
import type { LeaseState } from '../../core/machine/types.js';
import { REGISTRY_ROOT } from '../../core/model/registry-keys.js';
import { decodeSnapshotRecord, decodeStoredMeta, type StoredMeta } from '../../storage/records.js';
import { GENERATION_BYTES, RecordKind } from '../../storage/schema.js';
import type { SnapshotFileMetadata } from '../../storage/snapshot-file-layout.js';
import type { SnapshotRecord } from '../../storage/store.js';
import { DecodeError } from '../../wire/proto/decode-error.js';
import { LiveKeys } from './live-keys.js';
import { invalidSnapshot } from './snapshot-error.js';
import { SnapshotFile } from './snapshot-file.js';
import { type RawRecord, snapshotRecords } from './snapshot-records.js';

export interface SnapshotSummary {
  /** The snapshot file's metadata. Undefined if etcdctl saved the file. */
  readonly metadata: SnapshotFileMetadata | undefined;
  readonly state: StoredMeta;
  /** Number of live keys at the snapshot's revision. */
  readonly keys: number;
  /** Number of key versions, including old versions and tombstones. */
  readonly versions: number;
  /** How many of the versions had been deleted, and came back on the member that the snapshot was taken from. */
  readonly surplus: number;
  readonly leases: number;
  /** Expired replacements for the leases of keys that came back without theirs. */
  readonly missingLeases: ReadonlyMap<LeaseId, LeaseState>;
  /** The state machine's estimate of the memory needed to load the snapshot. */
  readonly memoryBytes: number;
  /** File size. */
  readonly bytes: number;
  readonly sha256: string;
}

type Verified = Omit<SnapshotSummary, 'keys' | 'memoryBytes' | 'missingLeases'> & { readonly znodeBytes: number };
type OnRecord = (record: SnapshotRecord) => void;

/** Verifies a snapshot file and counts its keys. Memory use grows with the number of keys. @throws FatalError */
export async function inspectSnapshot(path: string, visit?: OnRecord): Promise<SnapshotSummary> {
  const live = new LiveKeys();
  const leases = new Set<LeaseId>();
  const onRecord: OnRecord = (record) => {
    visit?.(record);
    if (record.kind === 'lease') leases.add(record.id);
    if (record.kind === 'version') live.add(record.version);
  };
  const { znodeBytes, ...verified } = await verifySnapshot(path, { onRecord });
  const missingLeases = verified.surplus > 0 ? live.missingLeases(leases, verified.state.clock) : new Map();
  return { ...verified, keys: live.size, missingLeases, memoryBytes: memoryFor(live, verified) + znodeBytes };
}

/**
 * Reads a whole file, verifies its hash and decodes each of its records, in constant memory.
 * @throws FatalError
 */
export async function verifySnapshot(
  path: string,
  { onRecord, signal }: { readonly onRecord?: OnRecord; readonly signal?: AbortSignal },
): Promise<Verified> {
  const file = await SnapshotFile.verified(path, signal);
  const count = new RecordCounter(onRecord);
  try {
    for await (const records of snapshotRecords(file.chunks())) {
      signal?.throwIfAborted();
      for (const record of records) count.add(record);
    }
    const { bytes, metadata, sha256 } = file;
    return { metadata, ...count.result, bytes, sha256 };
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw invalidSnapshot(
      path,
      `cannot be decoded (${error.message}): it may have been saved by a newer version of Quorate`,
      error,
    );
  }
}

const generation = Buffer.alloc(GENERATION_BYTES);

class RecordCounter {
  private state: StoredMeta | undefined;
  private versions = 0;
  private leases = 0;
  private znodeBytes = 0;

  constructor(private readonly onRecord: OnRecord | undefined) {}

  add({ key, value }: RawRecord): void {
    if (key.length === 1 && key[0] === RecordKind.state) {
      this.state = decodeStoredMeta(value);
      return;
    }
    const record = decodeSnapshotRecord(Buffer.concat([generation, key]), value);
    if (record.kind === 'lease') this.leases++;
    if (record.kind === 'znode' && record.record)
      this.znodeBytes += CHILD_BYTES + memoryOfZnode(record.path, record.record.acl);
    if (record.kind === 'version') this.versions++;
    this.onRecord?.(record);
  }

  get result(): Pick<Verified, 'state' | 'versions' | 'surplus' | 'leases' | 'znodeBytes'> {
    const { state, versions, leases, znodeBytes } = this;
    if (!state) throw new DecodeError('the state machine metadata is missing');
    if (versions < state.versions) throw new DecodeError(`found ${versions} key versions, expected ${state.versions}`);
    return { state, versions, surplus: versions - state.versions, leases, znodeBytes };
  }
}

function memoryFor(live: LiveKeys, { versions, leases }: Pick<Verified, 'versions' | 'leases'>): number {
  let characters = 0;
  let instances = 0;
  for (const key of live.keys()) {
    characters += key.length;
    if (key.startsWith(REGISTRY_ROOT)) instances++;
  }
  const { size: keys } = live;
  return memoryOf({ keys, live: keys, characters, older: versions - keys, leases, leased: instances, instances });
}
