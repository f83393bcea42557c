/**
 * Input validation. Code behind the protocol adapters trusts names, sizes and numbers. Each check throws a QuorateError
 * whose message gives the field, the truncated value and the rule.
 */

import { isCommit } from '../../base/documents/provenance.js';
import { QuorateError, type Reason } from '../../base/errors.js';
import type { LeaseId, Revision } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { isName } from '../../base/names.js';
import { bracketsHint, isUnspecified, parseAddress } from '../../base/settings/address.js';

export { isName };

const keyPattern = /^[A-Za-z0-9][A-Za-z0-9._/-]*$/;
const portNamePattern = /^[a-z0-9-]+$/;
const leasePattern = /^[1-9a-f][0-9a-f]{0,15}$/;
const subscriberPattern = /^[A-Za-z0-9._:-]+$/;
const addressPattern = /^[^\s\p{Cc}]+$/u;
const shownLength = 64;

/**
 * Quotes a value for a message and truncates it to 64 characters. The output appears in replicated error results, so
 * the format must not change.
 */
export function shown(value: string): string {
  return value.length <= shownLength
    ? JSON.stringify(value)
    : `${JSON.stringify(value.slice(0, shownLength))}… (${value.length} characters)`;
}

/**
 * Builds an INVALID_FIELD error.
 * @param rule the text that follows the field name in the message
 */
export function invalidField(field: string, rule: string): QuorateError {
  return new QuorateError('INVALID_FIELD', `${field} ${rule}`, { field });
}

export function checkAtMost(field: string, count: number, unit: string, max: number): void {
  if (count > max) throw invalidField(field, `has ${count} ${unit}, but the limit is ${max}`);
}

function reject(reason: Reason, field: string, value: string, rule: string): never {
  throw new QuorateError(reason, `${field} ${value} ${rule}`, { field });
}

/** Describes the allowed characters, and tells users of non-Latin scripts where they can use Unicode. */
function nameRule(others: string, maxLength: number, elsewhere: string): string {
  return `must be 1 to ${maxLength} characters long, start with an ASCII letter or digit, and contain only ASCII letters, digits and ${others}; Unicode is allowed in ${elsewhere}`;
}

export function isPortName(value: string): boolean {
  return value.length <= limits.portNameLength && portNamePattern.test(value);
}

function checkName(value: string, field: string): void {
  if (!isName(value))
    reject('INVALID_NAME', field, shown(value), nameRule('. _ -', limits.nameLength, 'metadata, values and comments'));
}

/** @throws QuorateError INVALID_NAME */
export function checkNamespace(value: string, field = 'namespace'): void {
  checkName(value, field);
}

/** @throws QuorateError INVALID_NAME */
export function checkNodeName(value: string): void {
  checkName(value, 'node');
}

/** @throws QuorateError INVALID_NAME */
export function checkDirectoryName(value: string): void {
  checkName(value, 'name');
}

/** @throws QuorateError INVALID_NAME */
export function checkWebhookName(value: string): void {
  checkName(value, 'name');
}

/** @throws QuorateError INVALID_NAME */
export function checkIssuerName(value: string, field = 'name'): void {
  checkName(value, field);
}

/** @throws QuorateError INVALID_NAME */
export function checkServiceName(value: string, field = 'service'): void {
  checkName(value, field);
}

/** @throws QuorateError INVALID_NAME */
export function checkMemberName(value: string, field = 'name'): void {
  checkName(value, field);
}

/** @throws QuorateError INVALID_FIELD */
export function checkMemberAddress(value: string, field: string): void {
  const parsed = parseAddress(value);
  if (!parsed || isUnspecified(parsed.host))
    reject(
      'INVALID_FIELD',
      field,
      shown(value),
      `must be a host:port that the other members can connect to${bracketsHint(value)}`,
    );
}

/**
 * Clients choose their own instance ids, so an empty id is rejected.
 * @throws QuorateError INVALID_NAME
 */
export function checkInstanceId(value: string, field = 'id'): void {
  checkName(value, field);
}

/** @throws QuorateError INVALID_KEY */
export function checkConfigKey(value: string, field = 'key'): void {
  if (value.length > limits.configKeyLength || !keyPattern.test(value))
    reject(
      'INVALID_KEY',
      field,
      shown(value),
      nameRule('. _ - /', limits.configKeyLength, 'the value, the comment and raw keys'),
    );
}

