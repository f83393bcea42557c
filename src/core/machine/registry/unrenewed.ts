/**
 * Instances that have not renewed since an outage (leases/resumption.ts) expire together, as after a network failure.
 * But if another instance of their service has renewed, a deployment that the cluster missed is the likelier cause, so
 * self-preservation neither keeps nor counts them. Until then they are the best that consumers can get.
 *
 * An instance on an agent's host has no lease of its own, and renews with the agent's.
 */
import { groupBy } from '../../../base/collections/group-by.js';
import type { Key } from '../../../base/ids.js';
import { isObject, type JsonObject, parseObject } from '../../../base/json/json-object.js';
import { prefixEnd } from '../../../base/ranges.js';
import { agentKey, nodeKey } from '../../model/agent-record.js';
import { REGISTRY_ROOT, SELF_PRESERVATION_ROOT, serviceOf } from '../../model/registry-keys.js';
import type { Batch } from '../batch.js';
import type { KeyEntry } from '../kv/key-index.js';
import { eachKey } from '../kv/range.js';
import type { Lease } from '../leases/leases.js';
import type { Parts } from '../parts.js';
import { replaySince } from '../replay-levels.js';
import { conditionOfJson, regionOfJson } from './instance-json.js';
import type { ServiceState } from './services.js';

/** A renewal changes no key, so services are examined at this interval of cluster time. */
const sweepMs = 1_000;
/** Expired instances get this long to register again after the outage, and after a reconnect storm. */
const graceMs = 10_000;

/** An instance on a host whose agent's lease has expired. */
export interface OnLostHost {
  readonly key: Key;
  readonly lostAtMs: number;
}

/** Returns true if the leader knows of another reason why live instances may fail to renew. */
export function explainsMissedRenewals({ level, clock }: Parts, { partitioned, overload }: Batch): boolean {
  if (partitioned === true || overload?.waitingSince !== undefined) return true;
  // The leader repeats an overload notice for longer, to extend leases with long TTLs.
  return overload !== undefined && (level < replaySince.stormRecovery || clock < overload.lastAt + graceMs);
}

/** Returns true if a client's lease was last renewed before the cluster resumed. */
export function isUnrenewed({ resumption: { last } }: Parts, { deadline, extendedMs, ttlMs }: Lease): boolean {
  return last !== undefined && deadline - extendedMs - ttlMs <= last.clock;
}

/** Returns true if a healthy local instance of the service has registered or renewed since the cluster resumed. */
export function hasRenewedInstance(parts: Parts, service: string): boolean {
  const { keys, leases, resumption, level } = parts;
  return someKey(parts, `${REGISTRY_ROOT}${service}/`, (entry) => {
    const lease = leases.get(entry.lease);
    if (lease && (lease.ofMachine || isUnrenewed(parts, lease))) return false;
    const { value, createRevision } = keys.newest(entry);
    const instance = parseObject(value) ?? {};
    if (conditionOfJson(instance) !== 'serving' || regionOfJson(instance) !== undefined) return false;
    if (lease) return true;
    const hasRenewed = level >= replaySince.unrenewedHosts ? hasAgentRenewed(parts, instance) : undefined;
    return hasRenewed ?? createRevision > (resumption.last?.revision ?? 0);
  });
}

/** Returns undefined if the instance's host has no agent. */
function hasAgentRenewed(parts: Parts, instance: JsonObject): boolean | undefined {
  const node = nodeOf(instance);
  if (node === undefined) return undefined;
  const agent = parts.keys.index.get(agentKey(node));
  const lease = agent?.live ? parts.leases.get(agent.lease) : undefined;
  if (lease) return !isUnrenewed(parts, lease);
  return isObject(objectAt(parts, nodeKey(node)).agent) ? false : undefined;
}

/**
 * Returns the unrenewed instances on lost hosts, in each service that has a renewed one. The leader ends their holds
 * (protocols/consul/agent/host-holds.ts), as releaseUnrenewed does for instances with leases.
 */
export function replacedOnLostHosts(parts: Parts, lost: readonly OnLostHost[]): Key[] {
  const { resumption, clock } = parts;
  const { last } = resumption;
  if (!last || (last.overloadedAt !== undefined && clock < last.overloadedAt + graceMs)) return [];
  const isDue = ({ key, lostAtMs }: OnLostHost): boolean => {
    const node = nodeOf(objectAt(parts, key));
    if (node !== undefined && resumption.hasExpiredUnrenewed(agentKey(node))) return true;
    return lostAtMs <= last.wallMs && clock >= last.clock + graceMs;
  };
  const byService = groupBy(lost.filter(isDue), ({ key }) => serviceOf(key, REGISTRY_ROOT.length));
  return [...byService].flatMap(([name, due]) => (hasRenewedInstance(parts, name) ? due.map(({ key }) => key) : []));
}

function nodeOf({ agent }: JsonObject): string | undefined {
  return isObject(agent) && typeof agent.node === 'string' ? agent.node : undefined;
}

function objectAt({ keys }: Parts, key: Key): JsonObject {
  const entry = keys.index.get(key);
  return (entry?.live ? parseObject(keys.newest(entry).value) : undefined) ?? {};
}

/**
 * Makes the unrenewed instances that are held or remembered expire now, in each service that has a renewed one.
 * @param before the cluster time of the previous log entry
 */
export function releaseUnrenewed(parts: Parts, batch: Batch, before: number): void {
  const { services, leases, clock } = parts;
  const { last } = parts.resumption;
  if (!last || explainsMissedRenewals(parts, batch) || Math.floor(clock / sweepMs) === Math.floor(before / sweepMs))
    return;
  const isDue = ({ expiredAt }: Lease) =>
    expiredAt === undefined || (expiredAt <= last.clock && clock >= last.clock + graceMs);
  for (const state of services.withExpired) {
    const due = internalLeasesOf(parts, state).filter(isDue);
    if (due.length > 0 && hasRenewedInstance(parts, state.name)) for (const lease of due) leases.shorten(lease, clock);
  }
}

function internalLeasesOf(parts: Parts, { name, holds }: ServiceState): Lease[] {
  const ids = new Set(holds.keys());
  someKey(parts, `${SELF_PRESERVATION_ROOT}${name}/`, ({ lease }) => {
    ids.add(lease);
    return false;
  });
  return [...ids].sort().flatMap((id) => parts.leases.get(id) ?? []);
}

function someKey({ keys }: Parts, prefix: string, matches: (entry: KeyEntry) => boolean): boolean {
  let isFound = false;
  eachKey(keys, prefix as Key, prefixEnd(prefix as Key), (_key, entry) => {
    isFound = entry.live && matches(entry);
    return !isFound;
  });
  return isFound;
}
