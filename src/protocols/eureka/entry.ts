/** An instance of the registry as Eureka's clients know it, whatever protocol it came by. */
import * as z from 'zod';
import type { Key, LeaseId } from '../../base/ids.js';
import { current } from '../../core/machine/kv/range-query.js';
import type { Machine } from '../../core/machine/machine.js';
import { parseObject } from '../../core/machine/registry/json-object.js';
import { instanceFromVersion } from '../../core/model/instance.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import { instanceKey } from '../../core/model/registry-keys.js';
import { takenName } from '../../server/registry/taken-name.js';
import { Health } from '../../wire/proto/gen/quorate/v1/Health.js';
import type { Instance } from '../../wire/proto/gen/quorate.js';
import { defaultCountry, defaultLease, defaultSecurePort, type Registration, storedDetails } from './registration.js';
import { fromNative, type Status } from './status.js';

export type Details = Registration['details'];

/** Who says something: a client of this cluster, or an Eureka server that replicates to it. */
export type Source = 'client' | 'peer';

/** The field `eureka` in the JSON of an instance that came by this protocol. */
export interface EurekaRecord {
  readonly details: Details;
  /** By which way it was last heard of. */
  readonly source: Source;
}

export interface Name {
  /** In capitals. */
  readonly app: string;
  readonly id: string;
}

export interface Entry {
  readonly key: Key;
  readonly lease: LeaseId;
  readonly instance: Instance;
  readonly details: Details;
  /** Undefined: it came by another protocol. */
  readonly source: Source | undefined;
  /** What counts; that in the details is what the instance has said. */
  readonly status: Status;
  readonly override: Status | undefined;
}

export function serviceOfApp(app: string): string {
  return takenName(app.toLowerCase());
}

/** Where a registration by this protocol goes. */
export function keyOfName(namespace: string, { app, id }: Name): Key {
  return instanceKey(namespace, serviceOfApp(app), takenName(id));
}

const storedRecord: z.ZodType<EurekaRecord> = z.object({ details: storedDetails, source: z.enum(['client', 'peer']) });

/** Returns undefined if the instance came by another protocol. One with an invalid record is treated the same way. */
export function recordOf(version: KeyVersion): EurekaRecord | undefined {
  const stored = parseObject(version.value)?.eureka;
  return stored === undefined ? undefined : storedRecord.safeParse(stored).data;
}

export function entryOf(version: KeyVersion): Entry {
  const instance = instanceFromVersion(version);
  const record = recordOf(version);
  const details = record?.details ?? assumedDetails(instance);
  const override = instance.mark ? fromNative(instance.mark.status) : undefined;
  const { key, lease } = version;
  return { key, lease, instance, details, source: record?.source, status: statusOf(instance, details), override };
}

export function findEntry(machine: Machine, namespace: string, name: Name): Entry | undefined {
  for (const key of possibleKeys(namespace, name)) {
    const version = current(machine, key);
    const entry = version && entryOf(version);
    if (entry?.details.app === name.app && entry.details.id === name.id) return entry;
  }
  return undefined;
}

/** That of a registration by this protocol, then those for which assumedDetails() makes this name. */
function possibleKeys(namespace: string, { app, id }: Name): readonly Key[] {
  const service = serviceOfApp(app);
  const [first = '', second] = id.split(':');
  const other = second === undefined ? instanceKey(namespace, service, id) : instanceKey(namespace, first, second);
  return [keyOfName(namespace, { app, id }), other];
}

function assumedDetails({ service, id, address, port, ports, status, registeredAtMs }: Instance): Details {
  const app = service.toUpperCase();
  return {
    app,
    // `Web` and `web` are one application, in which no id may occur twice.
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

function statusOf(instance: Instance, details: Details): Status {
  const status = fromNative(instance.status);
  if (status === 'DOWN' && details.status === 'UNKNOWN') return 'UNKNOWN';
  if (status !== 'UP') return status;
  if (instance.health === Health.FAILING) return 'DOWN';
  return instance.health === Health.UNCHECKED ? 'STARTING' : 'UP';
}
