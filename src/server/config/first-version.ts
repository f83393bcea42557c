import { KEPT_UNDER_PRESSURE } from '../../core/machine/quotas/publication-quota.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { DocumentName } from '../../core/model/config-keys.js';

/**
 * Returns the version that a document started with, or undefined if it may have been pruned. After a purge or the removal
 * of a namespace, that version is above 1.
 */
export function firstVersionOf({ documents }: StateMachine, { namespace, key }: DocumentName): number | undefined {
  const kept = documents.keptVersions(namespace, key);
  const [oldest] = kept;
  if (oldest === undefined || oldest === 1) return oldest;
  // Only a long history has been pruned.
  const isShort = kept.length - documents.unstableVersions(namespace, key).length < KEPT_UNDER_PRESSURE;
  return isShort || documents.wasCreatedBy(namespace, key, oldest) ? oldest : undefined;
}
