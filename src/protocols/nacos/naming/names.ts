/** Maps Nacos' service names and instance addresses to the registry's names. */
import type { Key } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { instanceKey } from '../../../core/model/registry-keys.js';
import { isSanitized, sanitizeName } from '../../../core/model/sanitize-name.js';
import { invalidField, shown } from '../../../core/model/validate.js';

export const defaultGroup = 'DEFAULT_GROUP';
export const defaultCluster = 'DEFAULT';
const separator = '@@';

/** A service as a Nacos client names it. */
export interface GroupedName {
  readonly group: string;
  readonly name: string;
}

/** A service under both its Nacos name and its registry name. */
export interface ServiceRef extends GroupedName {
  readonly namespace: string;
  readonly service: string;
}

export interface Endpoint {
  readonly ip: string;
  readonly port: number;
  readonly clusterName: string;
}

/**
 * @param serviceName a bare name, or `GROUP@@NAME`, which takes precedence over `groupName`
 * @throws QuorateError INVALID_FIELD
 */
export function serviceRef(namespace: string, groupName: string | undefined, serviceName: string): ServiceRef {
  const { group, name } = splitName(serviceName, groupName);
  checkPart(group, 'groupName');
  if (group.endsWith('@')) throw invalidField('groupName', `${shown(group)} must not end with @`);
  checkPart(name, 'serviceName');
  const text = originalName({ group, name });
  // A service whose original name is unknown is listed under its generated name, which must lead back to it.
  return { namespace, service: isSanitized(text) ? text : sanitizeName(text), group, name };
}

/** Whether a client can ask for the service with this original name. */
export function isReachable(text: string): boolean {
  const grouped = splitName(text);
  return !brokenRule(grouped.group) && !brokenRule(grouped.name) && originalName(grouped) === text;
}

function checkPart(text: string, field: string): void {
  const rule = brokenRule(text);
  if (rule) throw invalidField(field, `${shown(text)} ${rule}`);
}

function brokenRule(part: string): string | undefined {
  if (part.trim() === '') return 'must not be blank';
  if (part.length > limits.nacosServiceNameLength)
    return `must have at most ${limits.nacosServiceNameLength} characters`;
  return /@@|[\p{Cc}\p{Cs}]/u.test(part) ? 'must not contain @@ or control characters' : undefined;
}

export function splitName(text: string, group?: string): GroupedName {
  const at = text.indexOf(separator);
  if (at < 0) return { group: group || defaultGroup, name: text };
  return { group: text.slice(0, at), name: text.slice(at + separator.length) };
}

export function joinName({ group, name }: GroupedName): string {
  return `${group}${separator}${name}`;
}

/** The name from which the registry's name is derived. It omits the default group. */
export function originalName(grouped: GroupedName): string {
  return grouped.group === defaultGroup ? grouped.name : joinName(grouped);
}

/**
 * Returns an instance's ID, such as `10.0.0.7_8080`. It does not depend on the connection, so a client that reconnects
 * replaces its earlier registration.
 * @param copy how many earlier instances of the same batch have this endpoint
 */
export function instanceId({ ip, port, clusterName }: Endpoint, copy = 0): string {
  const parts = [ip, port, clusterName, copy].slice(0, copy > 0 ? 4 : clusterName === defaultCluster ? 2 : 3);
  return sanitizeName(`${ip}${clusterName}`.includes('_') ? JSON.stringify(parts) : parts.join('_'));
}

export function keyOf({ namespace, service }: Pick<ServiceRef, 'namespace' | 'service'>, id: string): Key {
  return instanceKey(namespace, service, id);
}

/** Returns `{namespace}/{service}`. */
export function pathOf({ namespace, service }: Pick<ServiceRef, 'namespace' | 'service'>): string {
  return `${namespace}/${service}`;
}
