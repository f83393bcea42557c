/** Writes of instances that belong to no connection: persistent ones, and those that heartbeats keep. */

import { present } from '../../../base/assert.js';
import { NO_LEASE } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { need } from '../../../core/model/grant.js';
import { statusOverrideKey } from '../../../core/model/registry-keys.js';
import { checkAtMost, shown } from '../../../core/model/validate.js';
import type { Call } from '../../../server/call/call.js';
import { type RecordTxn, transact } from '../../../server/call/record-txn.js';
import { resultOfWrite } from '../../../server/registry/instance-writes.js';
import { asCaller, Registrar } from '../../../server/registry/registrar.js';
import { ErrorCode, invalid, nacosError } from '../errors.js';
import type { Program } from './consumer-links.js';
import { type Host, hostOf } from './host.js';
import { type Endpoint, instanceId, joinName, keyOf, type ServiceRef } from './names.js';
import type { Naming } from './naming.js';
import { heartbeatTimes, type Metadata, type Registration } from './registration.js';
import { type Entry, entryOf, findEntry, type NacosRecord, registrationOf, storedJson, weightScale } from './stored.js';
import { NacosWriter, operatorName } from './writer.js';

export function requireRegister<Res>(call: Call<Res>, { namespace, service }: ServiceRef): void {
  call.require(need.service('register', namespace, service));
}

/** Runs a write after a read barrier, and responds when it is done. */
export function write<Res>(call: Call<Res>, response: Res, step: () => Promise<unknown>): void {
  call.readAt(undefined, () => call.settle(step().then(() => response)));
}

export async function register<Res>(
  call: Call<Res>,
  { replica }: Naming,
  service: ServiceRef,
  registration: Registration,
  client: Program | undefined,
): Promise<void> {
  const writer = new NacosWriter(replica, call);
  const kind = registration.ephemeral ? 'heartbeats' : 'persistent';
  const prepared = writer.prepare(service, registration, { kind, client });
  if (kind === 'persistent') await writer.registerPersistent(call, prepared);
  else await writer.register(prepared, NO_LEASE, heartbeatTimes(registration.metadata).removedAfterMs);
}

/** As in Nacos, this has no effect on an instance that belongs to a connection, and succeeds if there is none. */
export async function deregister<Res>(
  call: Call<Res>,
  { replica }: Naming,
  service: ServiceRef,
  endpoint: Endpoint,
): Promise<void> {
  const id = instanceId(endpoint);
  const entry = findEntry(replica.machine, keyOf(service, id));
  // An instance that has just expired is not listed, but self-preservation could still bring it back.
  if (!entry || (entry.record && entry.record.kind !== 'connection'))
    await new Registrar(replica, asCaller(call)).leave({ ...service, id }, NO_LEASE);
}

/**
 * Renews an instance's lease, and responds with the interval for the next heartbeat, or with undefined if the instance
 * must register again.
 * @param fallback registered if the instance is unknown
 */
export function heartbeat<Res>(
  call: Call<Res>,
  naming: Naming,
  service: ServiceRef,
  endpoint: Endpoint,
  fallback: { readonly registration: Registration; readonly client: Program } | undefined,
  toResponse: (intervalMs: number | undefined) => Res,
): void {
  const key = keyOf(service, instanceId(endpoint));
  const intervalOf = ({ metadata }: Pick<Registration, 'metadata'>) => heartbeatTimes(metadata).intervalMs;
  const renew = async (entry: Entry | undefined): Promise<number | undefined> => {
    if (entry?.record?.kind !== 'heartbeats' || !(await naming.batcher.renew(entry.lease, call.caller.principal)))
      return undefined;
    naming.directory.heartbeats.check(key);
    const { instance, record } = entry;
    // As in Nacos, an instance that registered as unhealthy becomes healthy with its first heartbeat.
    if (!record.healthy)
      await register(call, naming, service, { ...registrationOf(instance, record), healthy: true }, record.client);
    return intervalOf(instance);
  };
  const slowPath = async (): Promise<number | undefined> => {
    const entry = findEntry(call.machine, key);
    if (entry && entry.record?.kind !== 'heartbeats') return intervalOf(entry.instance);
    const intervalMs = await renew(entry);
    if (intervalMs !== undefined || !fallback) return intervalMs;
    await register(call, naming, service, fallback.registration, fallback.client);
    return intervalOf(fallback.registration);
  };
  // An ordinary heartbeat needs no read barrier, and shares its command with many others.
  call.after(renew(findEntry(call.machine, key)), (intervalMs) => {
    if (intervalMs !== undefined) call.reply(toResponse(intervalMs));
    else call.readAt(undefined, () => call.settle(slowPath().then(toResponse)));
  });
}

