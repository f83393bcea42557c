/**
 * Node, service and check writes shared by `catalog/register` and `txn`. Members do not run checks registered this way.
 */

import { isDeepStrictEqual } from 'node:util';
import type * as z from 'zod';
import { wallNow } from '../../../base/wall-clock.js';
import type { CheckRecord, NodeRecord } from '../../../core/model/agent-record.js';
import { instancePermission } from '../../../core/model/instance-permission.js';
import {
  checkFields,
  lastOfEachId,
  serviceDefinition,
  serviceFields,
  statusOf,
} from '../../../foreign/consul/definitions.js';
import { struct, text } from '../../../foreign/consul/json-body.js';
import { checkGrowth } from '../../../foreign/consul/record-limits.js';
import type { RecordTxn } from '../../../server/call/record-txn.js';
import { addChecks, removeCheck, setChecks } from '../checks/check-writes.js';
import type { ConsulRequest } from '../http/request.js';
import { takeOverService } from '../import/import-takeover.js';
import { requireEnd } from '../sessions/session-permissions.js';
import { sessionsOn } from '../sessions/sessions.js';
import { checksWithIds, findAnyCheck, findRegistration, nodeIn, type Owner, putNode } from './registrations.js';
import { ServicePermissions, toChangeNodes } from './service-permissions.js';
import { deregisterNode, deregisterService, inheritAddress, instancesOn, registerService } from './service-writes.js';

export const catalogServiceFields = { ...serviceFields, Service: text };
export const catalogCheckFields = { ...checkFields, Node: text, Output: text };
export const catalogService = struct(catalogServiceFields);
export const catalogCheck = struct(catalogCheckFields);

export type CatalogService = z.output<typeof catalogService>;
export type CatalogCheck = z.output<typeof catalogCheck>;

export const missingCheckId = 'Must provide a check ID or name';

export function isNodeId(id: string): boolean {
  return /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i.test(id);
}

export function idOfCheck({ CheckID, ID, Name = '' }: CatalogCheck): string {
  return CheckID || ID || Name;
}

/** Writes catalog records in a txn. Each method authorizes its own change. */
export class CatalogWriter {
  private readonly permissions: ServicePermissions;
  private readonly now = wallNow();

  constructor(
    private readonly request: ConsulRequest,
    private readonly txn: RecordTxn,
  ) {
    this.permissions = new ServicePermissions(request, txn);
  }

  /** Creates or replaces a node, keeping its checks. */
  setNode({ name, address, id, meta, taggedAddresses }: Omit<NodeRecord, 'checks' | 'external' | 'agent'>): NodeRecord {
    const { call } = this.request;
    const known = nodeIn(this.txn, name);
    const node: NodeRecord = {
      name,
      address,
      // Nodes that are created through the catalog are external. A node that was created through the agent API stays
      // non-external.
      ...((!known || known.external) && { external: true }),
      ...(id && { id }),
      ...(meta && { meta }),
      ...(taggedAddresses && { taggedAddresses }),
      ...(known?.checks && { checks: known.checks }),
      ...(known?.agent && { agent: known.agent }),
    };
    if (known && isDeepStrictEqual(JSON.parse(JSON.stringify(node)), JSON.parse(JSON.stringify(known)))) return node;
    call.require(toChangeNodes);
    checkGrowth('node', known, node, call.limits.consulRecordBytes);
    putNode(this.txn, node, this.now);
    if (known && known.address !== address) inheritAddress(this.txn, node, this.now);
    return node;
  }

  /**
   * Creates or replaces a service. The service keeps its existing checks, unless it is being imported from a Consul
   * cluster (`kind` is 'copy').
   * @param added checks of the member's own making
   */
  setService(
    { name, address }: NodeRecord,
    service: CatalogService,
    checks: readonly CatalogCheck[] = [],
    kind: 'own' | 'copy' = 'own',
    added: readonly CheckRecord[] = [],
  ): void {
    const { namespace, call } = this.request;
    const definition = serviceDefinition(name, {
      ...service,
      Name: service.Service ?? service.Name ?? '',
      // The Go client sends zeros for weights that are not set.
      Weights: service.Weights?.Passing === 0 && !service.Weights.Warning ? undefined : service.Weights,
    });
    const records = lastOfEachId([...this.recordsOf(name, checks), ...added]);
    this.permissions.writeOnNode(name);
    this.permissions.register(definition, records);
    if (kind === 'own') takeOverService(this.request, this.txn, definition, address);
    const options = {
      namespace,
      address,
      replacesChecks: kind === 'copy',
      now: this.now,
      maxBytes: call.limits.consulRecordBytes,
    };
    registerService(this.txn, definition, records, options);
  }

  setChecks(owner: Owner, checks: readonly CatalogCheck[]): void {
    const records = this.recordsOf(owner.node, checks);
    this.permissions.writeOnNode(owner.node);
    this.permissions.addChecks(owner.node, 'registration' in owner ? owner.registration : undefined, records);
    addChecks(this.txn, owner, records, this.now, this.request.call.limits.consulRecordBytes);
  }

  /** Replaces all checks of an imported node. Unlike `setChecks`, this needs no admin permission for `serfHealth`. */
  setCopiedNodeChecks(nodeRecord: NodeRecord, checks: readonly CatalogCheck[]): void {
    const { call } = this.request;
    const { name: node } = nodeRecord;
    call.require(toChangeNodes);
    for (const session of sessionsOn(this.txn.machine, node)) requireEnd(call, session);
    setChecks(this.txn, { node, nodeRecord }, this.recordsOf(node, checks), this.now, call.limits.consulRecordBytes);
  }

  deleteNode(node: string): void {
    const { call } = this.request;
    call.require(toChangeNodes, ...instancesOn(this.txn, node).map((key) => instancePermission('register', key)));
    for (const session of sessionsOn(this.txn.machine, node)) requireEnd(call, session);
    deregisterNode(this.txn, node);
  }

  deleteService(node: string, id: string): void {
    const registration = findRegistration(this.txn, node, id);
    if (!registration) return;
    this.permissions.writeOnNode(node);
    this.permissions.remove(registration);
    deregisterService(this.txn, registration);
  }

  deleteCheck(node: string, id: string): void {
    const owned = findAnyCheck(this.txn, node, id);
    if (!owned) return;
    this.permissions.writeOnNode(node);
    this.permissions.changeCheck(node, id);
    removeCheck(this.txn, owned, this.now);
  }

  private recordsOf(node: string, checks: readonly CatalogCheck[]): CheckRecord[] {
    const stored = checksWithIds(this.txn, node, checks.map(idOfCheck));
    return lastOfEachId(
      checks.map((check) => {
        const { Name, Notes: notes, Output: output, Status } = check;
        const id = idOfCheck(check);
        const status = Status ? statusOf(Status, 'check status') : 'critical';
        const known = stored.get(id);
        const changedAtMs = known?.status === status ? known.changedAtMs : this.now;
        return { id, name: Name || id, status, ...(notes && { notes }), ...(output && { output }), changedAtMs };
      }),
    );
  }
}
