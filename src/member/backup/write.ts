/** Writes snapshot files atomically, readable only by their owner. */

import { createHash } from 'node:crypto';
import { type FileHandle, open, rm } from 'node:fs/promises';
import path from 'node:path';
import { renamePath } from '../../base/system/platform.js';
import { syncDirectory } from '../../base/system/sync-directory.js';
import { uniqueSuffix } from '../../base/system/unique-suffix.js';
import { footerOf, type SnapshotFileMetadata } from '../../storage/snapshot-file-layout.js';
import { inspectSnapshot, type SnapshotSummary } from './inspect.js';
import { fileFailure, invalidSnapshot } from './snapshot-error.js';

/**
 * Writes a Raft snapshot to a file. An existing file is replaced only after the new one is synced and verified.
 * @param chunks yields the snapshot data, then returns its SHA-256 in lowercase hex
 * @throws FatalError if the file cannot be written or the hash does not match; also rethrows errors from `chunks`
 */
export function writeSnapshot(
  file: string,
  chunks: AsyncGenerator<Uint8Array, string>,
  metadata: SnapshotFileMetadata,
): Promise<SnapshotSummary> {
  return writeVerified(file, chunks, metadata, inspectSnapshot);
}

/** Like writeSnapshot(), with a custom `verify` function to read the file back. */
export async function writeVerified<Summary>(
  file: string,
  chunks: AsyncGenerator<Uint8Array, string>,
  metadata: SnapshotFileMetadata,
  verify: (written: string) => Promise<Summary>,
): Promise<Summary> {
  const partial = path.join(path.dirname(file), `.${path.basename(file)}.partial-${uniqueSuffix()}`);
  // Mode 0600, because the file contains every secret in the cluster.
  const handle = await open(partial, 'wx', 0o600).catch((error: unknown) => {
    throw fileFailure(file, 'write', error);
  });
  try {
    await fill(handle, file, chunks, metadata);
    await handle.close();
    const summary = await verify(partial);
    await renamePath(partial, file).catch((error: unknown) => {
      throw fileFailure(file, 'write', error);
    });
    await syncDirectory(path.dirname(file));
    return summary;
  } catch (error) {
    await handle.close().catch(() => undefined);
    await rm(partial, { force: true });
    await chunks.return('');
    throw error;
  }
}

async function fill(
  handle: FileHandle,
  file: string,
  chunks: AsyncGenerator<Uint8Array, string>,
  metadata: SnapshotFileMetadata,
): Promise<void> {
  const write = (bytes: Uint8Array) =>
    handle.writeFile(bytes).catch((error: unknown) => {
      throw fileFailure(file, 'write', error);
    });
  const hash = createHash('sha256');
  let written = 0;
  for (;;) {
    const { done, value } = await chunks.next();
    if (done) {
      const found = hash.copy().digest('hex');
      if (found !== value)
        throw invalidSnapshot(
          file,
          `was not saved: the received data has SHA-256 ${found}, but the sent data had ${value}; try again`,
        );
      break;
    }
    hash.update(value);
    await write(value);
    written += value.byteLength;
  }
  const footer = footerOf(written, metadata);
  await write(footer);
  await write(hash.update(footer).digest());
  await handle.sync().catch((error: unknown) => {
    throw fileFailure(file, 'write', error);
  });
}
