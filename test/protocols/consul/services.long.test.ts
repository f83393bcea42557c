import { afterEach, beforeEach, describe, expect, it, test } from 'vitest';
import { registryService } from '../../../src/wire/proto/gen/quorate.js';
import { register } from '../../support/registered.js';
import { ConsulApi } from './consul-api.js';

let consul: ConsulApi;
beforeEach(async () => {
  consul = await ConsulApi.start();
});
afterEach(() => consul.stop());

const add = async (body: object, query = '') => {
  const { status, text } = await consul.put(`agent/service/register${query}`, body);
  expect([status, text]).toEqual([200, '']);
};
const statusOf = async (service: string) =>
  (await consul.get(`health/checks/${service}`)).json.map(
    ({ CheckID, Status }: Record<string, string>) => `${CheckID} ${Status}`,
  );

describe('a service', () => {
  it('is listed in the catalog with the address of the host that registered it', async () => {
    await add({ Name: 'web', Port: 8080, Tags: ['v1', 'blue'], Meta: { env: 'prod' } });
    expect((await consul.get('catalog/services')).json).toEqual({ consul: [], web: ['blue', 'v1'] });
    const [found] = (await consul.get('catalog/service/web')).json;
    expect(found).toMatchObject({
      Node: 'localhost',
      Address: '127.0.0.1',
      Datacenter: 'dc1',
      ServiceID: 'web',
      ServiceName: 'web',
      ServiceAddress: '',
      ServicePort: 8080,
      ServiceTags: ['v1', 'blue'],
      ServiceMeta: { env: 'prod' },
      ServiceWeights: { Passing: 1, Warning: 1 },
    });
    expect((await consul.get('agent/services')).json).toMatchObject({ web: { ID: 'web', Service: 'web', Port: 8080 } });
    expect((await consul.get('agent/service/web')).json).toMatchObject({
      Service: 'web',
      ContentHash: expect.any(String),
    });
    expect((await consul.get('catalog/service/nope')).json).toEqual([]);
  });

  it('accepts field names in any case, and null for omitted fields', async () => {
    await add({
      name: 'web',
      id: 'w1',
      tags: null,
      enable_tag_override: true,
      Check: null,
      Checks: null,
      Unknown: { a: 1 },
    });
    expect((await consul.get('agent/services')).json).toMatchObject({
      w1: { Service: 'web', EnableTagOverride: true },
    });
  });

  it('is visible as a native instance, and vice versa', async () => {
    await add({ Name: 'web', Port: 80, Address: '10.0.0.5', Meta: { a: 'b' }, Check: { TTL: '10s' } });
    const list = () => consul.api.client.call(registryService.listInstances, { namespace: 'default', service: 'web' });
    expect((await list()).instances).toMatchObject([
      { address: '10.0.0.5', port: 80, metadata: { a: 'b' }, health: 2 },
    ]);
    await consul.put('agent/check/pass/service:web');
    expect((await list()).instances).toMatchObject([{ health: 1 }]);
    register(consul.api.replica, {
      namespace: 'default',
      service: 'native',
      id: 'n1',
      address: '10.0.0.6',
      port: 81,
    });
    expect((await consul.get('health/service/native?passing')).json).toMatchObject([
      {
        Node: { Node: 'ip-10-0-0-6', Address: '10.0.0.6' },
        Service: { ID: 'n1', Address: '10.0.0.6', Port: 81 },
        Checks: [{ CheckID: 'serfHealth' }, { CheckID: 'service:n1', Status: 'passing' }],
      },
    ]);
  });

  it('may have a name that is invalid in the native API', async () => {
    await add({ Name: 'my service/ä', ID: 'scope/member 1', Port: 1 });
    expect((await consul.get(`catalog/service/${encodeURIComponent('my service/ä')}`)).json).toMatchObject([
      { ServiceName: 'my service/ä', ServiceID: 'scope/member 1' },
    ]);
    expect((await consul.get('catalog/services')).json).toHaveProperty(['my service/ä']);
    expect((await consul.put('agent/service/deregister/scope/member%201')).status).toBe(200);
    expect((await consul.get('agent/services')).json).toEqual({});
  });

  it('keeps its check states when registered again', async () => {
    const body = { Name: 'web', Checks: [{ TTL: '10s' }, { CheckID: 'own', TTL: '10s' }] };
    await add(body);
    await consul.put('agent/check/pass/service:web:1?note=fine');
    await add(body);
    expect(await statusOf('web')).toEqual(['own critical', 'service:web:1 passing']);
    await add({ Name: 'web', Check: { CheckID: 'third', TTL: '10s' } });
    expect(await statusOf('web')).toEqual(['own critical', 'service:web:1 passing', 'third critical']);
    await add({ Name: 'web', Check: { CheckID: 'third', TTL: '10s' } }, '?replace-existing-checks');
    expect(await statusOf('web')).toEqual(['third critical']);
    expect((await consul.put('agent/check/pass/own')).status).toBe(404);
  });

  it('is replaced by a registration with the same ID and another name', async () => {
    await add({ Name: 'web', ID: 'one' });
    await add({ Name: 'api', ID: 'one' });
    expect((await consul.get('catalog/services')).json).toEqual({ api: [], consul: [] });
  });

  test.each([
    [{}, 400, 'Missing service name'],
    [{ Name: 'a', Address: '0.0.0.0' }, 400, 'Invalid service address'],
    [{ Name: 'a', Weights: { Passing: -1 } }, 400, 'Invalid Weights'],
    [{ Name: 'a', Meta: { 'a b': '1' } }, 400, 'Invalid Service Meta'],
    [{ Name: 'a', Check: { TTL: '1s', Interval: '1s' } }, 400, 'Invalid check'],
    [{ Name: 'a', Check: { HTTP: 'http://x' } }, 400, 'Invalid check'],
    [{ Name: 'a', Check: { TTL: '1 minute' } }, 400, 'invalid duration'],
    [{ Name: 'a', Check: { Args: ['rm'], Interval: '1s' } }, 500, 'Scripts are disabled'],
    ['not json', 400, 'Request decode failed'],
    ['', 400, 'Request decode failed: EOF'],
  ])('is rejected for %j', async (body, status, text) => {
    const response = await consul.put('agent/service/register', body);
    expect(response.status).toBe(status);
    expect(response.text).toContain(text);
  });
});

