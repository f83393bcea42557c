import { open } from 'node:fs/promises';
import type { AuditHead } from '../../core/model/audit-head.js';
import { blocksOf } from './chain.js';

/**
 * Closes an audit file that was left open before a restart, and returns its new head (hash and length). Valid blocks
 * after the committed head are accepted, and a torn write after them is truncated. Any other damage is left for
 * verification to find.
 */
export async function recoverFile(file: string, committed: AuditHead): Promise<AuditHead> {
  let head = { ...committed, closed: true };
  let isPast = committed.hash === '';
  let isTorn = false;
  for await (const { lines, bytes, hash, isValid, hasZeros } of blocksOf(file)) {
    if (!isPast) isPast = hash === committed.hash && bytes === committed.bytes;
    else if (isValid && hash !== undefined) head = { ...head, lines, bytes, hash };
    else {
      isTorn = hash === undefined || hasZeros;
      break;
    }
  }
  const handle = await open(file, 'r+');
  try {
    if (isTorn) await handle.truncate(head.bytes);
    await handle.datasync();
  } finally {
    await handle.close();
  }
  return head;
}
