/**
 * Keeps the local instances of an evacuated service DRAINING for exactly as long as it has a healthy remote one, so an
 * evacuation cannot leave callers with only instances that may be gone. To every reader, it looks like a status override.
 */
import type { Key } from '../../../base/ids.js';
import { prefixEnd } from '../../../base/ranges.js';
import { evacuationReason } from '../../../base/registry/evacuation-override.js';
import { REGISTRY_ROOT } from '../../model/registry-keys.js';
import type { KeyEntry } from '../kv/key-index.js';
import { eachKey } from '../kv/range.js';
import type { Parts } from '../parts.js';
import { type StatusOverride, withEvacuation } from './instance-status-json.js';
import { statusOverrideOf } from './status-overrides.js';

/**
 * Returns the override of a service's local instances that have none of their own.
 * @param service `{namespace}/{name}`
 */
export function evacuationStatusOverride({ services }: Parts, service: string): StatusOverride | undefined {
  const state = services.get(service);
  const evacuation = state && services.regions.inEffect(state);
  if (!evacuation) return undefined;
  const { region, operatorName, atMs } = evacuation;
  return { status: 'DRAINING', reason: evacuationReason(region), operatorName, setAtMs: String(atMs) };
}

export function hasSuspendedEvacuation({ services, instances }: Parts): boolean {
  const { regions } = services;
  if (regions.evacuations.size === 0) return false;
  const suspended = services.namesWhere((state) => !!regions.covering(state.name) && !regions.inEffect(state));
  return suspended.some((name) => {
    const [namespace = '', service = ''] = name.split('/');
    return instances.countsOf(namespace, service).usable > 0;
  });
}

/** Withdraws local instances, or puts them back. The work per log entry is bounded. */
export function settleEvacuations(parts: Parts): void {
  const { unsettled } = parts.services.regions;
  if (unsettled.size === 0) return;
  let left = parts.bounds.expiriesPerEntry;
  for (const service of [...unsettled].sort())
    while (left > 0 && unsettled.has(service)) left -= Math.max(1, settleBatch(parts, service));
}

function settleBatch(parts: Parts, service: string): number {
  const { keys, services, bounds, wallMs } = parts;
  const state = services.of(service);
  const override = evacuationStatusOverride(parts, service);
  const isEvacuated = override !== undefined;
  const prefix = `${REGISTRY_ROOT}${service}/` as Key;
  const found: { readonly key: Key; readonly entry: KeyEntry }[] = [];
  eachKey(keys, prefix, prefixEnd(prefix), (key, entry) => {
    if (entry.live && !state.isRemote(key) && services.regions.isEvacuated(service, key) !== isEvacuated)
      found.push({ key, entry });
    return found.length < bounds.instancesPerRevision;
  });
  for (const { key, entry } of found) {
    const json = withEvacuation(
      keys.newest(entry).value,
      isEvacuated,
      statusOverrideOf(parts, key) ?? override,
      wallMs,
    );
    if (json) keys.put(key, json, entry.lease);
  }
  keys.commit();
  return found.length;
}
