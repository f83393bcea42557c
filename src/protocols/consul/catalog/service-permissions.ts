/**
 * Permissions for services, checks and nodes. IDs are scoped to a node, while grants name services, so the required
 * permission depends on which service currently owns an ID.
 */
import type { Key } from '../../../base/ids.js';
import type { CheckRecord } from '../../../core/model/agent-record.js';
import { nodeMaintenance } from '../../../core/model/agent-record.js';
import { need, type RequiredPermission, type VerbOf } from '../../../core/model/grant.js';
import { instancePermission } from '../../../core/model/instance-permission.js';
import { sanitizeName } from '../../../core/model/sanitize-name.js';
import type { ServiceDefinition } from '../../../foreign/consul/definitions.js';
import type { RecordTxn } from '../../../server/call/record-txn.js';
import type { ConsulRequest } from '../http/request.js';
import { checkKey } from '../names.js';
import { indexTarget } from './index-records.js';
import { nodeIn, ownerOfInvalidCheck, type Registration, registrationOf } from './registrations.js';
import { instancesOn } from './service-writes.js';

/**
 * The permission to change nodes. A node's address and checks affect all its current and future services in every
 * namespace.
 */
export const toChangeNodes = need.services('manage');

/** The permission to change one node's checks. A grant for its name is enough. */
export function toChangeNode({ call: { permissions } }: ConsulRequest, node: string): RequiredPermission {
  // Prefer the permission that members of every version know.
  return !permissions.allows(toChangeNodes) && permissions.allows(need.node(node)) ? need.node(node) : toChangeNodes;
}

/** The least permission that changing any check of the calling host requires. */
export function toChangeSomeCheck(request: ConsulRequest): RequiredPermission {
  const ofNode = toChangeNode(request, request.clientHost.node);
  return ofNode.kind === 'node' ? ofNode : someService('register');
}

export function someService(verb: VerbOf<'service'>): RequiredPermission {
  return need.some(need.services(verb));
}

export function serviceNamed({ namespace }: ConsulRequest, verb: VerbOf<'service'>, name: string): RequiredPermission {
  return need.service(verb, namespace, sanitizeName(name));
}

/**
 * The permission for resources without a namespace (nodes and events). It uses the default namespace, so `?ns=` cannot
 * change which grants apply.
 */
export function entireCatalog({ settings }: ConsulRequest, verb: VerbOf<'service'>): RequiredPermission {
  return need.services(verb, sanitizeName(settings.namespace));
}

/** Authorizes the steps of a txn. Call each method before its step, because afterward the txn sees the new owner. */
export class ServicePermissions {
  constructor(
    private readonly request: ConsulRequest,
    private readonly txn: RecordTxn,
  ) {}

  /** Authorizes a registration, including the removal of any service that has the same ID. */
  register({ agent }: ServiceDefinition, checks: readonly CheckRecord[]): void {
    this.request.call.require(serviceNamed(this.request, 'register', agent.name));
    const known = registrationOf(this.txn, agent.node, agent.id);
    if (known) this.remove(known);
    this.defineChecks(agent.node, checks);
  }

  remove({ key, json: { agent } }: Registration): void {
    const ofChecks = (agent.checks ?? []).flatMap(({ id }) => this.toChangeCheck(agent.node, id));
    this.request.call.require(instancePermission('register', key), ...ofChecks);
  }

  /**
   * Authorizes adding checks to a service or node.
   * @param registration the service that gets the checks, or undefined for node checks
   */
  addChecks(node: string, registration: Registration | undefined, checks: readonly CheckRecord[]): void {
    this.request.call.require(
      registration ? instancePermission('register', registration.key) : toChangeNode(this.request, node),
    );
    this.defineChecks(node, checks);
  }

  changeCheck(node: string, id: string): void {
    this.request.call.require(...this.toChangeCheck(node, id, this.findOwner(node, id)));
  }

  /** Authorizes a catalog write. A node with an agent is written only through that agent, or with its permission. */
  writeOnNode(node: string): void {
    if (nodeIn(this.txn, node)?.agent && node !== this.request.agentNode)
      this.request.call.require(toChangeNode(this.request, node));
  }

  readCheck(node: string, id: string): void {
    const owner = this.ownerOf(node, id);
    if (owner !== undefined)
      this.request.call.require(owner ? instancePermission('read', owner) : this.toReadNode(node));
  }

  readNode(node: string): void {
    this.request.call.require(this.toReadNode(node));
  }

  /**
   * Returns the address to store for the caller's node. An address set through the catalog is kept, unless the caller
   * may change nodes.
   */
  ownAddress(): string {
    const { call, clientHost } = this.request;
    const known = nodeIn(this.txn, clientHost.node);
    if (!known || known.external || known.address === clientHost.address) return clientHost.address;
    if (!call.permissions.allows(toChangeNodes)) return known.address;
    call.require(toChangeNodes);
    return clientHost.address;
  }

  private defineChecks(node: string, checks: readonly CheckRecord[]): void {
    this.request.call.require(
      ...checks.flatMap((check) => [...this.toChangeCheck(node, check.id), ...this.toAlias(node, check)]),
    );
  }

  /** Returns the permissions needed to change a check. An unused ID needs none. */
  private toChangeCheck(node: string, id: string, owner = this.ownerOf(node, id)): readonly RequiredPermission[] {
    // Sessions depend on `serfHealth` by default, so failing it would invalidate other users' sessions.
    if (id === 'serfHealth') return [need.admin];
    if (owner === '' || id === nodeMaintenance) return [toChangeNode(this.request, node)];
    return owner === undefined ? [] : [instancePermission('register', owner)];
  }

  private toAlias(own: string, { definition = {} }: CheckRecord): readonly RequiredPermission[] {
    const { aliasNode, aliasService } = definition;
    if (aliasService === undefined) return aliasNode === undefined ? [] : [this.toReadNode(aliasNode)];
    const target = registrationOf(this.txn, aliasNode ?? own, aliasService);
    // If the alias check's target does not exist yet, require read access to all services, because any of them could
    // register with that ID later.
    return [target ? instancePermission('read', target.key) : need.services('read')];
  }

  /** Returns the permission to read a node. Read access to any of its services is enough. */
  private toReadNode(node: string): RequiredPermission {
    const { permissions } = this.request.call;
    const catalog = entireCatalog(this.request, 'read');
    if (permissions.allows(catalog)) return catalog;
    const ofServices = instancesOn(this.txn, node).map((key) => instancePermission('read', key));
    return ofServices.find((each) => permissions.allows(each)) ?? catalog;
  }

  /**
   * Returns the key of the instance that owns a check, or '' for the node. Different check IDs can map to the same
   * index key, so the owner is taken from the index record that a write would overwrite.
   */
  private ownerOf(node: string, id: string): Key | '' | undefined {
    const pointer = this.txn.get(checkKey(node, id));
    const key = pointer && indexTarget(pointer);
    return key && !this.txn.get(key) ? undefined : key;
  }

  /** Like ownerOf, but also finds an invalid check that has no index record, as findAnyCheck does. */
  private findOwner(node: string, id: string): Key | '' | undefined {
    return this.ownerOf(node, id) ?? ownerOfInvalidCheck(this.txn.machine, node, id);
  }
}
