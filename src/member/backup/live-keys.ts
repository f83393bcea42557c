/** Finds the live keys among stored records, and replaces the leases that they are missing. */
import { type ClusterTime, type Key, type LeaseId, NO_LEASE } from '../../base/ids.js';
import { INSTANCE_OVERRIDE_RETENTION_MS } from '../../core/machine/bounds.js';
import type { LeaseState } from '../../core/machine/types.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import { instanceOverrideRoots, REGISTRY_ROOT } from '../../core/model/registry-keys.js';
import { RecordBuffer } from '../../storage/record-buffer.js';
import { writeLease } from '../../storage/records.js';
import { RecordKind } from '../../storage/schema.js';
import type { RawRecord } from './snapshot-records.js';

/**
 * TTLs of the leases that replace lost ones. Instances re-register within seconds, but other clients may renew rarely.
 */
const INSTANCE_TTL_MS = 60_000;
const OTHER_TTL_MS = 3_600_000;

export class LiveKeys {
  /** The lease attached to each live key. */
  private readonly leaseOf = new Map<Key, LeaseId>();

  get size(): number {
    return this.leaseOf.size;
  }

  keys(): Iterable<Key> {
    return this.leaseOf.keys();
  }

  /** Versions must arrive in revision order, so that the last one decides whether a key is live. */
  add({ key, deleted, lease }: KeyVersion): void {
    if (deleted) this.leaseOf.delete(key);
    else this.leaseOf.set(key, lease);
  }

  /** Returns a lease that expires at `now` for each one that has keys attached, but is not among `stored`. */
  missingLeases(stored: { has(id: LeaseId): boolean }, now: ClusterTime): Map<LeaseId, LeaseState> {
    const missing = new Map<LeaseId, Key[]>();
    for (const [key, lease] of this.leaseOf) {
      if (lease === NO_LEASE || stored.has(lease)) continue;
      const keys = missing.get(lease);
      if (keys) keys.push(key);
      else missing.set(lease, [key]);
    }
    return new Map([...missing].map(([id, keys]) => [id, leaseFor(keys, now)]));
  }
}

function leaseFor(keys: readonly Key[], deadline: ClusterTime): LeaseState {
  const ofRegistration = keys.every((key) => key.startsWith(REGISTRY_ROOT));
  const ofMachine = keys.every((key) => instanceOverrideRoots.some((root) => key.startsWith(root)));
  const ttlMs = ofRegistration ? INSTANCE_TTL_MS : ofMachine ? INSTANCE_OVERRIDE_RETENTION_MS : OTHER_TTL_MS;
  return { ttlMs, deadline, ofRegistration, ofMachine };
}

/** Encodes leases as snapshot records, in key order. */
export function leaseRecords(leases: ReadonlyMap<LeaseId, LeaseState>): RawRecord[] {
  const out = new RecordBuffer();
  return [...leases]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([id, lease]) => {
      out.start(0);
      writeLease(out, lease);
      return {
        key: Buffer.concat([Buffer.of(RecordKind.lease), Buffer.from(id, 'latin1')]),
        value: Buffer.from(out.value),
      };
    });
}
