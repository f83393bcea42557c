/**
 * Lease expiry and self-preservation. Expiry needs no command: once the cluster clock passes a lease's deadline, every
 * member deletes its keys after applying the same log entry.
 *
 * An instance whose lease expires is remembered under `/quorate/guard/` for the self-preservation window. If too large
 * a share of a service expires within the window, a network failure is the likely cause. All those instances are then
 * relisted as SUSPECT, on internal leases that last for the hold time. An instance stops being suspect when it
 * registers again or deregisters. Remote instances take no part in this, and a healthy one ends the hold.
 */
import { assert, present } from '../../../base/assert.js';
import { type Key, type LeaseId, NO_LEASE } from '../../../base/ids.js';
import { isObject, parseObject } from '../../../base/json/json-object.js';
import { prefixEnd } from '../../../base/ranges.js';
import { wouldTrigger } from '../../../base/registry/self-preservation.js';
import { agentRoot } from '../../model/consul-keys.js';
import { REGISTRY_ROOT, SELF_PRESERVATION_ROOT, selfPreservationKey, serviceOf } from '../../model/registry-keys.js';
import type { Batch } from '../batch.js';
import type { KeyEntry } from '../kv/key-index.js';
import { eachKey } from '../kv/range.js';
import type { Parts } from '../parts.js';
import { asSuspect, conditionOfJson, regionOfJson } from '../registry/instance-json.js';
import { preserveRemoteInstances } from '../registry/remote-preservation.js';
import type { ServiceState } from '../registry/services.js';
import { handOverInstances } from '../registry/sharing.js';
import { deleteLeased, renewIfListed } from '../registry/status-overrides.js';
import { explainsMissedRenewals, hasRenewedInstance, isUnrenewed } from '../registry/unrenewed.js';
import { replaySince } from '../replay-levels.js';
import { extendedDeadline } from './extension.js';
import { grant } from './grant.js';
import type { Lease } from './leases.js';

/** A `replaced` instance (registry/unrenewed.ts) is remembered only for a moment, so that history shows an expiry. */
type Fate = 'forgotten' | 'replaced' | 'remembered' | 'suspect';

/**
 * Expires overdue leases, earliest deadline first, each in its own revision. Also continues relisting suspect instances
 * where the previous log entry stopped. The work per log entry is bounded.
 */
export function expire(parts: Parts, batch: Batch): void {
  const { services, leases, clock, bounds } = parts;
  const extendsLeases = parts.level >= replaySince.leaseExtension;
  const overload = extendsLeases ? batch.overload : undefined;
  // An entry without a timestamp, such as a new leader's first, cannot carry an overload notice. Leases that earlier
  // entries left overdue wait for the next batch.
  const mayExpire = !extendsLeases || batch.clock > 0;
  const run = new Expiry(
    parts,
    batch.partitioned === true && parts.level >= replaySince.partitionHolds,
    explainsMissedRenewals(parts, batch),
  );
  services.endCoveredHolds(clock);
  let left = bounds.expiriesPerEntry;
  while (left > 0) {
    const pending = services.nextPending;
    if (pending !== undefined) {
      left -= run.relist(pending, Math.min(left, bounds.instancesPerRevision));
      parts.keys.commit();
      continue;
    }
    const lease = leases.next;
    if (lease === undefined || lease.deadline > clock || !mayExpire) break;
    const extended = overload && extendedDeadline(lease, overload, clock);
    if (extended !== undefined) {
      leases.extend(lease, extended);
      left--;
    } else left -= lease.ofMachine ? run.expireInternalLease(lease, left) : run.expireClientLease(lease);
  }
  services.shortenRecoveredHolds(clock);
}

/** Removes an internal lease once it has no keys. */
function releaseLease({ leases }: Parts, id: LeaseId): void {
  const lease = leases.get(id);
  if (lease?.ofMachine && lease.keys.size === 0) leases.remove(lease);
}

/** Expires the leases that are due in one log entry. Expired instances of the same service share one internal lease. */
class Expiry {
  private readonly windowLeases = new Map<string, Lease>();
  private readonly holdLeases = new Map<string, Lease>();
  /** Caches hasRenewedInstance. */
  private readonly renewed = new Map<string, boolean>();
  /** How many more instances may be listed as suspect in the open revision. */
  private suspectsLeft = 0;

  constructor(
    private readonly parts: Parts,
    private readonly isPartitioned: boolean,
    private readonly isExplained: boolean,
  ) {}

