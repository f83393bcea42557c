/** Converts health checks between the API message and the proto3 JSON stored in instances and service settings. */
import { decodeJson } from '../../base/bytes.js';
import { limits } from '../../base/limits.js';
import { isHost } from '../../base/settings/address.js';
import type { HealthCheck } from '../../wire/proto/gen/quorate.js';
import { hiddenValue } from './check-secrets.js';
import type { KeyVersion } from './key-version.js';
import { checkAtMost, checkLabel, checkPort, checkRange, invalidField, shown } from './validate.js';

/** The defaults for fields that a health check leaves unset. */
export const checkDefaults = { intervalMs: 10_000, timeoutMs: 2_000, rise: 2, fall: 3, path: '/' } as const;

type HttpCheck = NonNullable<HealthCheck['http']>;
type TlsOptions = Pick<HttpCheck, 'tls' | 'verifyTls' | 'serverName'>;

/** A stored check as proto3 JSON, with defaults filled in. Zero values are omitted, and 64-bit integers are strings. */
export interface HealthCheckJson {
  readonly grpc?: Readonly<Partial<NonNullable<HealthCheck['grpc']>>>;
  readonly http?: Readonly<Partial<HttpCheck>>;
  readonly tcp?: Readonly<Record<string, never>>;
  readonly port?: number;
  readonly intervalMs?: string;
  readonly timeoutMs?: string;
  readonly rise?: number;
  readonly fall?: number;
}