describe('a check', () => {
  it("determines the service's health", async () => {
    await add({ Name: 'web', Check: { TTL: '10s' } });
    expect((await consul.get('health/service/web?passing')).json).toEqual([]);
    expect((await consul.get('health/service/web')).json).toHaveLength(1);
    for (const [verb, status] of [
      ['pass', 'passing'],
      ['warn', 'warning'],
      ['fail', 'critical'],
    ]) {
      expect((await consul.put(`agent/check/${verb}/service:web?note=because`)).status).toBe(200);
      expect((await consul.get('health/checks/web')).json).toMatchObject([
        { Status: status, Output: 'because', Type: 'ttl' },
      ]);
    }
    await consul.put('agent/check/update/service:web', { Status: 'passing', Output: 'by update' });
    expect((await consul.get('agent/checks')).json).toMatchObject({
      'service:web': { Status: 'passing', Output: 'by update' },
    });
    expect((await consul.put('agent/check/update/service:web', { Status: 'good' })).status).toBe(400);
    expect(
      (await consul.get('health/state/passing')).json.map(({ CheckID }: { CheckID: string }) => CheckID),
    ).toContain('service:web');
  });

  it('that is renewed with the same status creates no revision', async () => {
    await add({ Name: 'web', Check: { TTL: '10s' } });
    await consul.put('agent/check/pass/service:web');
    const { revision } = consul.api.replica.machine;
    const { length } = consul.api.replica.submitted;
    await Promise.all(Array.from({ length: 50 }, () => consul.put('agent/check/pass/service:web')));
    expect(consul.api.replica.machine.revision).toBe(revision);
    expect(consul.api.replica.submitted.length - length).toBeLessThan(50);
  });

  it('can be added to a service and to the node, and removed', async () => {
    await add({ Name: 'web' });
    expect(
      (await consul.put('agent/check/register', { Name: 'more', ServiceID: 'web', TTL: '5s', Status: 'passing' }))
        .status,
    ).toBe(200);
    expect(await statusOf('web')).toEqual(['more passing']);
    await consul.put('agent/check/register', { Name: 'disk', TTL: '5s' });
    expect((await consul.get('health/service/web?passing')).json).toEqual([]);
    expect((await consul.get('health/node/localhost')).json.map(({ CheckID }: { CheckID: string }) => CheckID)).toEqual(
      ['disk', 'more', 'serfHealth'],
    );
    const { instances } = await consul.api.client.call(registryService.listInstances, {
      namespace: 'default',
      service: 'web',
    });
    expect(instances).toMatchObject([{ health: 2, healthReason: 'disk: critical' }]);
    await consul.put('agent/check/pass/disk');
    expect((await consul.get('health/service/web?passing')).json).toHaveLength(1);
    expect((await consul.put('agent/check/deregister/disk')).status).toBe(200);
    expect((await consul.put('agent/check/deregister/disk')).status).toBe(404);
    expect((await consul.put('agent/check/register', { Name: 'x', ServiceID: 'nope', TTL: '5s' })).status).toBe(404);
  });
});

