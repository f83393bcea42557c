/**
 * The key layout of the service registry:
 * - `/quorate/registry/{namespace}/{service}/{instance}`: instances, as proto3 JSON
 * - `/quorate/guard/…`: recently expired instances, for self-preservation
 * - `/quorate/mark/…`: status overrides
 * - `/quorate/weight/…`: weight overrides
 * - `/quorate/evacuation/{namespace}/{service or prefix*}`: evacuations
 * - `/quorate/service/{namespace}/{service}`: service settings, as proto3 JSON
 * - `/quorate/nacos-service/{namespace}/{service}`: services that Nacos clients have created
 * - `/quorate/passing/{namespace}/{service}`: the cursor for resetting health after a service's checks are removed
 */
import type { Key } from '../../base/ids.js';
import { prefixRange } from '../../base/ranges.js';

export const REGISTRY_ROOT = '/quorate/registry/';
export const SELF_PRESERVATION_ROOT = '/quorate/guard/';
export const SERVICE_ROOT = '/quorate/service/';
export const NACOS_SERVICE_ROOT = '/quorate/nacos-service/';
export const PASSING_ROOT = '/quorate/passing/';
export const STATUS_OVERRIDE_ROOT = '/quorate/mark/';
export const WEIGHT_ROOT = '/quorate/weight/';
export const EVACUATION_ROOT = '/quorate/evacuation/';
/** The roots of the operators' overrides, which outlive their instances. */
export const instanceOverrideRoots = [STATUS_OVERRIDE_ROOT, WEIGHT_ROOT] as const;

export { syncNamespace } from '../../base/registry/origin.js';

/** The key range of all instances. */
export const registrySpan = prefixRange(REGISTRY_ROOT as Key);

export function instanceKey(namespace: string, service: string, instance: string): Key {
  return `${REGISTRY_ROOT}${namespace}/${service}/${instance}` as Key;
}

/** Returns the key prefix of a service's instances. */
export function servicePrefix(namespace: string, service: string): Key {
  return `${REGISTRY_ROOT}${namespace}/${service}/` as Key;
}

/** Returns the key prefix of a namespace's instances. */
export function namespacePrefix(namespace: string): Key {
  return `${REGISTRY_ROOT}${namespace}/` as Key;
}

/** Returns the key of the self-preservation record for an expired instance. */
export function selfPreservationKey(instance: Key): Key {
  return `${SELF_PRESERVATION_ROOT}${instance.slice(REGISTRY_ROOT.length)}` as Key;
}

/** Returns the key of an instance's status override. */
export function statusOverrideKey(instance: Key): Key {
  return `${STATUS_OVERRIDE_ROOT}${instance.slice(REGISTRY_ROOT.length)}` as Key;
}

/** Returns the key of an instance's weight override. */
export function weightKey(instance: Key): Key {
  return `${WEIGHT_ROOT}${instancePath(instance)}` as Key;
}

/** Returns the key of a service's settings. */
export function settingsKey(namespace: string, service: string): Key {
  return `${SERVICE_ROOT}${namespace}/${service}` as Key;
}

/** Extracts `{namespace}/{service}` from an instance or self-preservation key whose prefix has length `rootLength`. */
export function serviceOf(key: Key, rootLength: number): string {
  return key.slice(rootLength, key.lastIndexOf('/'));
}

/** Returns undefined if `key` is not an instance key. */
export function parseInstanceKey(key: Key): { namespace: string; service: string; instance: string } | undefined {
  if (!key.startsWith(REGISTRY_ROOT)) return undefined;
  const [namespace, service, instance, more] = key.slice(REGISTRY_ROOT.length).split('/', 4);
  if (!namespace || !service || !instance || more !== undefined) return undefined;
  return { namespace, service, instance };
}

/** Extracts `{namespace}/{service}/{instance}` from an instance key. */
export function instancePath(key: Key): string {
  return key.slice(REGISTRY_ROOT.length);
}
