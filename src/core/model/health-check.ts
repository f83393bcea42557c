/** Health checks in their two forms: the proto3 JSON that instances and service settings keep, and the message of the API. */
import { isIP } from 'node:net';
import { isHost } from '../../base/address.js';
import { decodeJson } from '../../base/bytes.js';
import { QuorateError } from '../../base/errors.js';
import { since } from '../../base/levels.js';
import { limits } from '../../base/limits.js';
import type { HealthCheck } from '../../wire/proto/gen/quorate.js';
import { hiddenValue } from './check-secrets.js';
import type { KeyVersion } from './key-version.js';
import { checkAtMost, checkLabel, checkPort, checkSpan, invalidField, shown } from './validate.js';

/** What a check uses that leaves it to us. */
export const checkDefaults = { intervalMs: 10_000, timeoutMs: 2_000, rise: 2, fall: 3, path: '/' } as const;

type HttpCheck = NonNullable<HealthCheck['http']>;
type TlsOptions = Pick<HttpCheck, 'tls' | 'verifyTls' | 'serverName'>;

/** proto3 JSON of a check with its defaults filled in: absent means the field's default; 64-bit numbers are strings. */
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

/** @throws QuorateError INVALID_FIELD for checks that cannot be carried out */
export function checkChecks(checks: readonly HealthCheck[], field: string): void {
  if (checks.length > limits.checksPerInstance)
    throw invalidField(field, `of ${checks.length} entries must have at most ${limits.checksPerInstance}`);
  for (const [position, check] of checks.entries()) checkOne(check, `${field}[${position}]`);
}

function checkOne(check: HealthCheck, field: string): void {
  const { grpc, http, tcp } = check;
  if (!grpc && !http && !tcp) throw invalidField(field, 'must be a grpc, an http or a tcp check');
  if (grpc) checkLabel(grpc.service, `${field}.grpc.service`);
  if (grpc) checkTls(grpc, `${field}.grpc`);
  if (http) checkHttp(http, `${field}.http`);
  checkPort(check.port, `${field}.port`);
  checkSpan(check.intervalMs, `${field}.interval_ms`, limits.minCheckIntervalMs, limits.maxCheckIntervalMs);
  checkSpan(check.timeoutMs, `${field}.timeout_ms`, limits.minCheckTimeoutMs, limits.maxCheckTimeoutMs);
  checkSpan(check.rise, `${field}.rise`, 1, limits.maxCheckThreshold);
  checkSpan(check.fall, `${field}.fall`, 1, limits.maxCheckThreshold);
}

/** @throws QuorateError LEVEL_NOT_KNOWN when there may be members that would make a check in another way than it says */
export function checkChecksAreKnown(checks: readonly HealthCheck[], level: number): void {
  if (
    level < since.checkOptions &&
    checks.some(({ grpc, http }) => Object.keys(optionsOf(grpc ?? http ?? {})).length > 0)
  )
    throw new QuorateError(
      'LEVEL_NOT_KNOWN',
      `the method, headers, body, redirects and TLS verification of health checks need feature level ${since.checkOptions}: update all members, then run "quorate cluster upgrade"`,
    );
  if (level >= since.encryptedChecks || !checks.some(({ grpc, http }) => grpc?.tls || http?.tls)) return;
  throw new QuorateError(
    'LEVEL_NOT_KNOWN',
    'health checks over TLS need all members to know them: update all, then run "quorate cluster upgrade"',
  );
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
      throw invalidField(`${field}.headers`, `must not have the name ${shown(name)}`);
    if (/\p{Cc}/u.test(value.replaceAll('\t', '')))
      throw invalidField(`${field}.headers`, `must not have a control character in the value of ${shown(name)}`);
  }
  // Otherwise writing back what was read would replace a secret with its placeholder.
  if (body === hiddenValue || headers.some(([, value]) => value === hiddenValue))
    throw invalidField(field, `must have the real headers and body, not ${hiddenValue}`);
}

function checkTls({ tls, verifyTls, serverName }: TlsOptions, field: string): void {
  if (!tls && (verifyTls || serverName !== ''))
    throw invalidField(`${field}.tls`, 'must be set for verify_tls and server_name');
  if (serverName !== '' && !isHost(serverName) && isIP(serverName) === 0)
    throw invalidField(`${field}.server_name`, `${shown(serverName)} must be a host name or an IP address`);
}

/** The options that came with the level `checkOptions`, without those that have their default value. */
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

/** The path goes into the first line of a request as it is. */
function checkPath(path: string, field: string): void {
  if (path !== '' && (path.length > limits.checkPathLength || !pathPattern.test(path)))
    throw invalidField(
      field,
      `${shown(path)} must begin with / and have at most ${limits.checkPathLength} printable ASCII characters without blanks`,
    );
}

/** What is stored of a check that was let in: fields in number order, defaults filled in. */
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

/** The message for what is stored, with header values and body hidden. */
export function healthCheckFromJson(json: HealthCheckJson): HealthCheck {
  const check = messageOf(json);
  const { http } = check;
  if (!http) return check;
  const headers = Object.fromEntries(Object.keys(http.headers).map((name) => [name, hiddenValue]));
  return { ...check, http: { ...http, headers, body: http.body && hiddenValue } };
}

/** The checks in the record of an instance or of a service's settings, with nothing hidden. */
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
