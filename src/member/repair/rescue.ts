/** Saves the readable data of a data directory to a snapshot file, from which a new cluster can be restored. */
import { createHash } from 'node:crypto';
import { mkdir, rm } from 'node:fs/promises';
import path from 'node:path';
import { asBuffer } from '../../base/bytes.js';
import { ExitCode, FatalError } from '../../base/errors.js';
import { type ClusterId, type Key, type MemberId, revision } from '../../base/ids.js';
import { uniqueSuffix } from '../../base/system/unique-suffix.js';
import { decodeStoredMeta, encodeStoredMeta } from '../../storage/records.js';
import { RecordKind } from '../../storage/schema.js';
import type { Identity, Snapshot } from '../../storage/store.js';
import type { SnapshotSummary } from '../backup/inspect.js';
import { fileFailure } from '../backup/snapshot-error.js';
import { frameRecord, type RawRecord, snapshotRecords } from '../backup/snapshot-records.js';
import { withStore } from '../backup/with-store.js';
import { writeSnapshot } from '../backup/write.js';
import type { Contents } from './contents.js';
import { readUnused } from './in-use.js';
import { readDirectory } from './read-directory.js';
import type { ReadableFiles } from './readable-files.js';
import { type Rebuilt, rebuild } from './rebuild.js';

/**
 * If data may be lost, the revision is bumped by this much. Otherwise a lost revision number would be reused, and a
 * client could mistake the new change for the one it had seen.
 */
export const SKIPPED_REVISIONS = 1_000_000_000;

const PLACEHOLDER_IDENTITY: Identity = { clusterId: 1 as ClusterId, memberId: 1 as MemberId, memberName: 'unknown' };

export interface Rescued extends Rebuilt {
  readonly files: ReadableFiles['files'];
  readonly contents: Contents;
  readonly summary: SnapshotSummary;
}

/** @throws FatalError if the rescue fails; no file is created in that case */
export async function rescue(directory: string, file: string, version: string): Promise<Rescued> {
  const scratch = path.join(path.dirname(file), `.${path.basename(file)}.rescue-${uniqueSuffix()}`);
  return readUnused(directory, async () => {
    const { files, contents } = await readDirectory(directory);
    if (contents.log.last === 0 && contents.machine.versions === 0)
      throw new FatalError(`data directory ${directory} has no readable data`, ExitCode.DATA);
    await mkdir(scratch, { mode: 0o700 }).catch((error: unknown) => {
      throw fileFailure(file, 'write', error);
    });
    try {
      return await withStore(path.join(scratch, 'db'), contents.identity ?? PLACEHOLDER_IDENTITY, async (store) => {
        const now = new Date();
        const rebuilt = await rebuild(files, contents, store, now.getTime());
        const snapshot = await store.openSnapshot();
        try {
          const metadata = { clusterId: contents.identity?.clusterId ?? 0, savedAt: now.toISOString(), version };
          const summary = await writeSnapshot(file, chunksOf(snapshot, rebuilt.isComplete), metadata);
          return { ...rebuilt, files: files.files, contents, summary };
        } finally {
          await snapshot.close();
        }
      });
    } finally {
      await rm(scratch, { recursive: true, force: true });
    }
  });
}

async function* chunksOf(snapshot: Snapshot, isComplete: boolean): AsyncGenerator<Uint8Array, string> {
  const hash = createHash('sha256');
  for await (const records of snapshotRecords(buffers(snapshot.chunks('file')))) {
    const bytes = Buffer.concat((isComplete ? records : records.flatMap(resetHistory)).map(frameRecord));
    hash.update(bytes);
    yield bytes;
  }
  return hash.digest('hex');
}

async function* buffers(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer> {
  for await (const chunk of chunks) yield asBuffer(chunk);
}

/**
 * Rewrites a record after data loss. All history is compacted, so that nothing reads across the gap. Deduplication
 * records are dropped, so that the retry of a lost write is not reported as already applied.
 */
function resetHistory(record: RawRecord): RawRecord[] {
  const [kind] = record.key;
  if (kind === RecordKind.request || kind === RecordKind.bulk) return [];
  if (kind !== RecordKind.state) return [record];
  const state = decodeStoredMeta(record.value);
  const next = revision(state.revision + SKIPPED_REVISIONS);
  const value = encodeStoredMeta({
    ...state,
    revision: next,
    compactedRevision: next,
    compactionCursor: '' as Key,
  });
  return [{ key: record.key, value }];
}
