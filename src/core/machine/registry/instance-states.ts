/**
 * Follows the condition and version of every instance, and reports how each revision changes its services. It is only a
 * cache, filled when a service is first needed: members derive the same transitions with or without an entry.
 */

import type { Key } from '../../../base/ids.js';
import { type JsonObject, parseObject } from '../../../base/json/json-object.js';
import { prefixRange } from '../../../base/ranges.js';
import type { InstanceCondition } from '../../../base/registry/condition.js';
import type { InstanceCounts } from '../../model/change-entry.js';
import { defaultStatus } from '../../model/instance-status.js';
import { parseInstanceKey, servicePrefix, syncNamespace } from '../../model/registry-keys.js';
import type { KeySpace } from '../kv/key-space.js';
import { replaySince } from '../replay-levels.js';
import type { KeyChange } from '../types.js';
import { conditionOfJson, regionOfJson } from './instance-json.js';

export interface InstanceState {
  readonly condition: InstanceCondition;
  readonly status: string;
  readonly isOverridden: boolean;
  readonly isEvacuated: boolean;
  readonly version: string;
  /** Set for a remote instance. */
  readonly region: string | undefined;
}

export interface InstanceTransition {
  readonly instance: string;
  readonly before: InstanceState | undefined;
  readonly after: InstanceState | undefined;
  /** Set if no instance had this one's version: the most common of the other versions, or the empty string. */
  readonly supersedes?: string | undefined;
}

/** A service has got its first remote instance, or lost its last one. */
export interface FailoverTransition {
  readonly action: 'failover' | 'failback';
  readonly region: string;
}

/** The counts and the instances are the local ones, so that a failover does not hide an outage. */
export interface ServiceTransition {
  readonly namespace: string;
  readonly service: string;
  readonly before: InstanceCounts;
  readonly after: InstanceCounts;
  readonly instances: readonly InstanceTransition[];
  readonly failover: FailoverTransition | undefined;
}

/** Returns true if an evacuation has withdrawn the instances, which is no outage. */
export function isEvacuation({ instances }: ServiceTransition): boolean {
  return instances.some(({ before, after }) => after?.isEvacuated && before?.isEvacuated === false);
}

interface ChangedService {
  readonly namespace: string;
  readonly service: string;
  readonly changes: KeyChange[];
}

export class InstanceStates {
  /** By `{namespace}/{service}`. */
  private readonly services = new Map<string, Tally>();
  private parsed: { readonly json: Uint8Array; readonly instance: JsonObject | undefined } | undefined;

  constructor(
    private readonly keys: KeySpace,
    private readonly level: () => number,
  ) {}

  /** Call this or `forget` for every revision that changes an instance. */
  follow(changes: readonly KeyChange[]): ServiceTransition[] {
    const changed = new Map<string, ChangedService>();
    for (const change of changes) {
      const instance = parseInstanceKey(change.current.key);
      if (!instance) continue;
      const { namespace, service } = instance;
      const name = `${namespace}/${service}`;
      if (!changed.get(name)?.changes.push(change)) changed.set(name, { namespace, service, changes: [change] });
    }
    return [...changed].map(([name, service]) => this.apply(name, service));
  }

  /** Saves `follow` from parsing a record that its writer has just serialized. */
  rememberParsed(json: Uint8Array, instance: JsonObject | undefined): void {
    this.parsed = { json, instance };
  }

  /** Call this also when the feature level changes. */
  forget(): void {
    if (this.services.size > 0) this.services.clear();
  }

  /** Returns a service's counts as of the last revision. */
  countsOf(namespace: string, service: string): InstanceCounts {
    return this.apply(`${namespace}/${service}`, { namespace, service, changes: [] }).after;
  }

