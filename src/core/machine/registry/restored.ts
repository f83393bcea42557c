import { parseObject } from '../../../base/json/json-object.js';
import { type Era, forkRevision } from '../../model/era.js';
import type { KeyVersion } from '../../model/key-version.js';

/**
 * Returns true if an instance comes from a backup and has not registered since the restore. Its owner may have changed
 * it, or moved it to another lease, after the backup was taken.
 */
export function isRestoredInstance(era: Era, instance: KeyVersion, nowMs: number): boolean {
  const forkedAt = forkRevision(era);
  if (instance.createRevision >= forkedAt) return false;
  if (instance.modRevision < forkedAt) return true;
  // A health check or an expiry may have rewritten it. If the era starts in the future, the clocks disagree.
  const { startedAtMs } = era;
  return startedAtMs <= nowMs && Number(parseObject(instance.value)?.registeredAtMs) < startedAtMs;
}
