/**
 * Markers on the nodes and services that `quorate import --from-consul` has copied. A copy is a placeholder: once its
 * host or application registers directly with Quorate, the marker changes to `moved` and the import stops writing that
 * entry.
 */
import type { Key } from '../../base/ids.js';
import { prefixRange } from '../../base/ranges.js';
import { current } from '../../core/machine/kv/range-query.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import { keyPart } from '../../core/model/agent-record.js';
import { consulRoot } from '../../core/model/consul-keys.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import { StoredFields } from '../../core/model/stored-fields.js';
import type { RecordTxn } from '../../server/call/record-txn.js';
import { recordsIn } from './index-records.js';
import { nodeAndId } from './names.js';
import type { Owner } from './registrations.js';

export type Mark = 'copy' | 'moved';

export const nodeMarkRoot = `${consulRoot}import/node/` as Key;
export const serviceMarkRoot = `${consulRoot}import/service/` as Key;
/**
 * An index, keyed by `{host}/{service}/{node}/{id}`, for finding a service's copies on one host without reading all its
 * instances.
 */
const hostRoot = `${consulRoot}import/host/`;

export const nodeMarkKey = (node: string) => `${nodeMarkRoot}${keyPart(node)}` as Key;
export const serviceMarkKey = (node: string, id: string) => `${serviceMarkRoot}${keyPart(node)}/${keyPart(id)}` as Key;
const hostPrefix = (host: string, service: string) => `${hostRoot}${keyPart(host)}/${keyPart(service)}/` as Key;

export function markOf(version: KeyVersion | undefined): Mark | undefined {
  return version && (StoredFields.parse(version.value).flag('moved') ? 'moved' : 'copy');
}

export function isCopiedNode(machine: StateMachine, node: string): boolean {
  return markOf(current(machine, nodeMarkKey(node))) === 'copy';
}

export function isCopiedService(machine: StateMachine, node: string, id: string): boolean {
  return markOf(current(machine, serviceMarkKey(node, id))) === 'copy';
}

export function isCopiedOwner(machine: StateMachine, owner: Owner): boolean {
  if ('nodeRecord' in owner) return isCopiedNode(machine, owner.node);
  return isCopiedService(machine, owner.node, owner.registration.json.agent.id);
}

export function markNode(txn: RecordTxn, node: string, mark: Mark): void {
  if (markOf(txn.get(nodeMarkKey(node))) !== mark)
    txn.put(nodeMarkKey(node), JSON.stringify({ moved: mark === 'moved' }));
}

export function markServiceCopied(
  txn: RecordTxn,
  node: string,
  id: string,
  service: string,
  hosts: readonly string[],
): void {
  unmarkService(txn, node, id);
  txn.put(serviceMarkKey(node, id), JSON.stringify({ service, hosts }));
  for (const key of hostKeys(node, id, service, hosts)) txn.put(key, '');
}

export function markServiceMoved(txn: RecordTxn, node: string, id: string): void {
  unmarkService(txn, node, id);
  txn.put(serviceMarkKey(node, id), JSON.stringify({ moved: true }));
}

export function unmarkService(txn: RecordTxn, node: string, id: string): void {
  const version = txn.get(serviceMarkKey(node, id));
  if (!version) return;
  const fields = StoredFields.parse(version.value);
  txn.delete(version.key);
  for (const key of hostKeys(node, id, fields.text('service') ?? '', fields.texts('hosts') ?? [])) txn.delete(key);
}

/** Returns the node and ID of each imported copy of the service on any of the hosts. */
export function copiesOn(
  machine: StateMachine,
  hosts: readonly string[],
  service: string,
): readonly (readonly [node: string, id: string])[] {
  const copies = hosts
    .flatMap((host) => recordsIn(machine, prefixRange(hostPrefix(host, service))))
    .map(({ key }) => nodeAndId(key));
  return [...new Map(copies.map((copy) => [serviceMarkKey(...copy), copy])).values()];
}

function hostKeys(node: string, id: string, service: string, hosts: readonly string[]): readonly Key[] {
  return hosts.map((host) => `${hostPrefix(host, service)}${keyPart(node)}/${keyPart(id)}` as Key);
}
