/** Replaces imported copies when their host or application registers directly with Quorate. */
import { currentVersion } from '../../../core/machine/kv/range-query.js';
import { parseInstanceKey } from '../../../core/model/registry-keys.js';
import { findSameInstance, hostsOf, type Placement } from '../../../core/model/same-instance.js';
import type { ServiceDefinition } from '../../../foreign/consul/definitions.js';
import type { RecordTxn } from '../../../server/call/record-txn.js';
import { indexedInstance } from '../catalog/index-records.js';
import { nodeIn, registrationOf } from '../catalog/registrations.js';
import { ServicePermissions } from '../catalog/service-permissions.js';
import { deregisterService } from '../catalog/service-writes.js';
import { nodeOf, serviceOf } from '../catalog/views.js';
import { setChecks } from '../checks/check-writes.js';
import type { ConsulRequest } from '../http/request.js';
import { serviceKey } from '../names.js';
import { copiesOn, isCopiedNode, isCopiedService, markNode, markServiceMoved } from './import-markers.js';

/**
 * Hands an imported node over to the calling host if their names match, as with EC2's `ip-10-0-0-5`. The imported
 * checks are dropped, because nothing would update them. No permission is needed, because the caller's address or its
 * agent proves that it is that host.
 */
export function takeOverOwnNode(txn: RecordTxn, node: string): void {
  if (!isCopiedNode(txn.machine, node)) return;
  markNode(txn, node, 'moved');
  const known = nodeIn(txn, node);
  if (!known?.external) return;
  const { external: _external, id: _id, ...nodeRecord } = known;
  setChecks(txn, { node, nodeRecord }, [], Date.now());
}

/** Removes the imported copy, if any, of a service that is about to register. Call this before the registration. */
export function takeOverService(
  request: ConsulRequest,
  txn: RecordTxn,
  definition: ServiceDefinition,
  nodeAddress: string,
): void {
  const { node, id } = definition.agent;
  if (isCopiedService(txn.machine, node, id)) retireCopy(request, txn, node, id);
  // Look for an imported copy only on the first registration. A service that re-registers has already replaced its
  // copy, and any further match would belong to another instance.
  else if (!registrationOf(txn, node, id)) {
    const copy = findCopy(request, txn, definition, nodeAddress);
    if (copy) retireCopy(request, txn, copy.node, copy.id);
  }
}

/** Removes an imported copy and prevents the import from writing it again. */
export function retireCopy(request: ConsulRequest, txn: RecordTxn, node: string, id: string): void {
  const registration = registrationOf(txn, node, id);
  if (registration) {
    new ServicePermissions(request, txn).remove(registration);
    deregisterService(txn, registration);
  }
  markServiceMoved(txn, node, id);
}

export function placementOf(
  { agent, port }: Pick<ServiceDefinition, 'agent' | 'port'>,
  nodeAddress: string,
): Placement {
  return { id: agent.id, nodeAddress, address: agent.address ?? nodeAddress, port };
}

/**
 * Finds the imported copy of a registering service. It reads outside the txn, so that an unrelated copy cannot force a
 * retry.
 */
function findCopy(
  { namespace }: ConsulRequest,
  { machine }: RecordTxn,
  definition: ServiceDefinition,
  nodeAddress: string,
): { readonly node: string; readonly id: string } | undefined {
  const live = placementOf(definition, nodeAddress);
  const candidates = copiesOn(machine, hostsOf(live), definition.agent.name).flatMap(([node, id]) => {
    const index = currentVersion(machine, serviceKey(node, id));
    const version = index && indexedInstance(machine, index);
    if (!version || parseInstanceKey(version.key)?.namespace !== namespace) return [];
    const view = serviceOf(version);
    return [{ ...placementOf(view, nodeOf(machine, view).address), node }];
  });
  return findSameInstance(live, candidates);
}
