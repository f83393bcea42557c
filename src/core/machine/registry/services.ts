/**
 * Per-service state: the settings, and the counts of listed, suspect and recently expired instances. It is derived from
 * the keys and not stored, so it is updated for every key version that is applied or loaded.
 */

import { asBuffer } from '../../../base/bytes.js';
import { clusterTime, type Key, type LeaseId } from '../../../base/ids.js';
import { parseObject } from '../../../base/json/json-object.js';
import { RESERVED_ROOT } from '../../../base/ranges.js';
import { regionOriginKind } from '../../../base/registry/origin.js';
import { hasRecovered } from '../../../base/registry/self-preservation.js';
import type { KeyVersion } from '../../model/key-version.js';
import {
  EVACUATION_ROOT,
  PASSING_ROOT,
  REGISTRY_ROOT,
  SELF_PRESERVATION_ROOT,
  SERVICE_ROOT,
  serviceOf,
} from '../../model/registry-keys.js';
import { matchesText } from '../../model/service-pattern.js';
import type { KeyEntry } from '../kv/key-index.js';
import type { LeaseTable } from '../leases/leases.js';
import { replaySince } from '../replay-levels.js';
import { conditionOfJson, regionOfJson } from './instance-json.js';
import { RegionTable } from './region-table.js';
import { type MachineSettings, NO_SETTINGS, parseSettings } from './service-settings.js';

/** Every remote instance's JSON contains this, so most others need no parsing. */
const remoteHint = Buffer.from(JSON.stringify(regionOriginKind));

export class ServiceState {
  settings: MachineSettings = NO_SETTINGS;
  /** The number of listed instances, including suspect ones. */
  listed = 0;
  /** The number of instances that self-preservation keeps listed although their leases have expired. */
  suspects = 0;
  /** The number of suspect instances attached to each internal lease. */
  readonly holds = new Map<LeaseId, number>();
  /** The number of unlisted instances that expired within the self-preservation window. */
  ended = 0;
  /** Whether each remote instance is healthy. Undefined if there are none. */
  private remotes: Map<Key, boolean> | undefined;
  private healthyRemotes = 0;
  /** Not a property, so that the states of two members compare equal. */
  readonly #level: () => number;

  constructor(
    readonly name: string,
    level: () => number,
  ) {
    this.#level = level;
  }

  /** The number of listed instances that are not remote. */
  get local(): number {
    return this.listed - (this.#level() >= replaySince.regions ? (this.remotes?.size ?? 0) : 0);
  }

  /** True if a remote instance is healthy. Consumers then need no suspect ones. */
  get isCoveredRemotely(): boolean {
    return this.healthyRemotes > 0 && this.#level() >= replaySince.regions;
  }

  /** The number of local instances with a live lease. */
  get alive(): number {
    return this.local - this.suspects;
  }

  /** True if self-preservation is active and there are more expired instances to relist. */
  get isPending(): boolean {
    return this.suspects > 0 && this.ended > 0 && !this.settings.guard.off;
  }

  /** True if enough instances are alive again to end self-preservation. */
  get isRecovered(): boolean {
    return hasRecovered(this.settings.guard, this.alive, this.local + this.ended);
  }

  get isUnused(): boolean {
    return this.listed === 0 && this.ended === 0 && this.settings === NO_SETTINGS;
  }

  isRemote(key: Key): boolean {
    return this.remotes?.has(key) ?? false;
  }

  isHealthyRemote(key: Key): boolean {
    return this.remotes?.get(key) ?? false;
  }

  /** @param json undefined if the instance no longer has a live lease */
  trackRemote(key: Key, json: Uint8Array | undefined): void {
    if (this.remotes?.get(key)) this.healthyRemotes--;
    const instance = json && asBuffer(json).includes(remoteHint) ? parseObject(json) : undefined;
    if (instance && regionOfJson(instance) !== undefined) {
      const isHealthy = conditionOfJson(instance) === 'serving';
      this.remotes ??= new Map();
      this.remotes.set(key, isHealthy);
      if (isHealthy) this.healthyRemotes++;
    } else if (this.remotes?.delete(key) && this.remotes.size === 0) this.remotes = undefined;
  }
}

/** The services that the current log entry has changed since their holds were last checked. */
export interface TouchedServices {
  touchedWithSuspects: Set<ServiceState>;
  /** The services with held copies, as `{namespace}/{service}`. */
  touchedWithCopies: Set<string>;
}

export class ServiceTable {
  /** Keyed by `{namespace}/{service}`. */
  private readonly states = new Map<string, ServiceState>();
  private readonly pending = new Set<string>();
  /** Services whose checks were removed and whose instances are still being reset to PASSING. */
  private readonly passing = new Set<string>();
  readonly regions = new RegionTable(() => this.level());
  /** The number of listed instances across all services. */
  listed = 0;
  private ended = 0;

  constructor(
    private readonly leases: LeaseTable,
    private readonly level: () => number,
    private readonly entry: () => TouchedServices,
  ) {}

  get(name: string): ServiceState | undefined {
    return this.states.get(name);
  }

  /** Returns the sorted names of the matching services that have instances. */
  namesWhere(matches: (state: ServiceState) => boolean): string[] {
    return [...this.states.values()].flatMap((each) => (each.listed > 0 && matches(each) ? each.name : [])).sort();
  }

  /** Returns the state of a service, creating it if necessary. */
  of(name: string): ServiceState {
    const known = this.states.get(name);
    if (known !== undefined) return known;
    const state = new ServiceState(name, this.level);
    this.states.set(name, state);
    return state;
  }

