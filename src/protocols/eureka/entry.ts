/** Presents a registry instance to Eureka clients, whichever protocol registered it. */
import * as z from 'zod';
import type { Key, LeaseId } from '../../base/ids.js';
import { currentVersion } from '../../core/machine/kv/range-query.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import { statusName } from '../../core/model/instance-status.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import { fieldsFrom, type ProtocolFields } from '../../core/model/protocol-fields.js';
import { instanceKey } from '../../core/model/registry-keys.js';
import { sanitizeName } from '../../core/model/sanitize-name.js';
import { type InstanceRow, readRow } from '../../server/registry/instance-row.js';
import { readFields, readInstance } from '../../server/registry/stored-instance.js';
import type { Instance } from '../../wire/proto/gen/quorate.js';
import { defaultCountry, defaultLease, defaultSecurePort, type Registration, storedDetails } from './registration.js';
import { fromNative, type Status } from './status.js';

export type Details = Registration['details'];

/** The origin of a change: a client of this cluster, or a Eureka server that replicates to it. */
export type Source = 'client' | 'peer';

/** The `eureka` field in the stored JSON of an instance registered through the Eureka API. */
export interface EurekaRecord {
  readonly details: Details;
  /** The origin of the instance's most recent registration or heartbeat. */
  readonly source: Source;
}

export interface Name {
  /** The application name in uppercase. */
  readonly app: string;
  readonly id: string;
}

export interface Entry {
  readonly key: Key;
  readonly lease: LeaseId;
  readonly instance: InstanceRow;
  /** Nested, so that copying an entry does not parse metadata that is kept in stored form. */
  readonly stored: Pick<Instance, 'metadata'>;
  readonly details: Details;
  /** Undefined if the instance was registered through another protocol. */
  readonly source: Source | undefined;
  /** The effective status. `details.status` is the status that the instance itself reported. */
  readonly status: Status;
  readonly override: Status | undefined;
}

export function serviceOfApp(app: string): string {
  return sanitizeName(app.toLowerCase());
}

/** Returns the key under which a Eureka registration is stored. */
export function keyOfName(namespace: string, { app, id }: Name): Key {
  return instanceKey(namespace, serviceOfApp(app), sanitizeName(id));
}

const storedRecord: z.ZodType<EurekaRecord> = z.object({ details: storedDetails, source: z.enum(['client', 'peer']) });

/**
 * Returns an instance's Eureka record, or undefined if the record is invalid or another protocol registered the
 * instance.
 */
export function recordOf(version: KeyVersion): EurekaRecord | undefined {
  const stored = readFields(version).eureka;
  return stored === undefined ? undefined : storedRecord.safeParse(stored).data;
}

export function entryOf(version: KeyVersion, instance = readRow(version)): Entry {
  const full = readInstance(version);
  const stored = { metadata: full.metadata };
  const record = recordOf(version);
  // Without an origin, such fields are those of an invalid record.
  const copied = full.origin ? fieldsFrom('eureka', full) : undefined;
  const details = record?.details ?? withCopied(assumedDetails(instance), copied);
  const override = instance.mark ? fromNative(statusName(instance.mark.status)) : undefined;
  const { key, lease } = version;
  return {
    key,
    lease,
    instance,
    stored,
    details,
    source: record?.source,
    status: statusOf(instance, details),
    override,
  };
}

export function findEntry(machine: StateMachine, namespace: string, name: Name): Entry | undefined {
  for (const key of possibleKeys(namespace, name)) {
    const version = currentVersion(machine, key);
    const entry = version && entryOf(version);
    if (entry?.details.app === name.app && entry.details.id === name.id) return entry;
  }
  return undefined;
}

/**
 * Returns the keys that a Eureka application name and instance ID can refer to: first the key of a Eureka registration,
 * then that of an instance registered through another protocol.
 */
function possibleKeys(namespace: string, { app, id }: Name): readonly Key[] {
  const service = serviceOfApp(app);
  const [first = '', second] = id.split(':');
  const other = second === undefined ? instanceKey(namespace, service, id) : instanceKey(namespace, first, second);
  return [keyOfName(namespace, { app, id }), other];
}

function assumedDetails({ service, id, address, port, ports, status, registeredAtMs }: InstanceRow): Details {
  const app = service.toUpperCase();
  return {
    app,
    // Services `Web` and `web` map to one application, within which IDs must be unique.
    id: service === serviceOfApp(app) ? id : `${service}:${id}`,
    hostName: address,
    status: fromNative(status),
    port: { number: port, enabled: port > 0 && port !== ports.secure },
    securePort: ports.secure === undefined ? defaultSecurePort : { number: ports.secure, enabled: true },
    countryId: defaultCountry,
    dataCenterInfo: { name: 'MyOwn' },
    ...defaultLease,
    lastDirtyTimestamp: registeredAtMs,
    verbatim: { vipAddress: service, secureVipAddress: service },
  };
}

/** Adds the fields that a copy has kept from its original's Eureka registration. */
function withCopied(details: Details, fields: ProtocolFields | undefined): Details {
  if (!fields) return details;
  const { serviceName, hostName, vipAddress, secureVipAddress, authorizedVips } = fields;
  return {
    ...details,
    app: serviceName.toUpperCase() || details.app,
    hostName: hostName.trim() ? hostName : details.hostName,
    verbatim: { ...(vipAddress && { vipAddress }), ...(secureVipAddress && { secureVipAddress }) },
    authorizedVips,
  };
}

function statusOf({ condition, status }: InstanceRow, details: Details): Status {
  if (status === 'DOWN' && details.status === 'UNKNOWN') return 'UNKNOWN';
  switch (condition) {
    case 'serving':
    case 'preserved':
      return 'UP';
    case 'starting':
      return 'STARTING';
    case 'failed':
      return 'DOWN';
    case 'withdrawn':
      return fromNative(status);
  }
}
