/** The routes that manage services, and what Hyperf and Rust's client require of responses and pushes. */
import { describe, expect, it } from 'vitest';
import { locationOf } from '../../../../src/core/machine/quotas/key-location.js';
import { serviceKey } from '../../../../src/protocols/nacos/naming/service-record.js';
import { overrideLimit } from '../../../support/override-limit.js';
import { NacosClient } from '../client.js';
import { infoIn, ip, namingClient, startNaming, tickFast } from './fixture.js';

const [v1, v2] = ['v1/ns/service', 'v2/ns/service'];
const web = { serviceName: 'web' };

describe('a service', () => {
  it('is looked up, created and given an instance, as Hyperf does when it starts', async () => {
    const { http, instance, list } = await startNaming();
    const service = { serviceName: 'CalculatorService', groupName: 'api', namespaceId: 'prod' };
    const metadata = { protocol: 'jsonrpc-http', server: 'jsonrpc-http' };
    const sent = { ...service, metadata: JSON.stringify(metadata) };
    expect(await http('GET', v1, service)).toMatchObject({ status: 400, text: expect.stringMatching(/.not found/) });
    expect((await http('POST', v1, { ...sent, protectThreshold: '0' })).text).toBe('ok');
    expect((await http('GET', `${v1}/list`, service)).json()).toEqual({ count: 1, doms: ['CalculatorService'] });
    expect((await http('GET', `${v1}/list`, { namespaceId: 'prod' })).json()).toEqual({ count: 0, doms: [] });
    expect((await instance('GET', 9504, service)).status).toBe(404);
    expect((await instance('POST', 9504, { ...sent, ephemeral: 'true' })).text).toBe('ok');
    expect(await list(service)).toMatchObject({ allIPs: false, hosts: [{ ip, port: 9504, healthy: true }] });
    expect((await http('GET', `${v1}/list`, service)).json()).toMatchObject({ count: 1 });
    expect((await http('GET', v1, service)).json()).toEqual({
      ...{ namespaceId: 'prod', groupName: 'api', name: 'CalculatorService', protectThreshold: 0, metadata },
      selector: { type: 'none', contextType: 'NONE' },
      clusters: [{ name: 'DEFAULT', healthChecker: { type: 'TCP' }, metadata: {} }],
    });
  });

  it('is changed while it exists, and deleted only while it is empty', async () => {
    const { http, instance } = await startNaming();
    const codeOf = async (method: string, more = {}) => (await http(method, v2, { ...web, ...more })).json().code;
    for (const method of ['GET', 'PUT', 'DELETE']) expect(await codeOf(method)).toBe(21_008);
    await instance('POST', 80, { clusterName: 'HZ' });
    expect([await codeOf('POST'), await codeOf('PUT', { metadata: 'a=1' })]).toEqual([21_007, 0]);
    expect((await http('GET', v2, web)).json().data).toMatchObject({
      ...{ namespace: 'public', serviceName: 'web', metadata: { a: '1' } },
      clusterMap: { HZ: { clusterName: 'HZ' } },
    });
    expect(await codeOf('DELETE')).toBe(21_009);
    await instance('DELETE', 80, { clusterName: 'HZ' });
    expect([await codeOf('GET'), await codeOf('DELETE'), await codeOf('GET')]).toEqual([0, 0, 21_008]);
  });

  it('is not created from invalid input', async () => {
    const { http, replica } = await startNaming();
    const { revision } = replica.machine;
    const invalid: Record<string, string>[] = [
      { protectThreshold: '1.5' },
      { protectThreshold: 'x' },
      { metadata: '[1]' },
      { serviceName: '' },
    ];
    for (const fields of invalid) expect((await http('POST', v1, { ...web, ...fields })).status).toBe(400);
    expect((await http('POST', v1, { ...web, selector: '{"type":"label"}' })).status).toBe(501);
    expect(replica.machine.revision).toBe(revision);
  });

  it('can be created during a freeze, but keeps its protection threshold', async () => {
    const { http, replica } = await startNaming();
    const freeze = { reason: 'incident', author: '', untilMs: Date.now() + 3_600_000 };
    replica.apply({ kind: 'putNamespace', namespace: 'default', change: {}, freeze });
    expect((await http('POST', v1, web)).text).toBe('ok');
    expect((await http('PUT', v1, { ...web, protectThreshold: '0.5' })).text).toContain('is frozen');
  });

  it("counts toward its namespace's quota", () => {
    const name = { namespace: 'prod', service: 'web' };
    expect(locationOf(serviceKey(name))).toMatchObject({ namespace: 'prod', name: 'web' });
  });

  it('reports all hosts as healthy at its protection threshold, also to subscribers', async () => {
    const { http, instance, ports, list, connect } = await startNaming();
    await instance('POST', 80);
    await instance('POST', 81, { healthy: 'false' });
    await instance('POST', 82, { enabled: 'false' });
    const consumer = await connect();
    await consumer.subscribe();
    await http('PUT', v1, { ...web, protectThreshold: '0.4' });
    expect(await ports()).toEqual([80, -81]);
    await http('PUT', v1, { ...web, protectThreshold: '0.5' });
    expect(await ports({ healthyOnly: 'true' })).toEqual([80, 81]);
    expect(await list()).toMatchObject({ reachProtectionThreshold: true });
    await consumer.pushOf([80, 81]);
    await http('PUT', v1, { ...web, protectThreshold: '0' });
    await consumer.pushOf([80, -81]);
  });
});

