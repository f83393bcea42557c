/** Describes how a service uses the instances of one other region. */
import { formatDuration } from '../text/duration.js';
import { capacityOf, needsRemote } from './capacity.js';
import { conditionOf, isInService, type Vitals } from './condition.js';
import { type HasOrigin, isRemote } from './origin.js';

/** The TTL of the lease of remote instances. */
export const remoteLeaseTtlMs = 60_000;

export interface RemoteUse {
  readonly service: string;
  readonly state: 'failover' | 'failback' | 'always' | 'evacuated';
  readonly healthyLocal: number;
  /** The usable remote instances, including the SUSPECT ones. */
  readonly remote: number;
  readonly suspect: number;
  /** When the sync last vouched for them, in Unix milliseconds. Null if it has stopped, and their lease still lasts. */
  readonly confirmedAtMs: number | null;
}

interface Sync {
  readonly name: string;
  readonly always: boolean;
  readonly lastContactAtMs: number | null;
}

/** Returns undefined if the service is not evacuated, and has no copies from this sync. */
export function remoteUseOf(
  sync: Sync,
  service: string,
  instances: readonly (Vitals & HasOrigin & { readonly healthChangedAtMs: number })[],
  isEvacuated: boolean,
): RemoteUse | undefined {
  const copies = instances.filter((each) => isRemote(each) && each.origin?.name === sync.name);
  if (copies.length === 0 && !isEvacuated) return undefined;
  const capacity = capacityOf(instances);
  const usable = copies.filter((each) => isInService(conditionOf(each)));
  const suspects = usable.filter(({ health }) => health === 'SUSPECT');
  const renewedAtMs = suspects[0] && suspects[0].healthChangedAtMs - remoteLeaseTtlMs;
  const times = [renewedAtMs, sync.lastContactAtMs].flatMap((atMs) => atMs ?? []);
  const unplanned = needsRemote(capacity) ? 'failover' : sync.always ? 'always' : 'failback';
  return {
    service,
    state: isEvacuated ? 'evacuated' : unplanned,
    healthyLocal: capacity.healthy,
    remote: usable.length,
    suspect: suspects.length,
    confirmedAtMs: times.length > 0 ? Math.min(...times) : null,
  };
}

/** Returns how long ago a service's remote instances were last confirmed. */
export function confirmationAgeText({ confirmedAtMs }: RemoteUse, nowMs = Date.now()): string {
  if (confirmedAtMs === null) return `under ${formatDuration(remoteLeaseTtlMs)}`;
  return formatDuration(Math.max(1, Math.round((nowMs - confirmedAtMs) / 1_000)) * 1_000);
}
