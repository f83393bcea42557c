/**
 * Parses the instances that clients and peers register. All other clients fetch them in one list, which a single value
 * that Java cannot deserialize would break. Numbers are therefore bounded, and class names are never stored.
 */
import * as z from 'zod';
import { QuorateError } from '../../base/errors.js';
import { isObject } from '../../base/json/json-object.js';
import { limits } from '../../base/limits.js';
import { checkAddress, checkMetadata } from '../../core/model/validate.js';
import { statuses } from './status.js';

export const defaultLease = { renewalIntervalInSecs: 30, durationInSecs: 90 };
export const defaultPort = { number: 7001, enabled: true };
export const defaultSecurePort = { number: 7002, enabled: false };
export const defaultCountry = 1;
export const amazonClass = 'com.netflix.appinfo.AmazonInfo';
const maxJavaInt = 2 ** 31 - 1;
const maxMapEntries = 10_000;

/**
 * Treats null and the empty string as absent. Clients send null for unset fields in JSON, and an empty element in XML.
 */
export function optional<Schema extends z.ZodType>(schema: Schema) {
  return z.preprocess((value) => (value === null || value === '' ? undefined : value), schema.optional()).optional();
}

/** Reads a number or a numeric string, and drops the fraction as Eureka does. Returns NaN for anything else. */
function toInteger(value: unknown): number {
  return typeof value === 'number' || typeof value === 'string' ? Math.trunc(Number(value)) : Number.NaN;
}

function integer(max: number, convert: (value: unknown) => number) {
  return z.preprocess(convert, z.int(`must be an integer from 0 to ${max}`).min(0).max(max));
}

/**
 * Reads non-numeric text as 0, as Eureka does. Negative numbers have no special meaning in Eureka, and also become 0.
 */
const lenientInt = optional(integer(maxJavaInt, (value) => Math.max(0, toInteger(value) || 0)));

/** Timestamps are clamped, because some clients send nanoseconds, which exceed the safe integer range. */
export const timestamp = optional(
  integer(Number.MAX_SAFE_INTEGER, (value) => Math.min(Math.max(0, toInteger(value)), Number.MAX_SAFE_INTEGER)),
);

const scalar = z.union([z.string(), z.number(), z.boolean()]).transform(String);
export const anyStatus = optional(scalar.pipe(z.string().trim().toUpperCase()).pipe(z.enum(statuses).catch('UNKNOWN')));

/** PHP and Lua encode an empty map as `[]`. */
function optionalObject<Schema extends z.ZodType>(schema: Schema) {
  return z
    .preprocess((value) => (Array.isArray(value) && value.length === 0 ? undefined : value), optional(schema))
    .optional();
}

const text = (maxLength: number) => scalar.pipe(z.string().max(maxLength, `must have at most ${maxLength} characters`));
const label = text(limits.labelLength).refine((value) => value.trim() !== '', 'is missing');
const longText = optional(text(limits.eurekaTextLength));
const flag = optional(scalar.transform((value) => /^(true|1)$/i.test(value.trim())));

const texts = optionalObject(
  z
    .unknown()
    // Check the size first, because zod records an issue for each invalid entry. checkMetadata() applies the exact
    // limit.
    .refine((map) => !isObject(map) || Object.keys(map).length <= maxMapEntries, 'has too many entries')
    .pipe(z.record(z.string(), scalar.nullable()))
    .transform((map) =>
      Object.fromEntries(
        Object.entries(map).flatMap(([key, value]) =>
          key === '@class' || key === '' || value === null ? [] : [[key, value] as const],
        ),
      ),
    ),
);

/** The port number is validated in portOf(), which knows whether the port is enabled. */
const port = optionalObject(
  z.preprocess(
    (value) => (isObject(value) ? value : { $: value }),
    z.object({ $: scalar.nullish(), '@enabled': flag, enabled: flag }),
  ),
);

const dataCenterName = z.enum(['MyOwn', 'Amazon', 'Netflix']);

/** As in Eureka, the Amazon `@class` takes precedence over the data center's name. */
const dataCenter = z.preprocess(
  (value) => (isObject(value) && value['@class'] === amazonClass ? { ...value, name: 'Amazon' } : value),
  z.object({ name: label.pipe(dataCenterName.catch('MyOwn')), metadata: texts }),
);

const instance = z.object({
  instanceId: optional(text(limits.labelLength)),
  hostName: label,
  ipAddr: label.transform((address) => address.trim()),
  app: label,
  status: anyStatus,
  overriddenStatus: anyStatus,
  overriddenstatus: anyStatus,
  port,
  securePort: port,
  countryId: lenientInt,
  dataCenterInfo: dataCenter,
  leaseInfo: optionalObject(z.object({ renewalIntervalInSecs: lenientInt, durationInSecs: lenientInt })),
  metadata: texts,
  lastDirtyTimestamp: timestamp.catch(undefined),
  sid: longText,
});