/**
 * Validates a document key prefix. An empty prefix matches every key.
 * @throws QuorateError INVALID_KEY
 */
export function checkConfigPrefix(value: string, field = 'prefix'): void {
  if (value !== '') checkConfigKey(value, field);
}

/** @throws QuorateError VALUE_TOO_LARGE */
export function checkConfigValue(value: Uint8Array, field = 'value'): void {
  if (value.length > limits.configValueBytes)
    reject('VALUE_TOO_LARGE', field, `is ${value.length} bytes,`, `but the limit is ${limits.configValueBytes} bytes`);
}

function checkLength(value: string, field: string, maxLength: number): void {
  if (value.length > maxLength)
    reject('INVALID_FIELD', field, shown(value), `must have at most ${maxLength} characters`);
}

/**
 * Validates short single-line text, such as an author, content type, zone or version.
 * @throws QuorateError INVALID_FIELD
 */
export function checkLabel(value: string, field: string): void {
  checkLength(value, field, limits.labelLength);
  if (/\p{Cc}/u.test(value)) reject('INVALID_FIELD', field, shown(value), 'must not contain control characters');
}

/**
 * Validates a Git commit hash, which may be empty.
 * @throws QuorateError INVALID_FIELD
 */
export function checkCommit(commit: string): void {
  if (commit !== '' && !isCommit(commit))
    reject('INVALID_FIELD', 'commit', shown(commit), 'must be 7 to 64 lowercase hex digits, with an optional "-dirty"');
}

/**
 * Validates a user, role or token name. Names are free-form, as they are in etcd and in certificates.
 * @throws QuorateError INVALID_FIELD
 */
export function checkAuthName(value: string, field: string): string {
  if (value === '') reject('INVALID_FIELD', field, shown(value), 'must not be empty');
  // A lone surrogate would be stored as U+FFFD, which would change the name.
  if (/\p{Cs}/u.test(value)) reject('INVALID_FIELD', field, shown(value), 'must be valid UTF-8');
  checkLabel(value, field);
  return value;
}

/** Does not echo the value, because the caller may have sent the token's secret by mistake. */
export function checkTokenHash(value: string): void {
  if (!/^[0-9a-f]{64}$/.test(value)) throw invalidField('sha256', 'must be 64 lowercase hex digits');
}

/** @throws QuorateError INVALID_FIELD */
export function checkComment(value: string): void {
  checkLength(value, 'comment', limits.commentLength);
}

/** @throws QuorateError INVALID_FIELD */
export function checkRequestId(value: string): void {
  checkLength(value, 'request_id', limits.requestIdLength);
}

/**
 * Validates the name of a bulk write stream.
 * @throws QuorateError INVALID_FIELD
 */
export function checkStream(value: string, field = 'stream'): void {
  if (value === '') reject('INVALID_FIELD', field, shown(value), 'must not be empty');
  checkLength(value, field, limits.requestIdLength);
}

/** @throws QuorateError INVALID_FIELD */
export function checkNotNegative(value: number, field: string): void {
  if (value < 0) reject('INVALID_FIELD', field, String(value), 'must not be negative');
}

/** @throws QuorateError INVALID_FIELD */
export function checkRevision(value: number, field: string): Revision {
  checkNotNegative(value, field);
  return value as Revision;
}

/**
 * Validates a page size or limit. Returns `fallback` if the value is 0.
 * @throws QuorateError INVALID_FIELD
 */
export function checkLimit(value: number, field: string, fallback: number, max: number): number {
  if (value < 0 || value > max) reject('INVALID_FIELD', field, String(value), `must be 0 to ${max}`);
  return value === 0 ? fallback : value;
}

/**
 * Validates a TTL in milliseconds.
 * @throws QuorateError INVALID_TTL
 */
export function checkTtl(value: number, field = 'ttl_ms'): void {
  if (value < limits.minTtlMs || value > limits.maxTtlMs)
    reject('INVALID_TTL', field, String(value), `must be ${limits.minTtlMs} to ${limits.maxTtlMs} milliseconds`);
}