test('a service that is drained through the native API stops passing until it registers again', async () => {
  await add({ Name: 'web' });
  const instance = { namespace: 'default', service: 'web', id: 'web_at_localhost' };
  await consul.api.client.call(registryService.setStatus, { ...instance, status: 2 });
  expect(await statusOf('web')).toEqual(['_status:web critical']);
  for (const query of ['?passing', '']) expect((await consul.get(`health/service/web${query}`)).json).toEqual([]);
  await add({ Name: 'web' });
  expect((await consul.get('health/service/web?passing')).json).toHaveLength(1);
});

describe('maintenance', () => {
  it("of a service is the same as an operator's status override", async () => {
    await add({ Name: 'web' });
    expect((await consul.put('agent/service/maintenance/web?enable=true&reason=move')).status).toBe(200);
    expect((await consul.get('health/checks/web')).json).toMatchObject([
      { CheckID: '_service_maintenance:web', Name: 'Service Maintenance Mode', Status: 'critical', Notes: 'move' },
    ]);
    expect((await consul.get('agent/health/service/name/web?format=text')).text).toBe('maintenance');
    const instance = { namespace: 'default', service: 'web', id: 'web_at_localhost' };
    await consul.api.client.call(registryService.setStatus, { ...instance, status: 1, operatorName: 'eve' });
    expect((await consul.get('health/checks/web')).json).toEqual([]);
    expect((await consul.get('agent/health/service/id/web')).status).toBe(200);
    expect((await consul.put('agent/service/maintenance/nope?enable=true')).status).toBe(404);
    expect((await consul.put('agent/service/maintenance/web')).status).toBe(400);
  });

  it.each([
    ['agent/service/deregister/web', undefined],
    ['catalog/deregister', { Node: 'localhost', ServiceID: 'web' }],
    ['catalog/deregister', { Node: 'localhost' }],
    ['agent/service/register', { ID: 'web', Name: 'renamed' }],
  ])('of a service survives a registration, and ends with %s %j', async (path, body) => {
    await add({ Name: 'web' });
    await consul.put('agent/service/maintenance/web?enable=true');
    await add({ Name: 'web', Port: 1 });
    expect(await statusOf('web')).toEqual(['_service_maintenance:web critical']);
    expect((await consul.put(path, body)).status).toBe(200);
    await add({ Name: 'web' });
    expect(await statusOf('web')).toEqual([]);
  });

  it("that was set through Quorate's own API outlives a deregistration", async () => {
    await add({ Name: 'web' });
    const instance = { namespace: 'default', service: 'web', id: 'web_at_localhost' };
    await consul.api.client.call(registryService.setStatus, { ...instance, status: 2, operatorName: 'eve' });
    await consul.put('agent/service/deregister/web');
    await add({ Name: 'web' });
    expect(await statusOf('web')).toEqual(['_service_maintenance:web critical']);
  });

  it('stays if one txn deletes the service and sets it again', async () => {
    await add({ Name: 'web' });
    await consul.put('agent/service/maintenance/web?enable=true');
    const operation = (Verb: string) => ({ Service: { Verb, Node: 'localhost', Service: { Service: 'web' } } });
    expect((await consul.put('txn', [operation('delete'), operation('set')])).status).toBe(200);
    await add({ Name: 'web', Port: 1 });
    expect(await statusOf('web')).toEqual(['_service_maintenance:web critical']);
  });

  it.each([
    ['agent/service/maintenance/web', '_service_maintenance:web'],
    ['agent/maintenance', '_node_maintenance'],
  ])('keeps its first reason when %s enables it again', async (path, id) => {
    await add({ Name: 'web' });
    await consul.put(`${path}?enable=true&reason=first`);
    expect((await consul.put(`${path}?enable=true&reason=second`)).status).toBe(200);
    expect((await consul.get('agent/checks')).json[id]).toMatchObject({ Notes: 'first' });
  });

  it('of a node applies to all its services', async () => {
    await add({ Name: 'web' });
    await consul.put('agent/maintenance?enable=true&reason=kernel');
    expect((await consul.get('health/service/web?passing')).json).toEqual([]);
    await add({ Name: 'late' });
    const { instances } = await consul.api.client.call(registryService.listInstances, {
      namespace: 'default',
      service: 'late',
    });
    expect(instances).toMatchObject([{ health: 2 }]);
    await consul.put('agent/maintenance?enable=false');
    expect((await consul.get('health/service/late?passing')).json).toHaveLength(1);
  });
});

