/**
 * The lease of remote instances expires when their sync stops or loses its source, which says nothing about the instances
 * themselves. Those that were in service stay as SUSPECT until something better exists, for at most self-preservation's hold.
 */
import { assert, present } from '../../../base/assert.js';
import { groupBy } from '../../../base/collections/group-by.js';
import { type Key, NO_LEASE } from '../../../base/ids.js';
import { parseObject } from '../../../base/json/json-object.js';
import { instanceBytes } from '../../model/instance.js';
import { REGISTRY_ROOT, serviceOf, syncNamespace } from '../../model/registry-keys.js';
import { grant } from '../leases/grant.js';
import type { Lease } from '../leases/leases.js';
import type { Parts } from '../parts.js';
import { replaySince } from '../replay-levels.js';
import { asSuspect } from './instance-json.js';
import type { ServiceState } from './services.js';

/** The reason is stored in replicated state and must stay byte for byte. */
const reason = 'the region sync has stopped confirming it';

/**
 * Moves the remote instances that are still needed off a lease that is about to expire. Their stored JSON marks them as
 * `heldCopy`, a name that is part of the storage format. No revision may be open.
 */
export function preserveRemoteInstances(parts: Parts, lease: Lease): void {
  const { keys, services, bounds, level, wallMs } = parts;
  if (level < replaySince.heldCopies) return;
  const nameOf = (key: Key) => serviceOf(key, REGISTRY_ROOT.length);
  const healthy = [...lease.keys].filter((key) => services.get(nameOf(key))?.isHealthyRemote(key));
  for (const [name, copies] of groupBy(healthy.sort(), nameOf)) {
    const state = services.of(name);
    if (!needsCopies(parts, state)) continue;
    const hold = grant(parts, NO_LEASE, state.settings.guard.holdMs, 'machine');
    assert(hold.kind === 'granted', 'self-preservation durations must be positive');
    for (const [at, key] of copies.entries()) {
      if (at > 0 && at % bounds.instancesPerRevision === 0) keys.commit();
      const { value } = keys.newest(present(keys.index.get(key), 'a leased key must be in the index'));
      const flagged = instanceBytes(parseObject(value) ?? {}, { heldCopy: true });
      keys.put(key, asSuspect(flagged, lease.id, reason, wallMs, level), hold.lease.id);
    }
    keys.commit();
  }
}

/** Expires the preserved remote instances of each service that no longer needs them after the current log entry. */
export function releaseRemoteInstances(parts: Parts): void {
  const { services, leases, clock, touchedWithCopies } = parts;
  const { regions } = services;
  if (touchedWithCopies.size === 0) return;
  for (const name of [...touchedWithCopies].sort()) {
    const state = services.get(name);
    if (!state || (!state.isCoveredRemotely && needsCopies(parts, state))) continue;
    for (const id of new Set([...regions.heldCopies(name)].map(({ lease }) => lease).sort())) {
      const lease = leases.get(id);
      if (lease) leases.shorten(lease, clock);
    }
  }
  touchedWithCopies.clear();
}

/** A healthy local instance is better than a held copy, unless panic mode would add the failing ones to it. */
function needsCopies({ instances }: Parts, { name, settings }: ServiceState): boolean {
  const [namespace = '', service = ''] = name.split('/');
  if (settings.guard.off || namespace === syncNamespace) return false;
  const { usable, failing } = instances.countsOf(namespace, service);
  return usable === 0 || usable < failing;
}
