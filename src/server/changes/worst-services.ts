/** Ranks the degraded services. Its cost does not grow with the number of services that have come and gone. */
import type { ChangeLogView } from '../../core/machine/changes/change-log.js';
import type { FallCause } from '../../core/machine/changes/falls.js';
import type { UsablePoint } from '../../core/model/change-entry.js';
import { need } from '../../core/model/grant.js';
import type { Degradation } from '../../wire/proto/plain-change.js';
import type { ServiceName } from '../registry/indexed-service.js';
import type { DeclinedService } from './candidates.js';
import { declineOf, isSettled } from './decline.js';
import { scan } from './scan.js';
import type { Viewer } from './visibility.js';

const maxServices = 20;

type Degraded = DeclinedService & Omit<Degradation, 'candidates'>;

interface Rank {
  readonly tier: number;
  /** The usable share of the instances. */
  readonly share: number;
  readonly sinceMs: number;
}

/** A planned change never displaces a failure, and neither does a removal whose cause this member did not see. */
const tiers = {
  listed: { failure: 0, unknown: 0, planned: 2 },
  gone: { failure: 0, unknown: 1, planned: 3 },
} satisfies Record<string, Record<FallCause, number>>;

/** Returns the worst first. Empty fields of the filter match everything. */
export async function worstServices(log: ChangeLogView, viewer: Viewer, filter: ServiceName): Promise<Degraded[]> {
  const nowMs = Date.now();
  const worst: (Rank & { readonly service: Degraded })[] = [];
  const examine = ({ namespace, service, usable, instances, atMs, lastRevision }: UsablePoint): undefined => {
    if (!viewer.allows(need.service('read', namespace, service))) return;
    // The removal of its namespace makes the end of a service a planned one, however its instances left.
    const isFormer = lastRevision <= log.removedAt(namespace);
    if (isFormer && !(viewer.allows(need.admin) && mayRank(atMs, false, 'planned'))) return;
    // A service that changes during the scan may have a newer point, but is not visited again.
    const points = log.pointsOf(namespace, service, isFormer ? 0 : undefined);
    const decline = declineOf(points, nowMs);
    if (!decline) return;
    const cause = isFormer ? 'planned' : (log.causeOf(points) ?? 'unknown');
    const removed = instances === 0 && cause === 'planned';
    const found = {
      tier: tiers[instances === 0 ? 'gone' : 'listed'][cause],
      share: usable / Math.max(1, decline.usableBefore, instances),
      sinceMs: decline.sinceMs,
      service: { namespace, service, usable, instances, removed, ...decline },
    };
    worst.splice(worst.findLastIndex((other) => compare(other, found) <= 0) + 1, 0, found);
    if (worst.length > maxServices) worst.pop();
  };
  const mayRank = (atMs: number, isImpaired: boolean, goneBy: FallCause | undefined): boolean => {
    if (!isImpaired && isSettled(atMs, nowMs)) return false;
    const last = worst[maxServices - 1];
    // A decline started no later than its newest point.
    return !goneBy || !last || compare({ tier: tiers.gone[goneBy], share: 0, sinceMs: atMs }, last) < 0;
  };
  const isWanted = (namespace: string): boolean =>
    (!filter.namespace || namespace === filter.namespace) && viewer.allows(need.some(need.services('read', namespace)));
  await scan(
    filter.service ? log.pointsOf(filter.namespace, filter.service).slice(0, 1) : log.currentPoints(mayRank, isWanted),
    examine,
    1_024,
  );
  return worst.map(({ service }) => service);
}

function compare(a: Rank, b: Rank): number {
  return a.tier - b.tier || a.share - b.share || b.sinceMs - a.sinceMs;
}