  /**
   * Expires a client's lease. This takes one revision, or more if too many instances become suspect to fit in one.
   * @returns the units of work done, counted against the per-entry limit
   */
  expireClientLease(lease: Lease): number {
    const { keys, leases, services, bounds, level } = this.parts;
    preserveRemoteInstances(this.parts, lease);
    handOverInstances(this.parts, lease);
    for (const key of [...lease.keys].filter((each) => this.isExempt(each)).sort())
      deleteLeased(this.parts, key, present(keys.index.get(key), 'a leased key must be in the index'));
    const names = [...lease.keys].sort();
    const fates = this.fatesOf(names, lease);
    // From feature level `deferredSelfPreservation` on, expired instances that do not fit in this revision stay listed
    // until a later revision marks them as suspect.
    const defersOverflow = level >= replaySince.deferredSelfPreservation;
    const waiting: Key[] = [];
    this.suspectsLeft = bounds.instancesPerRevision;
    for (const key of names) {
      const entry = keys.index.get(key);
      if (entry === undefined) continue;
      if (level >= replaySince.unrenewedHosts && key.startsWith(agentRoot))
        this.parts.resumption.onAgentExpired(key, isUnrenewed(this.parts, lease));
      if (!key.startsWith(REGISTRY_ROOT)) keys.delete(key, entry);
      else if (
        defersOverflow &&
        this.suspectsLeft === 0 &&
        fates.get(serviceOf(key, REGISTRY_ROOT.length)) === 'suspect'
      )
        waiting.push(key);
      else this.expireInstance(key, entry, lease, fates);
    }
    for (const key of waiting) {
      if (this.suspectsLeft === 0) {
        keys.commit();
        this.suspectsLeft = bounds.instancesPerRevision;
      }
      const entry = keys.index.get(key);
      if (entry !== undefined) this.expireInstance(key, entry, lease, fates);
    }
    leases.remove(lease);
    for (const [service, fate] of fates) {
      const state = services.get(service);
      if (fate === 'suspect' && this.suspectsLeft > 0 && state !== undefined && state.ended > 0)
        this.suspectsLeft -= this.relist(state, this.suspectsLeft);
    }
    keys.commit();
    this.forget(
      names.filter(
        (key) => key.startsWith(REGISTRY_ROOT) && fates.get(serviceOf(key, REGISTRY_ROOT.length)) === 'replaced',
      ),
    );
    return 1 + waiting.length;
  }

  /** Deletes the self-preservation records of instances, in a revision of their own. */
  private forget(instances: readonly Key[]): void {
    if (instances.length === 0) return;
    const { keys } = this.parts;
    for (const key of instances.map(selfPreservationKey)) {
      const entry = keys.index.get(key);
      if (!entry?.live) continue;
      const { lease } = entry;
      keys.delete(key, entry);
      releaseLease(this.parts, lease);
    }
    keys.commit();
  }

  /** Whether the key is an instance that self-preservation neither counts nor keeps. */
  private isExempt(key: Key): boolean {
    const { keys, level, discovery } = this.parts;
    // An instance that a znode registered ends with that znode. ZooKeeper's clients could not see it as suspect.
    if (discovery.hasSource(key)) return true;
    const entry =
      level >= replaySince.instanceConditions && key.startsWith(REGISTRY_ROOT) ? keys.index.get(key) : undefined;
    if (entry === undefined) return false;
    const instance = parseObject(keys.newest(entry).value) ?? {};
    // A service's exported pods share one long lease, so they always expire together, and are outdated by then.
    if (level >= replaySince.exportExpiry && isObject(instance.origin) && instance.origin.kind === 'kubernetes')
      return true;
    // Remote instances have their own rule (remote-preservation.ts).
    if (level >= replaySince.regions && regionOfJson(instance) !== undefined) return true;
    // Stopping a drained instance is a planned change, even if nothing deregisters it.
    return conditionOfJson(instance) === 'withdrawn';
  }

  /** Decides, per service, how self-preservation treats the expiring instances among these keys. */
  private fatesOf(names: readonly Key[], lease: Lease): ReadonlyMap<string, Fate> {
    const { services } = this.parts;
    const counts = new Map<string, number>();
    for (const key of names) {
      if (!key.startsWith(REGISTRY_ROOT)) continue;
      const service = serviceOf(key, REGISTRY_ROOT.length);
      counts.set(service, (counts.get(service) ?? 0) + 1);
    }
    const fates = new Map<string, Fate>();
    // While their silence has another explanation, they are held. releaseUnrenewed decides once that has ended.
    const mayBeReplaced = !this.isExplained && isUnrenewed(this.parts, lease);
    for (const [service, count] of counts) {
      const fate = fateOf(services.of(service), count, this.isPartitioned);
      fates.set(service, fate !== 'forgotten' && mayBeReplaced && this.hasRenewed(service) ? 'replaced' : fate);
    }
    return fates;
  }

