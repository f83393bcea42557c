/** Random writes to the catalog, directly and in a txn. */
import type { Dice } from '../../../etcd/fuzz/dice.js';
import {
  externalNodes,
  initialStatus,
  serviceFields,
  serviceIds,
  serviceNames,
  sharedCheckIds,
  usualName,
} from './names.js';

/** The service that changes its name. It gets no checks, which Consul would go on listing under the old name. */
const renamedId = 'i3';

export class CatalogCalls {
  constructor(private readonly dice: Dice) {}

  cleanup(): string[] {
    return externalNodes.map((Node) => `PUT /v1/catalog/deregister ${JSON.stringify({ Node })}`);
  }

  write(): string {
    const { dice } = this;
    const node = this.node();
    const { Node } = node;
    const id = dice.pick(serviceIds);
    const registration = {
      ...node,
      ...(dice.chance(0.2) && { NodeMeta: { rack: dice.pick(['1', '2']) } }),
      ...(dice.chance(0.2) && { SkipNodeUpdate: true }),
      ...(dice.chance(0.8) && { Service: this.service(id) }),
      ...(dice.chance(0.5) && { Check: this.check(Node, id) }),
    };
    return dice.weighted([
      [9, `PUT /v1/catalog/register ${JSON.stringify(registration)}`],
      [2, `PUT /v1/catalog/deregister ${JSON.stringify({ Node, ServiceID: id })}`],
      [1, `PUT /v1/catalog/deregister ${JSON.stringify({ Node, CheckID: dice.pick(sharedCheckIds) })}`],
      [0.5, `PUT /v1/catalog/deregister ${JSON.stringify({ Node })}`],
    ]);
  }

  /** Returns a txn operation whose index is either 0 ("does not exist") or stale. */
  operation(): object {
    const { dice } = this;
    const verb = dice.pick(['set', 'set', 'set', 'get', 'get', 'cas', 'delete', 'delete-cas']);
    return this.target()(verb, verb.endsWith('cas') ? dice.below(2) : undefined);
  }

  /** Reads the index of a node, service or check, and writes with it. */
  compareAndSet(): string[] {
    const operation = this.target();
    const write = JSON.stringify([operation(this.dice.pick(['cas', 'cas', 'delete-cas']), '$i')]);
    return [
      `i = ModifyIndex of PUT /v1/txn ${JSON.stringify([operation('get')])}`,
      `PUT /v1/txn ${write.replace('"$i"', () => '$i')}`,
    ];
  }

  /** Returns the session fields that specify its node and checks. */
  sessionChecks(): object {
    const { dice } = this;
    return { Node: this.node().Node, NodeChecks: dice.chance(0.7) ? [dice.pick(sharedCheckIds)] : [] };
  }

  private target(): (verb: string, index?: number | string) => object {
    const { dice } = this;
    const node = this.node();
    const id = dice.pick(serviceIds);
    const [service, check] = [this.service(id), this.check(node.Node, id)];
    return dice.weighted<(verb: string, index?: number | string) => object>([
      [2, (Verb, ModifyIndex) => ({ Node: { Verb, Node: { ...node, ModifyIndex } } })],
      [3, (Verb, ModifyIndex) => ({ Service: { Verb, Node: node.Node, Service: { ...service, ModifyIndex } } })],
      [3, (Verb, ModifyIndex) => ({ Check: { Verb, Check: { ...check, ModifyIndex } } })],
    ]);
  }

  private node(): { readonly Node: string; readonly Address: string } {
    const { dice } = this;
    const Node = dice.chance(0.6) ? 'r-node' : dice.pick(externalNodes);
    return { Node, Address: dice.chance(0.8) ? '192.0.2.1' : '192.0.2.2' };
  }

  private service(id: string): object {
    const { dice } = this;
    return { ID: id, Service: id === renamedId ? dice.pick(serviceNames) : usualName(id), ...serviceFields(dice) };
  }

  private check(node: string, serviceId: string): object {
    const { dice } = this;
    return {
      Node: node,
      CheckID: dice.pick(sharedCheckIds),
      Name: dice.pick(['one', 'two']),
      Status: initialStatus(dice),
      ...(dice.chance(0.3) && { Output: dice.pick(['one', 'two']) }),
      ServiceID: serviceId === renamedId ? '' : serviceId,
    };
  }
}
