/** Where the records of this protocol are in the key space, and what its nodes and instances are called. */

import { createHash } from 'node:crypto';
import { isIP } from 'node:net';
import { type Key, keyOfText } from '../../base/ids.js';
import { prefixRange, TO_THE_END } from '../../base/ranges.js';
import { nodeRoot, keyPart as part, textOfKeyPart } from '../../core/model/agent-record.js';
import { checkRoot, claimRoot, consulRoot, sessionRoot, ttlRoot } from '../../core/model/consul-keys.js';
import type { KeyRange } from '../../replica/watch/types.js';
import { takenName } from '../../server/registry/taken-name.js';
import { refusal } from './refusal.js';

/** Flags and lock index of a key, where one is not 0. */
export const itemRoot = `${consulRoot}item/`;
/** Where the instance is that an agent knows by an id. */
export const serviceRoot = `${consulRoot}service/`;
export const eventRoot = `${consulRoot}event/`;

export const sessionKey = (id: string): Key => `${sessionRoot}${id}` as Key;
export const claimKey = (id: string): Key => `${claimRoot}${id}` as Key;
/** Written with each lock that a session takes. */
export const lastLockKey = (id: string): Key => `${claimRoot}locks/${id}` as Key;
/** The sessions that depend on checks of a node, by ID. */
export const dependentsOn = (node: string) => prefixRange(`${claimRoot}checks/${part(node)}/` as Key);
export const serviceKey = (node: string, id: string): Key => `${serviceRoot}${part(node)}/${part(id)}` as Key;
export const checkKey = (node: string, id: string): Key => `${checkRoot}${part(node)}/${part(id)}` as Key;
export const ttlKey = (node: string, id: string): Key => `${ttlRoot}${part(node)}/${part(id)}` as Key;
export const servicesOf = (node: string) => prefixRange(`${serviceRoot}${part(node)}/` as Key);
export const checksOf = (node: string) => prefixRange(`${checkRoot}${part(node)}/` as Key);
export const allServices = prefixRange(serviceRoot as Key);
export const allChecks = prefixRange(checkRoot as Key);
/** What is there while services say in time that they are well. */
export const ttlSpan = prefixRange(ttlRoot as Key);
export const allNodes = prefixRange(nodeRoot);

/** The node and the id that a key of services or checks speaks of. */
export function nodeAndId(key: Key): readonly [node: string, id: string] {
  const [node = '', id = ''] = key.split('/').slice(-2);
  return [textOfKeyPart(node), textOfKeyPart(id)];
}

/** The record that stands beside a key of the store. */
export function beside(rootOfRecord: string, key: Key): Key {
  return `${rootOfRecord}${key}` as Key;
}

/** Keys of Consul do not begin with a slash: what does belongs to others, and to Quorate itself. */
export function keyNamed(name: string): Key {
  if (name.startsWith('/')) throw refusal(400, `Invalid key. Key must not begin with a '/': ${name}`);
  return keyOfText(name);
}

export function keysBelow(prefix: string): readonly KeyRange[] {
  if (prefix !== '') return [prefixRange(keyNamed(prefix))];
  return [
    { key: '\0' as Key, end: '/' as Key },
    { key: '0' as Key, end: TO_THE_END },
  ];
}

const between = '_at_';

/** Ids are an agent's own: two machines may have the same. */
export function instanceId(node: string, id: string): string {
  const whole = `${id}${between}${node}`;
  return whole.split(between).length === 2 ? takenName(whole) : takenName(JSON.stringify([id, node]));
}

/** Whether instanceId can have produced the last part of this key. */
export function mayBeConsulInstance(key: Key): boolean {
  const id = key.slice(key.lastIndexOf('/') + 1);
  return id.includes(between) || id !== takenName(id);
}

/** A machine that is known by its address alone. */
export function nodeOfAddress(address: string): string {
  if (isIP(address) === 0) return address;
  if (address === '127.0.0.1' || address === '::1') return 'localhost';
  return `ip-${address.replace(/[.:]+/g, '-').replace(/-$/, '')}`;
}

/** Nodes have such an id; that of one that has not said any is made from its name. */
export function idOfNode(name: string): string {
  const hex = createHash('sha256').update(name).digest('hex');
  return [hex.slice(0, 8), hex.slice(8, 12), `5${hex.slice(13, 16)}`, `8${hex.slice(17, 20)}`, hex.slice(20, 32)].join(
    '-',
  );
}