  private apply(name: string, changed: ChangedService): ServiceTransition {
    const tally = this.services.get(name) ?? this.tallyBefore(changed);
    const before = tally.counts;
    const hadRemote = tally.remote > 0;
    const instances: InstanceTransition[] = [];
    let region = '';
    for (const { key, deleted, value } of changed.changes.map(({ current }) => current)) {
      const state = deleted ? undefined : this.stateOf(value);
      const after = ifLocal(state);
      const supersedes = after?.version && !tally.has(after.version) ? tally.commonVersion : undefined;
      const replaced = tally.set(key, state);
      region = state?.region ?? replaced?.region ?? region;
      if (after || ifLocal(replaced))
        instances.push({ instance: key.slice(key.lastIndexOf('/') + 1), before: ifLocal(replaced), after, supersedes });
    }
    const after = tally.counts;
    const hasRemote = tally.remote > 0;
    if (after.instances > 0 || hasRemote) this.services.set(name, tally);
    else this.services.delete(name);
    const action = hasRemote ? 'failover' : 'failback';
    const areReplicas = changed.namespace === syncNamespace && this.level() >= replaySince.partialFailover;
    const failover = hasRemote === hadRemote || areReplicas ? undefined : ({ action, region } as const);
    return { namespace: changed.namespace, service: changed.service, before, after, instances, failover };
  }

  /** Returns the instances as they were before the changes, which the index already contains. */
  private tallyBefore({ namespace, service, changes }: ChangedService): Tally {
    const { keys } = this;
    const tally = new Tally();
    const changedKeys = new Set<Key>();
    for (const { current, previous } of changes) {
      if (!changedKeys.has(current.key) && previous) tally.set(current.key, this.stateOf(keys.read(previous).value));
      changedKeys.add(current.key);
    }
    const { key: from, end } = prefixRange(servicePrefix(namespace, service));
    keys.index.scan(from, end, (key, entry) => {
      if (entry.live && !changedKeys.has(key) && parseInstanceKey(key))
        tally.set(key, this.stateOf(keys.newest(entry).value));
      return true;
    });
    return tally;
  }

  private stateOf(json: Uint8Array): InstanceState {
    const instance = this.parsed?.json === json ? this.parsed.instance : parseObject(json);
    return {
      condition: instance ? conditionOfJson(instance) : 'failed',
      status: typeof instance?.status === 'string' ? instance.status : defaultStatus,
      isOverridden: Boolean(instance?.mark),
      isEvacuated: instance?.evacuated === true,
      version: typeof instance?.version === 'string' ? instance.version : '',
      region: instance && this.level() >= replaySince.regions ? regionOfJson(instance) : undefined,
    };
  }
}

/** The instances of one service. */
class Tally {
  private readonly states = new Map<Key, InstanceState>();
  private readonly versions = new Map<string, number>();
  private usable = 0;
  private failing = 0;
  remote = 0;

  get counts(): InstanceCounts {
    return { usable: this.usable, failing: this.failing, instances: this.states.size - this.remote };
  }

  /** Ties go to the name that sorts first, because the order of insertion differs between members. */
  get commonVersion(): string {
    let [common, most] = ['', 0];
    for (const [version, count] of this.versions)
      if (count > most || (count === most && version < common)) [common, most] = [version, count];
    return common;
  }

  has(version: string): boolean {
    return this.versions.has(version);
  }

  /** Returns the state that it replaces. */
  set(key: Key, state: InstanceState | undefined): InstanceState | undefined {
    const before = this.states.get(key);
    if (state) this.states.set(key, state);
    else this.states.delete(key);
    if (state) this.count(state, 1);
    if (before) this.count(before, -1);
    return before;
  }

  private count({ condition, version, region }: InstanceState, more: number): void {
    if (region !== undefined) {
      this.remote += more;
      return;
    }
    if (condition === 'serving') this.usable += more;
    else if (condition === 'failed' || condition === 'preserved') this.failing += more;
    const count = (this.versions.get(version) ?? 0) + more;
    if (count > 0 && version !== '') this.versions.set(version, count);
    else this.versions.delete(version);
  }
}

function ifLocal(state: InstanceState | undefined): InstanceState | undefined {
  return state?.region === undefined ? state : undefined;
}