/** Returns the instances at an endpoint, whichever protocol registered them. Call it while the directory is current. */
export function entriesAt({ replica, directory }: Naming, service: ServiceRef, endpoint: Endpoint): Entry[] {
  return directory.keysAt(service, endpoint).flatMap((key) => findEntry(replica.machine, key) ?? []);
}

export function notFound(service: ServiceRef, { ip, port, clusterName }: Endpoint) {
  const where = `${shown(joinName(service))} has no instance ${ip}:${port} in the cluster ${shown(clusterName)}`;
  return nacosError(ErrorCode.notFound, `the service ${where}`);
}

/** An operator's changes to an instance. Undefined fields stay as they are. */
export type Changes = NonNullable<NacosRecord['update']> & { readonly enabled: boolean | undefined };

export function update<Res>(
  call: Call<Res>,
  naming: Naming,
  service: ServiceRef,
  endpoint: Endpoint,
  changes: Changes,
  response: Res,
): void {
  const { enabled } = changes;
  const apply = (): void => {
    const entries = entriesAt(naming, service, endpoint);
    if (entries.length === 0) throw notFound(service, endpoint);
    const registrar = new Registrar(naming.replica, asCaller(call));
    const setEnabled = ({ instance }: Entry) =>
      enabled === undefined || (enabled && !instance.mark)
        ? []
        : registrar.overrideStatus(instance, enabled ? 'UP' : 'DRAINING', operatorName);
    const finish = () => call.settle(Promise.all(entries.flatMap(setEnabled)).then(() => response));
    if (changes.weight === undefined && changes.metadata === undefined) finish();
    else transact(call, (txn) => entries.map((entry) => updateRecord(txn, service, entry, changes)), finish);
  };
  naming.directory.feed.read(call, apply);
}

/**
 * Changes the operator's metadata of the Nacos instances at some endpoints, atomically.
 * @param endpoints empty for all instances. As in Nacos, those without an instance are skipped.
 */
export function updateMetadata<Res>(
  call: Call<Res>,
  { directory }: Naming,
  service: ServiceRef,
  endpoints: readonly Endpoint[],
  change: (metadata: Metadata) => Metadata,
  toResponse: (updated: Host[]) => Res,
): void {
  const plan = (txn: RecordTxn): Host[] => {
    const keys = directory.keysAt(service, ...endpoints);
    checkAtMost('instances', keys.length, 'entries', limits.nacosBatchInstances);
    return keys.flatMap((key) => {
      const entry = findEntry(txn.machine, key);
      if (!entry?.record) return [];
      updateRecord(txn, service, entry, { metadata: change(entry.record.update?.metadata ?? {}), enabled: undefined });
      return hostOf(entry);
    });
  };
  const apply = () => transact(call, plan, (updated) => call.reply(toResponse(updated)));
  directory.feed.read(call, apply);
}

/** Rewrites an instance in a txn, which unlike a registration needs no permission for the rest of its lease. */
function updateRecord(txn: RecordTxn, service: ServiceRef, { key }: Entry, changes: Changes): void {
  const version = txn.get(key);
  // An instance that is listed only because of self-preservation must register again first.
  if (!version || (version.lease !== NO_LEASE && !txn.machine.isClientLease(version.lease)))
    throw nacosError(ErrorCode.notFound, 'the instance is no longer registered');
  const entry = entryOf(version);
  const { instance, record } = entry;
  if (!record) {
    const { weight, metadata } = hostOf(entry);
    const isSame = Object.entries(changes.metadata ?? {}).every(([name, value]) => metadata[name] === value);
    if (isSame && (changes.weight ?? weight) === weight) return;
    throw invalid('the instance was registered through another protocol, so only "enabled" can be changed here');
  }
  // Nacos' console sends the listed weight back with every change. Weight 0 still takes effect, as a drain.
  const isOverridden = instance.weightOverride !== null && Boolean(changes.weight);
  if (isOverridden && changes.weight !== instance.weight / weightScale)
    throw invalid('an operator has overridden the weight: change or reset it with "quorate service weight"');
  const keepsWeight = isOverridden && hostOf(entry).weight > 0;
  const update = {
    weight: (keepsWeight ? undefined : changes.weight) ?? record.update?.weight,
    metadata: changes.metadata ?? record.update?.metadata,
  };
  const registration = registrationOf(instance, record);
  const json = storedJson(service, instance.id, registration, { ...record, update }, instance.registeredAtMs);
  txn.get(statusOverrideKey(key));
  const value = resultOfWrite(txn.machine, { action: 'register', key, json, atMs: 0 });
  txn.put(key, present(value, 'a registration yields a record'), version.lease);
}