describe('health', () => {
  it.each([
    ['id', { AggregatedStatus: 'critical', Service: null, Checks: null }],
    ['name', []],
  ])('of a service with an unknown %s is 404 with JSON', async (by, json) => {
    const response = await consul.get(`agent/health/service/${by}/nope`);
    expect([response.status, response.headers.get('content-type')]).toEqual([404, 'application/json']);
    expect(response.json).toEqual(json);
  });

  it('has no indexes when the agent reports it', async () => {
    await add({ Name: 'web', Check: { TTL: '1h', Status: 'passing' } });
    const { json } = await consul.get('agent/health/service/id/web');
    expect(json.Checks).toMatchObject([{ CreateIndex: 0, ModifyIndex: 0 }]);
  });

  it('lists the checks of a service by node, then by ID', async () => {
    for (const [Node, CheckID] of [
      ['b', 'first'],
      ['a', 'second'],
    ]) {
      const Check = { CheckID, ServiceID: 'web' };
      await consul.put('catalog/register', { Node, Address: '192.0.2.1', Service: { Service: 'web' }, Check });
    }
    expect(await statusOf('web')).toEqual(['second critical', 'first critical']);
  });
});

describe('the catalog', () => {
  const external = { Node: 'db-host', Address: '10.0.0.9', NodeMeta: { zone: 'a' } };

  it('accepts registrations for external nodes', async () => {
    const service = { Service: 'db', ID: 'db1', Port: 5432, Tags: ['primary'] };
    const check = { CheckID: 'db-check', Name: 'db', Status: 'passing', ServiceID: 'db1' };
    expect((await consul.put('catalog/register', { ...external, Service: service, Check: check })).text).toBe('true');
    const [found] = (await consul.get('health/service/db?passing&tag=PRIMARY')).json;
    expect(found).toMatchObject({ Node: { Node: 'db-host', Meta: { zone: 'a' } }, Checks: [{ CheckID: 'db-check' }] });
    await consul.put('catalog/register', { ...external, Check: { ...check, Status: 'critical' } });
    expect((await consul.get('health/service/db?passing')).json).toEqual([]);
    expect((await consul.get('catalog/node/db-host')).json).toMatchObject({ Services: { db1: { Port: 5432 } } });
    expect((await consul.get('catalog/nodes?node-meta=zone:a')).json).toMatchObject([{ Node: 'db-host' }]);
    expect((await consul.put('catalog/deregister', { Node: 'db-host' })).text).toBe('true');
    expect((await consul.get('catalog/service/db')).json).toEqual([]);
    expect((await consul.get('catalog/node/db-host')).json).toBeNull();
  });

  it("lists nodes without services, and the caller's node before it is registered", async () => {
    const checkIds = async (path: string) =>
      (await consul.get(path)).json.map(({ Node, CheckID }: Record<string, string>) => `${Node} ${CheckID}`);
    expect(await checkIds('health/node/localhost')).toEqual(['localhost serfHealth']);
    expect((await consul.get('catalog/node/localhost')).json).toMatchObject({ Node: { Address: '127.0.0.1' } });
    expect(await checkIds('health/node/nobody')).toEqual([]);
    await consul.put('catalog/register', { ...external, Check: { CheckID: 'disk', Name: 'disk', Status: 'warning' } });
    expect(await checkIds('health/node/db-host')).toEqual(['db-host disk']);
    expect(await checkIds('health/state/warning')).toEqual(['db-host disk']);
    await consul.api.client.call(registryService.register, {
      instance: { namespace: 'default', service: 'web', id: 'w1', address: '10.0.0.7', port: 80 },
      ttlMs: 60_000,
    });
    const nodes = (await consul.get('catalog/nodes')).json.map(({ Node }: { Node: string }) => Node);
    expect(nodes).toEqual(expect.arrayContaining(['db-host', 'ip-10-0-0-7', 'localhost']));
  });

  it('rejects requests without a node', async () => {
    expect((await consul.put('catalog/register', { Address: '10.0.0.1' })).status).toBe(500);
    expect((await consul.put('catalog/deregister', {})).status).toBe(500);
  });

  it('lists the members as the service consul', async () => {
    expect((await consul.get('catalog/service/consul')).json.map(({ Node }: { Node: string }) => Node)).toEqual([
      'n1',
      'n2',
      'n3',
    ]);
    expect((await consul.get('status/leader')).json).toBe('127.0.0.1:7201');
    expect((await consul.get('status/peers')).json).toHaveLength(3);
    expect((await consul.get('agent/members')).json).toMatchObject([
      { Name: 'n1', Status: 1 },
      {},
      {},
      { Name: 'localhost' },
    ]);
    expect((await consul.get('agent/self')).json).toMatchObject({
      Config: { Datacenter: 'dc1', NodeName: 'localhost' },
    });
    expect((await consul.get('catalog/datacenters')).json).toEqual(['dc1']);
    expect(await consul.get('acl/tokens')).toMatchObject({ status: 401, text: 'ACL support disabled' });
  });

  it('can be filtered', async () => {
    await add({ Name: 'web', ID: 'a', Tags: ['v1'], Meta: { env: 'prod' } });
    await add({ Name: 'web', ID: 'b', Tags: ['v2'] });
    const ids = async (filter: string) =>
      (await consul.get(`catalog/service/web?filter=${encodeURIComponent(filter)}`)).json.map(
        ({ ServiceID }: { ServiceID: string }) => ServiceID,
      );
    expect(await ids('"v1" in ServiceTags')).toEqual(['a']);
    expect(await ids('ServiceMeta.env != "prod"')).toEqual(['b']);
    const broken = await consul.get('catalog/service/web?filter=ServiceID');
    expect(broken.status).toBe(500);
  });
});
