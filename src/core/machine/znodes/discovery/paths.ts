/** The base paths under which znodes stand for service instances, and the mapping between their names. */

import { type Key, keyBytes, keyOf } from '../../../../base/ids.js';
import { isObject, type JsonObject } from '../../../../base/json/json-object.js';
import { type BasePath, discoveryFormats, isBasePath, overlaps } from '../../../../base/settings/base-paths.js';
import { instanceKey } from '../../../model/registry-keys.js';
import { sanitizeName } from '../../../model/sanitize-name.js';
import { isName } from '../../../model/validate.js';
import { isZnode } from '../../../model/znode-path.js';

/**
 * The record whose `paths` are in effect. The state machine reads no settings file, because the members' files may
 * differ. See protocols/zookeeper/discovery-keeper.ts.
 */
export const DISCOVERY_KEY = '/quorate/zookeeper/discovery' as Key;

/** The znode `{base path}/{service}/{id}`, and the instance that it stands for. */
export interface InstanceZnode {
  readonly path: Key;
  readonly instance: Key;
  readonly namespace: string;
  readonly service: string;
  readonly id: string;
}

/** Reads a stored list of base paths. Skips entries that are invalid or overlap an earlier one. */
export function readBasePaths(list: unknown): BasePath[] {
  const paths: BasePath[] = [];
  for (const entry of Array.isArray(list) ? list : []) {
    const base = isObject(entry) ? readBasePath(entry) : undefined;
    if (base && !paths.some(({ path }) => overlaps(path, base.path))) paths.push(base);
  }
  return paths;
}

function readBasePath({ path, namespace, format: name }: JsonObject): BasePath | undefined {
  const format = discoveryFormats.find((each) => each === name);
  return isBasePath(path) && typeof namespace === 'string' && isName(namespace) && format
    ? { path, namespace, format }
    : undefined;
}

/** Returns the place that `key` is at or below, or undefined if there is none. */
export function instanceZnodeOf(paths: readonly BasePath[], key: Key): InstanceZnode | undefined {
  const base = paths.find(({ path }) => key[path.length] === '/' && key.startsWith(path));
  if (!base || !isZnode(key)) return undefined;
  const [parent, name] = key.slice(base.path.length + 1).split('/', 2);
  if (parent === undefined || name === undefined) return undefined;
  const { namespace } = base;
  const [service, id] = [registryName(textOf(parent)), registryName(textOf(name))];
  const path = `${base.path}/${parent}/${name}` as Key;
  return { path, instance: instanceKey(namespace, service, id), namespace, service, id };
}

/**
 * Returns the path of an instance's derived znode, or undefined if it would exceed ZooKeeper's limits. Clients look a
 * service up by the name that its provider chose, so that is preferred to a generated one.
 */
export function derivedPath(base: BasePath, service: string, id: string, instance: JsonObject): Key | undefined {
  const pathWith = (name: string) => keyOf(Buffer.from(`${base.path}/${name}/${id}`));
  const name = originalServiceName(instance);
  const isOriginal = typeof name === 'string' && name !== service && registryName(name) === service;
  return (isOriginal && !name.includes('/') ? [name, service] : [service]).map(pathWith).find(isZnode);
}

function originalServiceName({ agent, nacos, zookeeper, protocolFields: copied }: JsonObject): unknown {
  // Registrations have this field only from feature level `replaySince.protocolFields` on.
  if (isObject(copied)) return copied.protocol === 'eureka' ? undefined : copied.serviceName;
  if (isObject(agent)) return agent.name;
  if (isObject(nacos)) return nacos.service;
  return isObject(zookeeper) && typeof zookeeper.path === 'string' ? serviceAndIdOf(zookeeper.path).service : undefined;
}

/** Returns the last two segments of a path as text. */
export function serviceAndIdOf(path: string): { readonly service: string; readonly id: string } {
  const [service = '', id = ''] = textOf(path).split('/').slice(-2);
  return { service, id };
}

/** A generated name maps to itself, because derived znodes are listed under such names. */
function registryName(text: string): string {
  return isName(text) ? text : sanitizeName(text);
}

function textOf(bytes: string): string {
  return keyBytes(bytes as Key).toString();
}