  private hasRenewed(service: string): boolean {
    const found = this.renewed.get(service) ?? hasRenewedInstance(this.parts, service);
    this.renewed.set(service, found);
    return found;
  }

  private expireInstance(key: Key, entry: KeyEntry, lease: Lease, fates: ReadonlyMap<string, Fate>): void {
    const { keys, services, wallMs } = this.parts;
    const service = serviceOf(key, REGISTRY_ROOT.length);
    const state = services.of(service);
    const fate = fates.get(service);
    if (fate === 'forgotten') {
      deleteLeased(this.parts, key, entry);
      return;
    }
    const { guard: selfPreservation } = state.settings;
    // The reason is stored in replicated state and must stay byte for byte.
    const reason = `its lease of ${lease.ttlMs} ms was not renewed, as those of most of its service`;
    const json = asSuspect(keys.newest(entry).value, lease.id, reason, wallMs, this.parts.level);
    const unrenewed = isUnrenewed(this.parts, lease);
    // If the revision is full, store only a self-preservation record. Still list one instance per service as suspect,
    // because that makes later revisions relist the rest.
    if (fate === 'suspect' && (this.suspectsLeft > 0 || state.suspects === 0)) {
      this.suspectsLeft--;
      keys.put(key, json, this.internalLeaseFor(this.holdLeases, service, selfPreservation.holdMs, unrenewed).id);
      return;
    }
    keys.put(
      selfPreservationKey(key),
      json,
      this.internalLeaseFor(this.windowLeases, service, selfPreservation.windowMs, unrenewed).id,
    );
    deleteLeased(this.parts, key, entry);
  }

  /**
   * Relists a service's remembered instances as suspect in the open revision. Returns their number, which is at least
   * 1.
   */
  relist(state: ServiceState, max: number): number {
    const { keys, leases, level } = this.parts;
    const prefix = `${SELF_PRESERVATION_ROOT}${state.name}/` as Key;
    const found: { readonly key: Key; readonly entry: KeyEntry }[] = [];
    eachKey(keys, prefix, prefixEnd(prefix), (key, entry) => {
      if (entry.live) found.push({ key, entry });
      return found.length < max;
    });
    assert(found.length > 0, 'a service with expired instances must have self-preservation records');
    for (const { key, entry } of found) {
      const recordLease = entry.lease;
      const { value } = keys.newest(entry);
      const unrenewed = level >= replaySince.resumption && leases.get(recordLease)?.expiredAt === undefined;
      const hold = this.internalLeaseFor(this.holdLeases, state.name, state.settings.guard.holdMs, unrenewed);
      keys.put(`${REGISTRY_ROOT}${key.slice(SELF_PRESERVATION_ROOT.length)}` as Key, value, hold.id);
      keys.delete(key, entry);
      releaseLease(this.parts, recordLease);
    }
    return found.length;
  }

  /**
   * Expires an internal lease, which permanently deletes its suspect instances, self-preservation records or status
   * override.
   * @returns the number of keys deleted, or 1 if there were none
   */
  expireInternalLease(lease: Lease, max: number): number {
    const { keys, leases } = this.parts;
    if (renewIfListed(this.parts, lease)) return 1;
    const names = [...lease.keys].sort().slice(0, max);
    for (const key of names) {
      const entry = keys.index.get(key);
      if (entry !== undefined) deleteLeased(this.parts, key, entry);
    }
    if (lease.keys.size === 0) leases.remove(lease);
    keys.commit();
    return Math.max(1, names.length);
  }

  private internalLeaseFor(shared: Map<string, Lease>, service: string, ttlMs: number, unrenewed = false): Lease {
    const { leases, level, clock } = this.parts;
    const name = `${service} ${unrenewed}`;
    const known = shared.get(name);
    if (known !== undefined && leases.get(known.id) === known) return known;
    const expiredAt = level >= replaySince.resumption && !unrenewed ? clock : undefined;
    const granted = grant(this.parts, NO_LEASE, ttlMs, 'machine', expiredAt);
    assert(granted.kind === 'granted', 'self-preservation durations must be positive');
    shared.set(name, granted.lease);
    return granted.lease;
  }
}

function fateOf(state: ServiceState, count: number, isPartitioned: boolean): Fate {
  if (state.settings.guard.off) return 'forgotten';
  // The record is how canary analysis tells an expiry from a deregistration.
  if (state.isCoveredRemotely) return 'remembered';
  if (state.suspects > 0) return 'suspect';
  // Consumers on the other side still call these instances. When it heals, they must not get an empty list.
  if (isPartitioned && count >= state.local) return 'suspect';
  return wouldTrigger(state.settings.guard, state.ended + count, state.ended + state.local) ? 'suspect' : 'remembered';
}