const tokenPattern = /^[\w!#$%&'*+.^`|~-]{1,128}$/;
const pathPattern = /^\/[\x21-\x7e]*$/;

/** @throws QuorateError INVALID_FIELD if a check cannot be run */
export function checkHealthChecks(checks: readonly HealthCheck[], field: string): void {
  if (checks.length > limits.checksPerInstance)
    throw invalidField(field, `has ${checks.length} entries, but the limit is ${limits.checksPerInstance}`);
  for (const [position, check] of checks.entries()) checkOne(check, `${field}[${position}]`);
}

function checkOne(check: HealthCheck, field: string): void {
  const { grpc, http, tcp } = check;
  if (!grpc && !http && !tcp) throw invalidField(field, 'must be a grpc, an http or a tcp check');
  if (grpc) checkLabel(grpc.service, `${field}.grpc.service`);
  if (grpc) checkTls(grpc, `${field}.grpc`);
  if (http) checkHttp(http, `${field}.http`);
  checkPort(check.port, `${field}.port`);
  checkRange(check.intervalMs, `${field}.interval_ms`, limits.minCheckIntervalMs, limits.maxCheckIntervalMs);
  checkRange(check.timeoutMs, `${field}.timeout_ms`, limits.minCheckTimeoutMs, limits.maxCheckTimeoutMs);
  checkRange(check.rise, `${field}.rise`, 1, limits.maxCheckThreshold);
  checkRange(check.fall, `${field}.fall`, 1, limits.maxCheckThreshold);
}

function checkHttp(http: HttpCheck, field: string): void {
  const { path, method, body } = http;
  checkPath(path, `${field}.path`);
  checkTls(http, field);
  if (method !== '' && !tokenPattern.test(method))
    throw invalidField(`${field}.method`, `${shown(method)} must be an HTTP method, such as POST`);
  const headers = Object.entries(http.headers);
  checkAtMost(`${field}.headers`, headers.length, 'entries', limits.checkHeaders);
  const bytes = Buffer.byteLength(headers.flat().join('') + body);
  checkAtMost(field, bytes, 'bytes of headers and body', limits.checkRequestBytes);
  for (const [name, value] of headers) {
    if (!tokenPattern.test(name) || /^(?:content-length|transfer-encoding|trailer)$/i.test(name))
      throw invalidField(`${field}.headers`, `must not include the header ${shown(name)}`);
    if (/\p{Cc}/u.test(value.replaceAll('\t', '')))
      throw invalidField(`${field}.headers`, `must not have a control character in the value of ${shown(name)}`);
  }
  // Reject the redaction placeholder, or a client's read-modify-write would overwrite the real secret with it.
  if (body === hiddenValue || headers.some(([, value]) => value === hiddenValue))
    throw invalidField(field, `must contain the real headers and body, not the placeholder ${hiddenValue}`);
}

function checkTls({ tls, verifyTls, serverName }: TlsOptions, field: string): void {
  if (!tls && (verifyTls || serverName !== ''))
    throw invalidField(`${field}.tls`, 'must be enabled to use verify_tls or server_name');
  if (serverName !== '' && !isHost(serverName))
    throw invalidField(`${field}.server_name`, `${shown(serverName)} must be a host name or an IP address`);
}

/** Returns a check's HTTP and TLS options, omitting those that have their default value. */
export function optionsOf(check: Partial<HttpCheck>): Partial<HttpCheck> {
  const { method, headers = {}, body, followRedirects, verifyTls, serverName } = check;
  const sorted = Object.entries(headers).sort(([a], [b]) => (a < b ? -1 : 1));
  return {
    ...(method && { method }),
    ...(sorted.length > 0 && { headers: Object.fromEntries(sorted) }),
    ...(body && { body }),
    ...(followRedirects && { followRedirects }),
    ...(verifyTls && { verifyTls }),
    ...(serverName && { serverName }),
  };
}

/** The path is inserted into the HTTP request line without escaping. */
function checkPath(path: string, field: string): void {
  if (path !== '' && (path.length > limits.checkPathLength || !pathPattern.test(path)))
    throw invalidField(
      field,
      `${shown(path)} must start with / and have at most ${limits.checkPathLength} printable ASCII characters, without spaces`,
    );
}

/** Converts a validated check to its stored form, with fields in protobuf order and defaults filled in. */
export function healthCheckJson(check: HealthCheck): HealthCheckJson {
  const { grpc, http, tcp, port } = check;
  return {
    grpc: grpc ? { service: grpc.service || undefined, ...(grpc.tls && { tls: true }), ...optionsOf(grpc) } : undefined,
    http: http
      ? { path: http.path || checkDefaults.path, ...(http.tls && { tls: true }), ...optionsOf(http) }
      : undefined,
    tcp: tcp ? {} : undefined,
    port: port || undefined,
    intervalMs: String(check.intervalMs || checkDefaults.intervalMs),
    timeoutMs: String(check.timeoutMs || checkDefaults.timeoutMs),
    rise: check.rise || checkDefaults.rise,
    fall: check.fall || checkDefaults.fall,
  };
}

/** Converts a stored check to its API message, with header values and the body redacted. */
export function healthCheckFromJson(json: HealthCheckJson): HealthCheck {
  const check = messageOf(json);
  const { http } = check;
  if (!http) return check;
  const headers = Object.fromEntries(Object.keys(http.headers).map((name) => [name, hiddenValue]));
  return { ...check, http: { ...http, headers, body: http.body && hiddenValue } };
}

/** Returns the unredacted checks from the record of an instance or of a service's settings. */
export function checksWithSecrets(version: KeyVersion | undefined): HealthCheck[] {
  if (!version || version.deleted) return [];
  return decodeJson<{ readonly checks?: readonly HealthCheckJson[] }>(version.value).checks?.map(messageOf) ?? [];
}

function messageOf(json: HealthCheckJson): HealthCheck {
  const common = {
    port: json.port ?? 0,
    intervalMs: Number(json.intervalMs ?? checkDefaults.intervalMs),
    timeoutMs: Number(json.timeoutMs ?? checkDefaults.timeoutMs),
    rise: json.rise ?? checkDefaults.rise,
    fall: json.fall ?? checkDefaults.fall,
  };
  const { grpc, http } = json;
  const plain = { tls: false, verifyTls: false, serverName: '' };
  const get = { path: checkDefaults.path, method: '', headers: {}, body: '', followRedirects: false };
  if (grpc) return { grpc: { service: '', ...plain, ...grpc }, ...common, kind: 'grpc' };
  if (http) return { http: { ...get, ...plain, ...http }, ...common, kind: 'http' };
  return { tcp: {}, ...common, kind: 'tcp' };
}
