/** Node, Service and Check operations in `/v1/txn` as Consul 1.14.11 applies them. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Users } from '../../../support/users.js';
import { ConsulApi } from '../consul-api.js';

let consul: ConsulApi;
afterEach(() => consul.stop());

const nodeId = '67539c9d-b948-ba67-edd4-d07a676d6673';
const node = (Verb: string, more: object = {}) => ({
  Node: { Verb, Node: { Node: 'n', Address: '10.0.0.1', ...more } },
});
const service = (Verb: string, more: object = {}, Node = 'n') => ({
  Service: { Verb, Node, Service: { ID: 'w1', Service: 'web', Port: 80, ...more } },
});
const check = (Verb: string, more: object = {}) => ({
  Check: { Verb, Check: { Node: 'n', CheckID: 'c', Name: 'c', ServiceID: 'w1', Status: 'passing', ...more } },
});
const run = (...operations: object[]) => consul.put('txn', operations);
const setAll = () => run(node('set', { ID: nodeId }), service('set'), check('set'));

describe('a txn on the catalog', () => {
  beforeEach(async () => {
    consul = await ConsulApi.start();
  });

  it('sets a key, a node, a service and a check at one index', async () => {
    const zeroWeights = { Weights: { Passing: 0, Warning: 0 } };
    const { json } = await run(
      { KV: { Verb: 'set', Key: 'k' } },
      node('set'),
      service('set', zeroWeights),
      check('set'),
    );
    const { revision } = consul.api.replica.machine;
    const indexes = { CreateIndex: revision, ModifyIndex: revision };
    expect(json).toMatchObject({
      Errors: null,
      Results: [
        { KV: { Key: 'k', ...indexes } },
        { Node: { Node: 'n', Address: '10.0.0.1', Datacenter: 'dc1', ...indexes } },
        { Service: { ID: 'w1', Service: 'web', Port: 80, ...indexes } },
        { Check: { CheckID: 'c', ServiceName: 'web', Status: 'passing', ...indexes } },
      ],
    });
    expect((await consul.get('health/service/web?passing')).json).toMatchObject([{ Checks: [{ CheckID: 'c' }] }]);
    expect((await run(node('get'), service('get'), check('get'))).json.Results).toEqual(json.Results.slice(1));
  });

  it('finds a node by its ID', async () => {
    await setAll();
    expect((await run(node('get', { Node: '', ID: nodeId }))).json.Results).toMatchObject([{ Node: { Node: 'n' } }]);
  });

  it.each([
    ['Node', node, { Address: '10.0.0.2' }],
    ['Service', service, { Port: 81 }],
    ['Check', check, { Output: 'fine' }],
  ] as const)('compares the index of a %s', async (kind, operation, change) => {
    await setAll();
    const { ModifyIndex } = (await run(operation('get'))).json.Results[0][kind];
    for (const stale of [0, ModifyIndex + 1])
      for (const verb of ['cas', 'delete-cas'])
        expect((await run(operation(verb, { ModifyIndex: stale }))).json.Errors).toEqual([
          { OpIndex: 0, What: expect.stringContaining('index is stale') },
        ]);
    const changed = (await run(operation('cas', { ...change, ModifyIndex }))).json.Results[0][kind];
    expect(changed).toMatchObject(change);
    expect((await run(operation('delete-cas', { ModifyIndex: changed.ModifyIndex }))).status).toBe(200);
    expect((await run(operation('get'))).status).toBe(409);
    expect((await run(operation('delete'))).status).toBe(200);
    expect((await run(operation('cas', { ModifyIndex: 0 }))).status).toBe(200);
  });

  it('updates two checks of one service by their indexes', async () => {
    await setAll();
    const { ModifyIndex } = (await run(check('set', { CheckID: 'd' }))).json.Results[0].Check;
    const critical = { Status: 'critical', ModifyIndex };
    expect((await run(check('cas', critical), check('cas', { ...critical, CheckID: 'd' }))).status).toBe(200);
    expect((await consul.get('health/state/critical')).json).toHaveLength(2);
  });

  it('deletes a node together with what the same txn registered on it', async () => {
    await setAll();
    const second = [service('set', { ID: 'w2' }), check('set', { CheckID: 'd', ServiceID: 'w2' })];
    expect((await run(...second, node('delete'), node('set'))).status).toBe(200);
    expect((await consul.get('catalog/service/web')).json).toEqual([]);
    expect((await consul.get('health/node/n')).json).toEqual([]);
  });

  it.each([
    [node('get', { Node: 'x' }), `node "x" doesn't exist`],
    [node('set', { Node: '' }), 'Must provide node'],
    [node('mix'), 'unknown Node verb "mix"'],
    [service('get', { ID: 'x' }), `service "x" on node "n" doesn't exist`],
    [service('set', {}, 'x'), 'Missing node registration'],
    [service('set', { Service: '' }), 'Must provide service name (Service.Service) when service ID is provided'],
    [service('set', { Address: '0.0.0.0' }), 'Invalid service address'],
    [service('mix'), 'unknown Service verb "mix"'],
    [check('get', { CheckID: 'x' }), `check "x" on node "n" doesn't exist`],
    [check('set', { Node: 'x' }), 'Missing node registration'],
    [check('set', { ServiceID: 'x' }), 'Missing service registration'],
    [check('set', { CheckID: '', Name: '' }), 'Must provide a check ID or name'],
    [check('mix'), 'unknown Check verb "mix"'],
  ])('rolls back for %j', async (operation, What) => {
    await setAll();
    const { revision } = consul.api.replica.machine;
    const { status, json } = await run(service('set', { ID: 'w2' }), operation);
    expect([status, json]).toEqual([409, { Results: null, Errors: [{ OpIndex: 1, What }] }]);
    expect(consul.api.replica.machine.revision).toBe(revision);
  });
});

it('each operation needs the permission that it would need alone', async () => {
  consul = await ConsulApi.start();
  await setAll();
  await run(node('set', { Node: 'other' }), service('set', { ID: 'd1', Service: 'db' }));
  const users = new Users(consul.api.replica).enable();
  consul = consul.withHeaders({
    'x-consul-token': users.with('service register default/web', 'service read default/web').secret,
  });
  const allowed = [node('get'), service('get'), service('set', { ID: 'w2' }), check('set'), check('delete')];
  for (const operation of allowed) expect((await run(operation)).status, JSON.stringify(operation)).toBe(200);
  const denied = [
    node('get', { Node: 'other' }),
    node('set'),
    node('delete'),
    ...['get', 'set', 'delete'].map((verb) => service(verb, { ID: 'd1' })),
    service('set', { Service: 'db' }),
    check('set', { ServiceID: 'd1' }),
    check('set', { ServiceID: '' }),
  ];
  for (const operation of denied) expect((await run(operation)).status, JSON.stringify(operation)).toBe(403);
});
