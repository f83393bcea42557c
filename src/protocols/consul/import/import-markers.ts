/**
 * Markers on the nodes and services that `quorate import --from-consul` has copied. A copy is a placeholder: once its
 * host or application registers directly with Quorate, the marker changes to `moved` and the import stops writing that
 * entry.
 */
import type { Key } from '../../../base/ids.js';
import { prefixRange } from '../../../base/ranges.js';
import { currentVersion } from '../../../core/machine/kv/range-query.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import { keyPart } from '../../../core/model/agent-record.js';
import { consulRoot } from '../../../core/model/consul-keys.js';
import type { KeyVersion } from '../../../core/model/key-version.js';
import { StoredFields } from '../../../core/model/stored-fields.js';
import type { RecordTxn } from '../../../server/call/record-txn.js';
import { recordsIn } from '../catalog/index-records.js';
import type { Owner } from '../catalog/registrations.js';
import { nodeAndId } from '../names.js';

export type Marker = 'copy' | 'moved';

export interface NodeMarker {
  readonly moved: boolean;
}

export type ServiceMarker = { readonly service: string; readonly hosts: readonly string[] } | { readonly moved: true };

export const nodeMarkerRoot = `${consulRoot}import/node/` as Key;
export const serviceMarkerRoot = `${consulRoot}import/service/` as Key;
/**
 * An index, keyed by `{host}/{service}/{node}/{id}`, for finding a service's copies on one host without reading all its
 * instances.
 */
const hostRoot = `${consulRoot}import/host/`;

export const nodeMarkerKey = (node: string) => `${nodeMarkerRoot}${keyPart(node)}` as Key;
export const serviceMarkerKey = (node: string, id: string) =>
  `${serviceMarkerRoot}${keyPart(node)}/${keyPart(id)}` as Key;
const hostPrefix = (host: string, service: string) => `${hostRoot}${keyPart(host)}/${keyPart(service)}/` as Key;

export function markerOf(version: KeyVersion | undefined): Marker | undefined {
  return version && (StoredFields.parse(version.value).flag('moved') ? 'moved' : 'copy');
}

export function isCopiedNode(machine: StateMachine, node: string): boolean {
  return markerOf(currentVersion(machine, nodeMarkerKey(node))) === 'copy';
}

export function isCopiedService(machine: StateMachine, node: string, id: string): boolean {
  return markerOf(currentVersion(machine, serviceMarkerKey(node, id))) === 'copy';
}

export function isCopiedOwner(machine: StateMachine, owner: Owner): boolean {
  if ('nodeRecord' in owner) return isCopiedNode(machine, owner.node);
  return isCopiedService(machine, owner.node, owner.registration.json.agent.id);
}

export function markNode(txn: RecordTxn, node: string, marker: Marker): void {
  if (markerOf(txn.get(nodeMarkerKey(node))) !== marker)
    txn.put(nodeMarkerKey(node), JSON.stringify({ moved: marker === 'moved' } satisfies NodeMarker));
}

export function markServiceCopied(
  txn: RecordTxn,
  node: string,
  id: string,
  service: string,
  hosts: readonly string[],
): void {
  unmarkService(txn, node, id);
  txn.put(serviceMarkerKey(node, id), JSON.stringify({ service, hosts } satisfies ServiceMarker));
  for (const key of hostKeys(node, id, service, hosts)) txn.put(key, '');
}

export function markServiceMoved(txn: RecordTxn, node: string, id: string): void {
  unmarkService(txn, node, id);
  txn.put(serviceMarkerKey(node, id), JSON.stringify({ moved: true } satisfies ServiceMarker));
}

export function unmarkService(txn: RecordTxn, node: string, id: string): void {
  const version = txn.get(serviceMarkerKey(node, id));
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
  return [...new Map(copies.map((copy) => [serviceMarkerKey(...copy), copy])).values()];
}

function hostKeys(node: string, id: string, service: string, hosts: readonly string[]): readonly Key[] {
  return hosts.map((host) => `${hostPrefix(host, service)}${keyPart(node)}/${keyPart(id)}` as Key);
}
