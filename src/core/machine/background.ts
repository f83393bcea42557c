/**
 * The bounded work that follows the commands of each log entry. The order of the steps decides revisions and writes, so
 * changing it needs a feature level.
 */

import type { ClusterTime } from '../../base/ids.js';
import type { ZnodeEvent } from '../model/znode.js';
import type { Batch } from './batch.js';
import type { Journal } from './kv/journal.js';
import { expire } from './leases/expiry.js';
import { compactReused } from './namespaces/handover.js';
import type { Parts } from './parts.js';
import { limitHistory, nextFloor } from './quotas/ceilings.js';
import { settleEvacuations } from './registry/evacuating.js';
import { continueHealthResets } from './registry/passing.js';
import { releaseRemoteInstances } from './registry/remote-preservation.js';
import { releaseUnrenewed } from './registry/unrenewed.js';
import { replaySince } from './replay-levels.js';

/** Returns the znode events of the whole entry, because changes to instances also change the znodes that mirror them. */
export function runBackgroundWork(
  parts: Parts,
  batch: Batch,
  before: Pick<Parts, 'clock' | 'level'>,
  journal: Pick<Journal, 'changes'>,
): readonly ZnodeEvent[] {
  expireLeases(parts, batch, before.clock);
  updateInstances(parts, before.level);
  const znodeEvents = parts.znodes.endBatch(parts.bounds.expiriesPerEntry);
  shortenHolds(parts);
  trimHistory(parts, journal);
  return znodeEvents;
}

function expireLeases(parts: Parts, batch: Batch, previousClock: ClusterTime): void {
  // These two only make leases due. They precede expiry, so that the instances leave in this same entry.
  releaseUnrenewed(parts, batch, previousClock);
  releaseRemoteInstances(parts);
  expire(parts, batch);
  // The commands may have added the first lease, and expiry may have removed the last.
  parts.resumption.observe(parts, batch.wallMs, false);
}

function updateInstances(parts: Parts, previousLevel: number): void {
  continueHealthResets(parts);
  if (previousLevel < replaySince.bracketedAddresses && parts.level >= replaySince.bracketedAddresses)
    parts.discovery.restartSweep();
  parts.discovery.continueSweep();
  // The steps before it can add local instances, or change whether a healthy remote one exists.
  settleEvacuations(parts);
}

/** Covers the services that have changed since expiry. The next entry removes the instances, but cannot know them. */
function shortenHolds(parts: Parts): void {
  releaseRemoteInstances(parts);
  if (parts.level >= replaySince.sweptRecovery) parts.services.shortenRecoveredHolds(parts.clock);
}

/** Writes no key. The limit sees all the new revisions, and the scrub starts on what it compacts. */
function trimHistory(parts: Parts, { changes }: Pick<Journal, 'changes'>): void {
  compactReused(parts, changes);
  if (parts.level >= replaySince.quotaCeilings) limitHistory(parts, changes);
  parts.compaction.scrub(parts.batchIndex, (tenant) => nextFloor(parts, tenant));
}
