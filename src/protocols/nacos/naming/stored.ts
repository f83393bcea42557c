/** The stored form of an instance registered through Nacos' protocol. */
import * as z from 'zod';
import type { Key, LeaseId } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { currentVersion } from '../../../core/machine/kv/range-query.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import { healthCheckFromJson } from '../../../core/model/health-check.js';
import { instanceJson } from '../../../core/model/instance.js';
import { type StatusName, statusOfName } from '../../../core/model/instance-status.js';
import type { KeyVersion } from '../../../core/model/key-version.js';
import { fieldsFrom } from '../../../core/model/protocol-fields.js';
import { checkMetadata } from '../../../core/model/validate.js';
import { readFields, readInstance } from '../../../server/registry/stored-instance.js';
import type { Instance } from '../../../wire/proto/gen/quorate.js';
import { defaultCluster, originalName, type ServiceRef } from './names.js';
import { type Metadata, type Registration, weightField } from './registration.js';

/** Nacos' default weight of 1 corresponds to the registry's default of 100. */
export const weightScale = 100;

const tcpCheck = healthCheckFromJson({ tcp: {}, intervalMs: '5000' });
const metadata = z.record(z.string(), z.string());

const storedRecord = z.object({
  /** The service's original name (see originalName). */
  service: z.string(),
  /** The mechanism that keeps the instance registered. */
  kind: z.enum(['connection', 'heartbeats', 'persistent']),
  /** The program that registered the instance, for linking it to a configuration consumer. */
  client: z.object({ ip: z.string(), app: z.string() }).optional(),
  cluster: z.string(),
  weight: weightField,
  healthy: z.boolean(),
  enabled: z.boolean(),
  /** An operator's changes, which take precedence over later registrations. */
  update: z.object({ weight: weightField.optional(), metadata: metadata.optional() }).optional(),
  /** The metadata as registered, if an operator has changed it. */
  ownMetadata: metadata.optional(),
});

/** The `nacos` field in the stored JSON of an instance. */
export type NacosRecord = z.output<typeof storedRecord>;
export type Owner = Pick<NacosRecord, 'kind' | 'client'>;

export interface Entry {
  readonly key: Key;
  readonly lease: LeaseId;
  readonly instance: Instance;
  /** Undefined if another protocol registered the instance, or the record is invalid. */
  readonly record: NacosRecord | undefined;
  readonly cluster: string;
}

export function recordOf(version: KeyVersion): NacosRecord | undefined {
  const { nacos } = readFields(version);
  return nacos === undefined ? undefined : storedRecord.safeParse(nacos).data;
}

export function entryOf(version: KeyVersion): Entry {
  const { key, lease } = version;
  const [instance, record] = [readInstance(version), recordOf(version)];
  // A copy from another region has a cluster but no record. An invalid record counts for nothing.
  const fields = readFields(version).nacos === undefined ? fieldsFrom('nacos', instance) : record;
  return { key, lease, instance, record, cluster: fields?.cluster || defaultCluster };
}

export function findEntry(machine: StateMachine, key: Key): Entry | undefined {
  const version = currentVersion(machine, key);
  return version && entryOf(version);
}

/** Returns the registration from which an instance was stored. */
export function registrationOf(instance: Instance, record: NacosRecord): Registration {
  const { cluster: clusterName, weight, healthy, enabled, kind, ownMetadata: metadata = instance.metadata } = record;
  const ephemeral = kind !== 'persistent';
  return { ip: instance.address, port: instance.port, clusterName, weight, healthy, enabled, ephemeral, metadata };
}

/** @throws QuorateError INVALID_FIELD if the registered metadata and the operator's together exceed the limit */
export function storedJson(
  service: ServiceRef,
  id: string,
  registration: Registration,
  { kind, client, update }: Owner & Pick<NacosRecord, 'update'>,
  registeredAtMs = Date.now(),
): Buffer {
  const { ip: address, port, clusterName: cluster, weight, enabled } = registration;
  // The TCP check alone decides the health of a persistent instance.
  const healthy = registration.healthy || kind === 'persistent';
  const metadata = { ...registration.metadata, ...update?.metadata };
  checkMetadata(metadata);
  const effectiveWeight = update?.weight ?? weight;
  // The registry has no weight 0, so DRAINING keeps the traffic of other protocols' clients away.
  const status: StatusName = !enabled || effectiveWeight === 0 ? 'DRAINING' : healthy ? 'UP' : 'DOWN';
  const instance = {
    namespace: service.namespace,
    service: service.service,
    id,
    address,
    port,
    ports: {},
    status: statusOfName(status),
    metadata,
    zone: cluster,
    version: versionIn(metadata),
    weight: Math.min(Math.max(Math.round(effectiveWeight * weightScale), 1), limits.maxWeight),
    checks: kind === 'persistent' ? [tcpCheck] : [],
  };
  const ownMetadata = update?.metadata && registration.metadata;
  const name = originalName(service);
  const nacos: NacosRecord = { service: name, kind, client, cluster, weight, healthy, enabled, update, ownMetadata };
  return instanceJson(instance, registeredAtMs, { nacos });
}

/** Spring and Dubbo put the version in the metadata, but selectors and DNS use the dedicated field. */
function versionIn({ version = '' }: Metadata): string {
  return version.length <= limits.labelLength && !/\p{Cc}/u.test(version) ? version : '';
}
