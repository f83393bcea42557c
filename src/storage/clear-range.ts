/** Deletes key ranges in small batches, interleaved with the replica's writes. */
import type { Disk } from './disk.js';
import type { Writer } from './writer.js';

/** The number of deletes per batch. Small enough not to delay a synced write noticeably. */
const BATCH = 500;

/**
 * Deletes the records in [from, to). The deletes are not synced: the records are already unreachable, and startup
 * deletes them again after a crash.
 */
export async function clearRange(disk: Disk, writer: Writer, from: Buffer, to: Buffer): Promise<void> {
  const scan = disk.scan(from, to);
  try {
    for (;;) {
      const page = await scan.next();
      if (page.length === 0) return;
      for (let at = 0; at < page.length; at += BATCH) {
        const batch = disk.batch();
        for (const [key] of page.slice(at, at + BATCH)) batch.del(key);
        await writer.write(batch, false);
      }
    }
  } finally {
    await scan.close();
  }
}