/**
 * Validates a lease id, which must not be empty.
 * @throws QuorateError INVALID_FIELD
 */
export function checkLease(value: string, field = 'lease'): LeaseId {
  if (!leasePattern.test(value))
    reject('INVALID_FIELD', field, shown(value), 'must be 1 to 16 lower-case hex digits without leading zeros');
  return value as LeaseId;
}

/**
 * Validates the name with which a client identifies itself in a watch.
 * @throws QuorateError INVALID_FIELD
 */
export function checkSubscriber(value: string, field = 'subscriber'): void {
  if (value.length > limits.subscriberLength || !subscriberPattern.test(value))
    reject(
      'INVALID_FIELD',
      field,
      shown(value),
      `must be 1 to ${limits.subscriberLength} characters long and contain only letters, digits and . _ : -`,
    );
}

/**
 * Validates a host name or IP address.
 * @throws QuorateError INVALID_FIELD
 */
export function checkAddress(value: string, field = 'address'): void {
  if (value.length > limits.labelLength || !addressPattern.test(value))
    reject(
      'INVALID_FIELD',
      field,
      shown(value),
      `must be a host name or IP address of 1 to ${limits.labelLength} characters without whitespace`,
    );
}

/** @throws QuorateError INVALID_FIELD */
export function checkPort(value: number, field = 'port'): void {
  if (value < 0 || value > 65_535) reject('INVALID_FIELD', field, String(value), 'must be 0 to 65535');
}

/**
 * Validates named ports.
 * @throws QuorateError INVALID_FIELD
 */
export function checkPorts(ports: Readonly<Record<string, number>>, field = 'ports'): void {
  const entries = Object.entries(ports);
  if (entries.length > limits.portsPerInstance)
    reject('INVALID_FIELD', field, `has ${entries.length} entries,`, `but the limit is ${limits.portsPerInstance}`);
  for (const [name, port] of entries) {
    if (!isPortName(name))
      reject(
        'INVALID_FIELD',
        field,
        `name ${shown(name)}`,
        `must be 1 to ${limits.portNameLength} characters long and contain only a-z, 0-9 and -`,
      );
    if (port < 1 || port > 65_535) reject('INVALID_FIELD', `${field}.${name}`, String(port), 'must be 1 to 65535');
  }
}

/**
 * Validates a number that is either 0, for the default, or within the range.
 * @throws QuorateError INVALID_FIELD
 */
export function checkRange(value: number, field: string, min: number, max: number): void {
  if (value !== 0 && (value < min || value > max))
    reject('INVALID_FIELD', field, String(value), `must be 0 (the default) or ${min} to ${max}`);
}

/** @throws QuorateError INVALID_FIELD */
export function checkWeight(value: number, field = 'weight'): void {
  if (value < 0 || value > limits.maxWeight)
    reject('INVALID_FIELD', field, String(value), `must be 0 to ${limits.maxWeight}`);
}

/** @throws QuorateError INVALID_FIELD */
export function checkMetadata(metadata: Readonly<Record<string, string>>, field = 'metadata'): void {
  const entries = Object.entries(metadata);
  if (entries.length > limits.metadataEntries)
    reject('INVALID_FIELD', field, `has ${entries.length} entries,`, `but the limit is ${limits.metadataEntries}`);
  let bytes = 0;
  for (const [key, value] of entries) {
    if (key === '') reject('INVALID_FIELD', field, `entry with value ${shown(value)}`, 'must not have an empty key');
    bytes += Buffer.byteLength(key) + Buffer.byteLength(value);
  }
  if (bytes > limits.metadataBytes)
    reject('INVALID_FIELD', field, `is ${bytes} bytes,`, `but the limit is ${limits.metadataBytes} bytes`);
}

/** Validates the namespace, service and id that identify an instance. */
export function checkInstanceName(name: {
  readonly namespace: string;
  readonly service: string;
  readonly id: string;
}): void {
  checkNamespace(name.namespace);
  checkServiceName(name.service);
  checkInstanceId(name.id);
}

/** Checks the reason for an emergency override, which is empty if there is none. */
export function checkOverride(reason: string): void {
  checkLabel(reason, 'override');
  if (reason !== '' && reason.trim() === '') throw invalidField('override', 'must state a reason');
}