  /**
   * Called for each new key version, before the index and leases are updated. `before` is the live version being
   * replaced.
   */
  moved(before: KeyEntry | undefined, current: KeyVersion): void {
    const { key } = current;
    if (!key.startsWith(RESERVED_ROOT)) return;
    if (key.startsWith(REGISTRY_ROOT))
      this.listedChanged(this.of(serviceOf(key, REGISTRY_ROOT.length)), before, current);
    else if (key.startsWith(SELF_PRESERVATION_ROOT))
      this.endedChanged(this.of(serviceOf(key, SELF_PRESERVATION_ROOT.length)), before, current);
    else if (key.startsWith(SERVICE_ROOT)) this.settingsChanged(this.of(key.slice(SERVICE_ROOT.length)), current);
    else if (key.startsWith(PASSING_ROOT)) this.passingChanged(key.slice(PASSING_ROOT.length), current);
    else if (key.startsWith(EVACUATION_ROOT)) this.evacuationChanged(current);
  }

  private evacuationChanged(current: KeyVersion): void {
    const pattern = current.key.slice(EVACUATION_ROOT.length);
    this.regions.onEvacuation(current);
    for (const state of this.states.values()) if (matchesText(pattern, state.name)) this.updateRegions(state);
  }

  private listedChanged(state: ServiceState, before: KeyEntry | undefined, current: KeyVersion): void {
    if (before !== undefined) {
      this.listed--;
      state.listed--;
      if (!this.regions.isHeld(state.name, current.key)) this.hold(state, before.lease, -1);
    }
    this.regions.onInstance(state.name, current);
    if (!current.deleted) {
      this.listed++;
      state.listed++;
      if (!this.regions.isHeld(state.name, current.key)) this.hold(state, current.lease, 1);
    }
    // A remote instance that was held before feature level `regions` counts as a suspect one until its hold ends.
    state.trackRemote(current.key, current.deleted || state.holds.has(current.lease) ? undefined : current.value);
    this.changed(state);
  }

  private hold(state: ServiceState, lease: LeaseId, more: number): void {
    if (!this.leases.get(lease)?.ofMachine) return;
    state.suspects += more;
    const held = (state.holds.get(lease) ?? 0) + more;
    if (held === 0) state.holds.delete(lease);
    else state.holds.set(lease, held);
  }

  private endedChanged(state: ServiceState, before: KeyEntry | undefined, current: KeyVersion): void {
    const added = (current.deleted ? 0 : 1) - (before === undefined ? 0 : 1);
    state.ended += added;
    this.ended += added;
    this.changed(state);
  }

  private settingsChanged(state: ServiceState, current: KeyVersion): void {
    state.settings = current.deleted ? NO_SETTINGS : parseSettings(current.value);
    this.changed(state);
  }

  private passingChanged(service: string, current: KeyVersion): void {
    if (current.deleted) this.passing.delete(service);
    else this.passing.add(service);
  }

  private changed(state: ServiceState): void {
    if (state.isPending) this.pending.add(state.name);
    else this.pending.delete(state.name);
    if (state.suspects > 0) this.entry().touchedWithSuspects.add(state);
    this.updateRegions(state);
    if (state.isUnused) this.states.delete(state.name);
  }

  private updateRegions(state: ServiceState): void {
    if (this.regions.hasHeldCopies(state.name)) this.entry().touchedWithCopies.add(state.name);
    this.regions.onService(state);
  }

  /** The next service with expired instances to relist. All members pick the same one. */
  get nextPending(): ServiceState | undefined {
    const name = smallest(this.pending);
    return name === undefined ? undefined : this.states.get(name);
  }

  /** True if no instance is listed or remembered. */
  get isEmpty(): boolean {
    return this.listed + this.ended === 0;
  }

  /** The services with suspect or recently expired instances, in the same order on all members. */
  get withExpired(): ServiceState[] {
    const found = [...this.states.values()].filter(({ suspects, ended }) => suspects + ended > 0);
    return found.sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  /** True if there is background work left for the next log entry. */
  get hasWork(): boolean {
    return this.pending.size > 0 || this.passing.size > 0 || this.regions.unsettled.size > 0;
  }

  /** The next service with instances to reset to PASSING. All members pick the same one. */
  get nextPassing(): string | undefined {
    return smallest(this.passing);
  }

  /** Ends the holds of the services that the current log entry has left with a healthy remote instance. */
  endCoveredHolds(now: number): void {
    for (const state of this.entry().touchedWithSuspects) if (state.isCoveredRemotely) this.shortenHolds(state, now);
  }

  /** Makes the remaining suspect instances of the services that have recovered expire within one window. */
  shortenRecoveredHolds(now: number): void {
    const touched = this.entry().touchedWithSuspects;
    if (touched.size === 0) return;
    this.endCoveredHolds(now);
    for (const state of touched) {
      if (state.suspects === 0 || !state.isRecovered) continue;
      this.shortenHolds(state, now + state.settings.guard.windowMs);
    }
    touched.clear();
  }

  /** Makes all suspect instances of a service expire no later than `deadline`. */
  shortenHolds(state: ServiceState, deadline: number): void {
    for (const id of [...state.holds.keys()].sort()) {
      const lease = this.leases.get(id);
      if (lease !== undefined) this.leases.shorten(lease, clusterTime(deadline));
    }
  }

  /** Call this when the feature level changes, because it decides whether an evacuation applies. */
  onLevelRaised(): void {
    for (const state of this.states.values()) if (this.regions.covering(state.name)) this.updateRegions(state);
  }

  finishLoad(): void {
    // The feature level, on which the counts depend, was unknown during the load.
    for (const state of this.states.values()) this.regions.onService(state);
  }
}

/** Returns the lexicographically smallest name, so that the choice is independent of insertion order. */
function smallest(names: ReadonlySet<string>): string | undefined {
  let first: string | undefined;
  for (const name of names) if (first === undefined || name < first) first = name;
  return first;
}
