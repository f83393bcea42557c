/** Requests that release 0.2.0 accepted and stored, although a field has the wrong type. */

export interface Poison {
  /** The name of the service, or of the node if there is no service. */
  readonly name: string;
  readonly path: string;
  readonly body: object;
  /** The field that the problem must name. */
  readonly field: string;
  /** Whether the service cannot work. Otherwise only the field is affected. */
  readonly isCritical: boolean;
}

const passing = { Status: 'passing', Interval: '10s' };
const ttl = { Status: 'passing', TTL: '1h' };

function service(name: string, fields: object, field: string, isCritical: boolean): Poison {
  return { name, path: 'agent/service/register', body: { Name: name, Port: 80, ...fields }, field, isCritical };
}

/** The check with a numeric TCP address comes last, because it crashes a 0.2.0 member. */
export const poisonedServices: readonly Poison[] = [
  service('array-id', { ID: ['renamed'] }, 'agent.id', false),
  service('array-check-id', { Check: { ...ttl, CheckID: ['x'] } }, 'agent.checks[0].id', true),
  service('odd-notes', { Check: { ...ttl, Notes: { a: 1 }, Name: 5 } }, 'agent.checks[0].name', false),
  service('odd-meta', { Meta: 'abc' }, 'metadata', false),
  service('odd-weights', { Weights: { Passing: 'x', Warning: 1.5 } }, 'agent.weights.passing', false),
  service('odd-tagged', { TaggedAddresses: { lan: { Address: 5, Port: 'x' } }, Kind: [1] }, 'agent.tagged', false),
  service('array-address', { Address: ['x'] }, 'address', true),
  service('number-address', { Address: 5 }, 'address', true),
  service('number-tcp', { Check: { ...passing, TCP: 9900 } }, 'definition.tcp', true),
];

export const poisonedNode = {
  path: 'catalog/register',
  body: { Node: 'odd', Address: 5, NodeMeta: { rack: 7 }, Service: { Service: 'on-odd-node', Port: 80 } },
} as const;
