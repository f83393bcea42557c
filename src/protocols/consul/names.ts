/** Key layout of the Consul adapter's records, and naming of its nodes and instances. */

import { createHash } from 'node:crypto';
import { isIP } from 'node:net';
import { type Key, keyOfText } from '../../base/ids.js';
import { prefixRange, TO_THE_END } from '../../base/ranges.js';
import { nodeRoot, keyPart as part, textOfKeyPart } from '../../core/model/agent-record.js';
import { agentRoot, checkRoot, claimRoot, consulRoot, sessionRoot, ttlRoot } from '../../core/model/consul-keys.js';
import { sanitizeName } from '../../core/model/sanitize-name.js';
import { consulError } from '../../foreign/consul/error.js';
import type { KeyRange } from '../../replica/watch/types.js';

/** Prefix of the index from a node and service ID to the key of the instance. */
export const serviceRoot = `${consulRoot}service/`;

export const sessionKey = (id: string): Key => `${sessionRoot}${id}` as Key;
export const claimKey = (id: string): Key => `${claimRoot}${id}` as Key;
/** The key that is written each time a session acquires a lock. */
export const lastLockKey = (id: string): Key => `${claimRoot}locks/${id}` as Key;
/** The key range of the index of sessions that depend on a node's checks, by session ID. */
export const dependentsOn = (node: string) => prefixRange(`${claimRoot}checks/${part(node)}/` as Key);
export const serviceKey = (node: string, id: string): Key => `${serviceRoot}${part(node)}/${part(id)}` as Key;
export const checkKey = (node: string, id: string): Key => `${checkRoot}${part(node)}/${part(id)}` as Key;
export const ttlKey = (node: string, id: string): Key => `${ttlRoot}${part(node)}/${part(id)}` as Key;
export { agentKey } from '../../core/model/agent-record.js';
/** Exists if the node's agent stopped on purpose. It is not in the node's record, whose changes wake watchers. */
export const stoppedKey = (node: string): Key => `${consulRoot}stopped/${part(node)}` as Key;
export const servicesOf = (node: string) => prefixRange(`${serviceRoot}${part(node)}/` as Key);
export const checksOf = (node: string) => prefixRange(`${checkRoot}${part(node)}/` as Key);
export const allServices = prefixRange(serviceRoot as Key);
export const allChecks = prefixRange(checkRoot as Key);
/** The key range of TTL records. Each exists as long as its check is updated in time. */
export const ttlSpan = prefixRange(ttlRoot as Key);
export const allAgents = prefixRange(agentRoot as Key);
export const allNodes = prefixRange(nodeRoot);

/** Extracts the node name and the ID from a service or check key. */
export function nodeAndId(key: Key): readonly [node: string, id: string] {
  const [node = '', id = ''] = key.split('/').slice(-2);
  return [textOfKeyPart(node), textOfKeyPart(id)];
}

/** Returns the key of a KV entry's companion record under the given prefix. */
export function companionKey(rootOfRecord: string, key: Key): Key {
  return `${rootOfRecord}${key}` as Key;
}

/**
 * Converts a Consul KV name to a key. A leading slash is rejected, because such keys belong to other protocols and to
 * Quorate itself.
 */
export function keyNamed(name: string): Key {
  if (name.startsWith('/')) throw consulError(400, `Invalid key. Key must not begin with a '/': ${name}`);
  return keyOfText(name);
}

export function keysBelow(prefix: string): readonly KeyRange[] {
  if (prefix !== '') return [prefixRange(keyNamed(prefix))];
  return [
    { key: '\0' as Key, end: '/' as Key },
    { key: '0' as Key, end: TO_THE_END },
  ];
}

const separator = '_at_';

/**
 * Builds an instance ID from a node and a service ID. Service IDs are unique only per agent, so two hosts may use the
 * same one.
 */
export function instanceId(node: string, id: string): string {
  const joined = `${id}${separator}${node}`;
  return joined.split(separator).length === 2 ? sanitizeName(joined) : sanitizeName(JSON.stringify([id, node]));
}

/** Whether the last segment of this key could have been produced by instanceId. */
export function mayBeConsulInstance(key: Key): boolean {
  const id = key.slice(key.lastIndexOf('/') + 1);
  return id.includes(separator) || id !== sanitizeName(id);
}

/** Derives a node name for a host that is known only by its address. */
export function nodeOfAddress(address: string): string {
  if (isIP(address) === 0) return address;
  if (address === '127.0.0.1' || address === '::1') return 'localhost';
  return `ip-${address.replace(/[.:]+/g, '-').replace(/-$/, '')}`;
}

/** Derives a stable UUID from a node's name, for nodes that were registered without an ID. */
export function idOfNode(name: string): string {
  const hex = createHash('sha256').update(name).digest('hex');
  return [hex.slice(0, 8), hex.slice(8, 12), `5${hex.slice(13, 16)}`, `8${hex.slice(17, 20)}`, hex.slice(20, 32)].join(
    '-',
  );
}
