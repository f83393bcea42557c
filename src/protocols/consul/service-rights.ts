/** What services, checks and nodes need. Ids belong to a node and grants name services, so it depends on whose an id is now. */
import type { Key } from '../../base/ids.js';
import type { CheckRecord } from '../../core/model/agent-record.js';
import { type Need, need, type VerbOf } from '../../core/model/grant.js';
import { instanceNeed } from '../../core/model/instance-need.js';
import type { RecordTxn } from '../../server/call/record-txn.js';
import { takenName } from '../../server/registry/taken-name.js';
import type { ServiceDefinition } from './definitions.js';
import { indexTarget } from './index-records.js';
import { checkKey } from './names.js';
import { nodeIn, ownerOfInvalidCheck, type Registration, registrationOf } from './registrations.js';
import type { ConsulRequest } from './request.js';
import { instancesOn } from './service-writes.js';
import { nodeMaintenance } from './views.js';

/** The address and the checks of a node count for all its services, of whatever namespace, and for those to come. */
export const toChangeNodes = need.services('manage');

export function someService(verb: VerbOf<'service'>): Need {
  return need.some(need.services(verb));
}

export function serviceNamed({ namespace }: ConsulRequest, verb: VerbOf<'service'>, name: string): Need {
  return need.service(verb, namespace, takenName(name));
}

/** For what has no namespace, nodes and events: `?ns=` does not choose whose rights count. */
export function wholeCatalog({ settings }: ConsulRequest, verb: VerbOf<'service'>): Need {
  return need.services(verb, takenName(settings.namespace));
}

/** Requires of a call what the steps of its txn need. Ask before the step: afterwards the txn sees the new owner. */
export class ServiceRights {
  constructor(
    private readonly request: ConsulRequest,
    private readonly txn: RecordTxn,
  ) {}

  /** It takes the place of whatever has its id. */
  register({ agent }: ServiceDefinition, checks: readonly CheckRecord[]): void {
    this.request.call.require(serviceNamed(this.request, 'register', agent.name));
    const known = registrationOf(this.txn, agent.node, agent.id);
    if (known) this.remove(known);
    this.defineChecks(agent.node, checks);
  }

  remove({ key, json: { agent } }: Registration): void {
    const ofChecks = (agent.checks ?? []).flatMap(({ id }) => this.toChangeCheck(agent.node, id));
    this.request.call.require(instanceNeed('register', key), ...ofChecks);
  }

  /** @param registration undefined: they are to be the node's */
  addChecks(node: string, registration: Registration | undefined, checks: readonly CheckRecord[]): void {
    this.request.call.require(registration ? instanceNeed('register', registration.key) : toChangeNodes);
    this.defineChecks(node, checks);
  }

  changeCheck(node: string, id: string): void {
    this.request.call.require(...this.toChangeCheck(node, id, this.findOwner(node, id)));
  }

  readCheck(node: string, id: string): void {
    const owner = this.ownerOf(node, id);
    if (owner !== undefined) this.request.call.require(owner ? instanceNeed('read', owner) : this.toReadNode(node));
  }

  readNode(node: string): void {
    this.request.call.require(this.toReadNode(node));
  }

  /** The address that the caller's node is to have. One that the catalogue has given it stays, unless the caller may change nodes. */
  ownAddress(): string {
    const { call, machine } = this.request;
    const known = nodeIn(this.txn, machine.node);
    if (!known || known.external || known.address === machine.address) return machine.address;
    if (!call.rights.allows(toChangeNodes)) return known.address;
    call.require(toChangeNodes);
    return machine.address;
  }

  private defineChecks(node: string, checks: readonly CheckRecord[]): void {
    this.request.call.require(
      ...checks.flatMap((check) => [...this.toChangeCheck(node, check.id), ...this.toAlias(node, check)]),
    );
  }

  /** Nothing if the id is free. */
  private toChangeCheck(node: string, id: string, owner = this.ownerOf(node, id)): readonly Need[] {
    // Sessions rest on it unless they say otherwise: who lets it fail ends everybody's.
    if (id === 'serfHealth') return [need.admin];
    if (owner === '' || id === nodeMaintenance) return [toChangeNodes];
    return owner === undefined ? [] : [instanceNeed('register', owner)];
  }

  private toAlias(own: string, { definition = {} }: CheckRecord): readonly Need[] {
    const { aliasNode, aliasService } = definition;
    if (aliasService === undefined) return aliasNode === undefined ? [] : [this.toReadNode(aliasNode)];
    const target = registrationOf(this.txn, aliasNode ?? own, aliasService);
    // Any service may yet take the id.
    return [target ? instanceNeed('read', target.key) : need.services('read')];
  }

  /** A node is seen with any of its services. */
  private toReadNode(node: string): Need {
    const { rights } = this.request.call;
    const whole = wholeCatalog(this.request, 'read');
    if (rights.allows(whole)) return whole;
    const ofServices = instancesOn(this.txn, node).map((key) => instanceNeed('read', key));
    return ofServices.find((each) => rights.allows(each)) ?? whole;
  }

  /** The instance that has a check; '': the node. It goes by the record that would be overwritten, as ids that differ may have one key. */
  private ownerOf(node: string, id: string): Key | '' | undefined {
    const pointer = this.txn.get(checkKey(node, id));
    const key = pointer && indexTarget(pointer);
    return key && !this.txn.get(key) ? undefined : key;
  }

  /** Like ownerOf, but also finds an invalid check that has no index record, as findPlaceOn does. */
  private findOwner(node: string, id: string): Key | '' | undefined {
    return this.ownerOf(node, id) ?? ownerOfInvalidCheck(this.txn.machine, node, id);
  }
}
