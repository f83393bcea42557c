/**
 * When a service's default checks are removed, instances without their own checks are reset to PASSING, because nothing
 * would update their health again. The reset runs in batches, so that each revision fits in one watch message and
 * applying an entry stays fast. A key under `/quorate/passing/` holds the cursor.
 */
import { assert } from '../../../base/assert.js';
import { type Key, NO_LEASE } from '../../../base/ids.js';
import { prefixEnd } from '../../../base/ranges.js';
import { PASSING_ROOT, REGISTRY_ROOT } from '../../model/registry-keys.js';
import type { KeyEntry } from '../kv/key-index.js';
import { eachKey } from '../kv/range.js';
import type { Parts } from '../parts.js';
import { failsByResults, withoutChecks } from './instance-json.js';

/**
 * Resets the first batch of a service's instances in the open revision.
 * @param service `{namespace}/{name}`
 */
export function startHealthReset(parts: Parts, service: string): void {
  resetBatch(parts, service, '');
}

/** Cancels a reset in progress, because the service has checks again. */
export function cancelHealthReset({ keys }: Parts, service: string): void {
  const cursor = cursorOf(service);
  const entry = keys.index.get(cursor);
  if (entry?.live) keys.delete(cursor, entry);
}

/** Continues the resets in progress. The work per log entry is bounded. */
export function continueHealthResets(parts: Parts): void {
  const { keys, services, bounds } = parts;
  for (let left = bounds.expiriesPerEntry; left > 0; left -= bounds.instancesPerRevision) {
    const service = services.nextPassing;
    if (service === undefined) return;
    const entry = keys.index.get(cursorOf(service));
    assert(entry?.live, 'a service with a health reset in progress must have a cursor');
    resetBatch(parts, service, Buffer.from(keys.newest(entry).value).toString('latin1'));
    keys.commit();
  }
}

/** @param from the id of the first instance to process */
function resetBatch({ keys, bounds, level, wallMs }: Parts, service: string, from: string): void {
  const prefix = `${REGISTRY_ROOT}${service}/` as Key;
  const found: { readonly key: Key; readonly entry: KeyEntry }[] = [];
  let next: Key | undefined;
  eachKey(keys, `${prefix}${from}` as Key, prefixEnd(prefix), (key, entry) => {
    if (!entry.live) return true;
    if (found.length === bounds.instancesPerRevision) next = key;
    else found.push({ key, entry });
    return next === undefined;
  });
  for (const { key, entry } of found) {
    if (failsByResults(keys.newest(entry).value, level)) continue;
    const json = withoutChecks(keys.newest(entry).value, wallMs, level);
    if (json !== undefined) keys.put(key, json, entry.lease);
  }
  const cursor = cursorOf(service);
  const pending = keys.index.get(cursor);
  if (next !== undefined) keys.put(cursor, Buffer.from(next.slice(prefix.length), 'latin1'), NO_LEASE);
  else if (pending?.live) keys.delete(cursor, pending);
}

function cursorOf(service: string): Key {
  return `${PASSING_ROOT}${service}` as Key;
}