it("changes instances' metadata in a batch, and single fields with PATCH", async () => {
  const { http, instance, list } = await startNaming();
  for (const port of [80, 81]) await instance('POST', port, { metadata: 'own=1' });
  const batch = (method: string, more: Record<string, string>) =>
    http(method, 'v1/ns/instance/metadata/batch', { ...web, ...more });
  expect((await batch('PUT', { metadata: 'a=1,b=2' })).json().updated).toHaveLength(2);
  const instances = JSON.stringify([81, 99].map((port) => ({ ip, port: String(port) })));
  expect((await batch('DELETE', { metadata: 'a=1,own=1', instances })).json()).toEqual({
    updated: [`${ip}:81:unknown:DEFAULT:ephemeral`],
  });
  // Nacos would change all instances.
  expect((await batch('PUT', { metadata: 'c=3', instances: '[' })).status).toBe(400);
  expect((await instance('PATCH', 80, { weight: '3' })).text).toBe('ok');
  const { hosts }: { hosts: { weight: number; metadata: object }[] } = await list();
  expect(hosts.map(({ weight, metadata }) => [weight, metadata])).toEqual([
    [3, { own: '1', a: '1', b: '2' }],
    [1, { own: '1', b: '2' }],
  ]);
});

it('sends `headers` and `module` in every request to a client', async () => {
  tickFast();
  overrideLimit('nacosSilenceMs', 50);
  const { address, instance, native } = await startNaming();
  const client = namingClient(new NacosClient(address));
  client.setUp();
  await client.subscribe();
  for (const type of ['Config', 'Naming'])
    await client.must(`${type}FuzzyWatchRequest`, {
      groupKeyPattern: 'public>>*>>*',
      watchType: 'WATCH',
      initializing: true,
    });
  await instance('POST', 80);
  await native.config.put('default/a', '1');
  const modules = {
    SetupAckRequest: 'internal',
    ClientDetectionRequest: 'internal',
    NotifySubscriberRequest: 'naming',
    NamingFuzzyWatchSyncRequest: 'naming',
    NamingFuzzyWatchChangeNotifyRequest: 'naming',
    ConfigFuzzyWatchSyncRequest: 'config',
    ConfigFuzzyWatchChangeNotifyRequest: 'config',
  };
  for (const [type, module] of Object.entries(modules)) {
    const { body } = await client.nextPush(type);
    expect([body.headers, body.module], type).toEqual([{}, module]);
  }
  client.cut();
});

it('sends Hyperf exactly the fields of a list that it passes to a constructor', async () => {
  const { address } = await startNaming();
  const client = namingClient(new NacosClient(address));
  client.setUp({ clientVersion: 'Nacos-Hyperf-Client:v3.1' });
  const info = infoIn(await client.must('SubscribeServiceRequest', { subscribe: true }));
  expect(Object.keys(info).sort().join(' ')).toBe(
    'allIPs cacheMillis checksum clusters groupName hosts lastRefTime name reachProtectionThreshold valid',
  );
  client.cut();
});
