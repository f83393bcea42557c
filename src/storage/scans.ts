/** Bulk reads. Records are verified and read page by page, yielding to the event loop between pages. */
import type { Index, Revision } from '../base/ids.js';
import type { KeyVersion } from '../core/model/key-version.js';
import type { Entry } from '../core/raft/types.js';
import { DecodeError } from '../wire/proto/decode-error.js';
import { ChainHash } from './chain.js';
import { describeSurplus } from './corruption.js';
import { type Disk, forEachPage, type Scan, type StartupPage } from './disk.js';
import type { RecordVerifier } from './record-verifier.js';
import { decodeEntry, decodeSnapshotRecord, decodeStoredMeta } from './records.js';
import { GENERATION_BYTES, isInGeneration, logKey, Prefix, RecordKind, versionKey } from './schema.js';
import type { SliceHash, SnapshotRecord } from './store.js';

export async function readEntries(
  disk: Disk,
  verifier: RecordVerifier,
  generation: number,
  first: Index,
  last: Index,
  maxBytes: number,
): Promise<Entry[]> {
  const entries: Entry[] = [];
  let bytes = 0;
  await forEachPage(disk.scan(logKey(generation, first), logKey(generation, last + 1)), (page) => {
    for (const [key, stored] of page) {
      const entry = verifier.decode(key, stored, (value) => decodeEntry(key, value));
      bytes += entry.data.length;
      if (bytes > maxBytes && entries.length > 0) return false;
      if (entry.index !== first + entries.length)
        throw verifier.inconsistent(`log entry ${first + entries.length} is missing`);
      entries.push(entry);
    }
    return true;
  });
  if (entries.length === 0) throw verifier.inconsistent(`log entry ${first} is missing`);
  return entries;
}

export async function scanVersions(
  disk: Disk,
  verifier: RecordVerifier,
  generation: number,
  after: Revision,
  upTo: Revision,
  maxBytes: number,
): Promise<KeyVersion[]> {
  const versions: KeyVersion[] = [];
  if (upTo <= after) return versions;
  let bytes = 0;
  let revision = 0;
  const scan = disk.scan(versionKey(generation, after + 1, 0), versionKey(generation, upTo + 1, 0));
  await forEachPage(scan, (page) => {
    for (const [key, stored] of page) {
      const version = verifier.decode(key, stored, (value) => versionOf(key, value));
      if (version.modRevision !== revision && bytes > maxBytes) return false;
      revision = version.modRevision;
      bytes += version.value.length + version.key.length;
      versions.push(version);
    }
    return true;
  });
  return versions;
}

function versionOf(key: Buffer, value: Buffer): KeyVersion {
  const record = decodeSnapshotRecord(key, value);
  if (record.kind !== 'version') throw new DecodeError('it is not a version');
  return record.version;
}

/** Hashes state machine records until it has read `maxBytes`. The result has the key at which it stopped early. */
export async function hashRecords(scan: Scan, verifier: RecordVerifier, maxBytes: number): Promise<SliceHash> {
  // Hashing each record's checksum is enough, because the checksum covers its key and value.
  const hash = new ChainHash();
  let bytes = 0;
  let to: Uint8Array | undefined;
  await forEachPage(scan, (page) => {
    for (const [key, stored] of page) {
      if (bytes >= maxBytes) {
        to = Buffer.from(key.subarray(GENERATION_BYTES));
        return false;
      }
      hash.written(stored.readInt32BE(verifier.value(key, stored).length));
      bytes += key.length + stored.length;
    }
    return true;
  });
  return { hash: hash.toString(), to };
}

/**
 * Visits all state machine records except the metadata record. To detect records hidden by a corrupt key, it checks
 * that the metadata comes first with an applied index of at least `known`, that the version count matches, and that a
 * record of another range follows.
 * @returns false if there is no such metadata record, in which case nothing was visited
 */
export async function loadMachine(
  scan: Scan<StartupPage>,
  verifier: RecordVerifier,
  generation: number,
  known: Index,
  visit: (record: SnapshotRecord) => void,
): Promise<boolean> {
  let expected: number | undefined;
  let versions = 0;
  let ended = false;
  await forEachPage(scan, (page) => {
    if ('versions' in page) {
      ended = page.generation !== generation;
      if (ended) return false;
      if (expected === undefined) return false;
      versions += page.length;
      for (const version of page.versions) visit({ kind: 'version', version });
      return true;
    }
    for (const [key, stored] of page) {
      if (!isInGeneration(key, Prefix.machine, generation)) {
        ended = key[0] === Prefix.start || isInGeneration(key, Prefix.machine, key.readUInt32BE(1));
        return false;
      }
      const value = verifier.value(key, stored);
      try {
        if (expected === undefined) {
          if (key.length !== GENERATION_BYTES + 1 || key[GENERATION_BYTES] !== RecordKind.state) return false;
          const state = decodeStoredMeta(value);
          if (state.appliedIndex < known) return false;
          expected = state.versions;
          continue;
        }
        // Copy the record, because a retained view would keep the whole page in memory. Key versions are copied later,
        // and only if they are retained. Named records become strings.
        const kind = key[GENERATION_BYTES];
        const needsCopy = kind !== RecordKind.version && kind !== RecordKind.named;
        const record = decodeSnapshotRecord(key, needsCopy ? Buffer.from(value) : value);
        if (kind === RecordKind.version) versions++;
        visit(record);
      } catch (error) {
        throw verifier.corrupt(key, error);
      }
    }
    return true;
  });
  if (expected === undefined) return false;
  if (!ended) throw verifier.inconsistent("the state machine's last record is not followed by the log start record");
  if (versions === expected) return true;
  const cause = versions > expected ? `: ${describeSurplus(versions - expected)}` : '';
  throw verifier.inconsistent(`there are ${versions} versions, but ${expected} were written${cause}`);
}