/** Fields that are stored and returned to clients without being interpreted. */
const verbatim = z.object({
  appGroupName: longText.transform((name) => name?.toUpperCase()).optional(),
  asgName: longText,
  homePageUrl: longText,
  statusPageUrl: longText,
  healthCheckUrl: longText,
  secureHealthCheckUrl: longText,
  vipAddress: longText,
  secureVipAddress: longText,
});

const negativeInt = z.int().min(-maxJavaInt).max(-1);
const storedPort = z.object({
  number: z.int().min(0).max(65_535),
  enabled: z.boolean(),
  /** A negative number as it was sent, for Eureka clients. `number` is then 0. */
  placeholder: negativeInt.optional(),
});
type StoredPort = z.output<typeof storedPort>;
const storedInt = z.int().min(0).max(maxJavaInt);

/** The stored form of a registration's `details`. */
export const storedDetails = z.object({
  app: z.string(),
  id: z.string(),
  hostName: z.string(),
  status: z.enum(statuses),
  port: storedPort,
  securePort: storedPort,
  countryId: storedInt,
  dataCenterInfo: z.object({ name: dataCenterName, metadata: z.record(z.string(), z.string()).optional() }),
  renewalIntervalInSecs: storedInt,
  durationInSecs: storedInt,
  lastDirtyTimestamp: z.int().min(0),
  verbatim: z.partialRecord(verbatim.keyof(), z.string()),
  /**
   * The VIP addresses, other than the application's own name, that the caller who last registered or renewed the
   * instance was authorized to use.
   */
  authorizedVips: z.array(z.string()).optional(),
});

export type Registration = Readonly<ReturnType<typeof readRegistration>>;

/** @throws QuorateError INVALID_FIELD */
export function readRegistration(value: unknown) {
  const sent = read(instance, value, 'instance');
  const { hostName, ipAddr, dataCenterInfo, leaseInfo, metadata = {} } = sent;
  checkAddress(ipAddr, 'instance.ipAddr');
  checkMetadata(metadata, 'instance.metadata');
  checkMetadata(dataCenterInfo.metadata ?? {}, 'instance.dataCenterInfo.metadata');
  const amazonId = dataCenterInfo.name === 'Amazon' ? dataCenterInfo.metadata?.['instance-id'] : undefined;
  const details: z.output<typeof storedDetails> = {
    app: sent.app.toUpperCase(),
    id: sent.instanceId?.trim() ? sent.instanceId : amazonId || hostName,
    hostName,
    status: sent.status ?? 'UP',
    port: portOf(sent.port, defaultPort, 'port'),
    securePort: portOf(sent.securePort, defaultSecurePort, 'securePort'),
    countryId: sent.countryId ?? defaultCountry,
    dataCenterInfo,
    renewalIntervalInSecs: leaseInfo?.renewalIntervalInSecs || defaultLease.renewalIntervalInSecs,
    durationInSecs: Math.min(leaseInfo?.durationInSecs || defaultLease.durationInSecs, limits.maxTtlMs / 1_000),
    lastDirtyTimestamp: sent.lastDirtyTimestamp ?? Date.now(),
    verbatim: read(verbatim, value, 'instance'),
  };
  return { ipAddr, metadata, details, overriddenStatus: sent.overriddenStatus ?? sent.overriddenstatus, sid: sent.sid };
}

const portNumber = integer(65_535, toInteger);

/**
 * Parses a port. A negative one means that the program does not listen, as with Spring's `server.port=-1`. A disabled
 * port is not validated, because clients fill it with text such as "None".
 * @throws QuorateError INVALID_FIELD
 */
function portOf(sent: z.output<typeof port>, defaults: StoredPort, field: string): StoredPort {
  const enabled = sent?.['@enabled'] ?? sent?.enabled ?? defaults.enabled;
  if (sent?.$ === undefined) return { number: defaults.number, enabled };
  const placeholder = negativeInt.safeParse(toInteger(sent.$)).data;
  if (placeholder !== undefined) return { number: 0, enabled, placeholder };
  return { number: read(enabled ? portNumber : portNumber.catch(0), sent.$ ?? 0, `instance.${field}.$`), enabled };
}

/** @throws QuorateError INVALID_FIELD, naming the invalid field */
export function read<Schema extends z.ZodType>(schema: Schema, value: unknown, name: string): z.output<Schema> {
  const parsed = schema.safeParse(value, {
    error: ({ input }) => (input === undefined || input === null ? 'is missing' : 'has the wrong type'),
  });
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  const field = [name, ...(issue?.path ?? [])].join('.').slice(0, limits.labelLength);
  throw new QuorateError('INVALID_FIELD', `${field} ${issue?.message}`, { field });
}
