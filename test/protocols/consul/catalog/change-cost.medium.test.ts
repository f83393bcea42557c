/** A change costs what it changes: these tests count reads and query runs, and compare indexed results with scans. */
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { type Random, seededRandom } from '../../../../src/base/random.js';
import { connectWith, type QuorateClient } from '../../../../src/client/client.js';
import { NodeIndex } from '../../../../src/protocols/consul/catalog/node-index.js';
import { ConsulRequest } from '../../../../src/protocols/consul/http/request.js';
import { SharedWatches } from '../../../../src/protocols/consul/queries/shared-watches.js';
import { chosenSeeds } from '../../../support/seeds.js';
import { until } from '../../../support/until.js';
import { Users } from '../../../support/users.js';
import { ConsulApi, type ConsulResponse } from '../consul-api.js';

let consul: ConsulApi;
let native: QuorateClient;
beforeEach(async () => {
  consul = await ConsulApi.start();
  const endpoints = [`127.0.0.1:${consul.api.server.port}`];
  native = connectWith({ endpoints, anonymous: true }, { membersMs: Number.POSITIVE_INFINITY });
});
afterEach(async () => {
  vi.restoreAllMocks();
  await native.close();
  await consul.stop();
});

const indexIn = ({ headers }: ConsulResponse) => Number(headers.get('x-consul-index'));

async function register(Node: string, ID: string, more: object = {}): Promise<void> {
  const body = { Node, Address: '127.0.0.1', Service: { ID, Service: ID }, ...more };
  expect((await consul.put('catalog/register', body)).status).toBe(200);
}

/** Resolves once the query waits. */
async function block(path: string, client = consul) {
  const index = indexIn(await client.get(path));
  const added = vi.spyOn(SharedWatches.prototype, 'add').mockClear();
  const response = client.get(`${path}?index=${index}&wait=60s`);
  // The member's stop ends the queries that still wait.
  response.catch(() => {});
  await until('the query waits', () => added.mock.calls.length > 0);
  return { response };
}

/** Returns the number of records that the member reads during an action. */
async function recordsRead(action: () => Promise<unknown>): Promise<number> {
  const range = vi.spyOn(consul.api.replica.machine, 'range');
  await action();
  const count = range.mock.results.reduce((sum, { value }) => sum + value.items.length, 0);
  range.mockRestore();
  return count;
}

async function untilIndexed(): Promise<void> {
  const lookUp = vi.spyOn(NodeIndex.prototype, 'instancesOn');
  await until('the node index has loaded', async () => {
    // A repeated query would get the cached response.
    await consul.get(`catalog/node/probe-${lookUp.mock.calls.length}`);
    return lookUp.mock.results.at(-1)?.value !== undefined;
  });
  lookUp.mockRestore();
}

it.each(['catalog/node/a', 'catalog/node-services/a', 'health/node/a'])('%s reads only that node', async (path) => {
  await register('a', 'web');
  for (let n = 0; n < 10; n++) await register(`other-${n}`, 'db');
  await untilIndexed();
  await register('other-0', 'cache');
  expect(await recordsRead(() => consul.get(path))).toBeLessThan(5);
});

it.each(['catalog/node/a', 'health/node/a', 'health/service/web', 'catalog/service/web'])(
  '%s is not run again for changes to other nodes',
  async (path) => {
    await register('a', 'web');
    const { response } = await block(path);
    const wake = vi.spyOn(SharedWatches.prototype, 'onChange');
    await register('b', 'db');
    await register('b', 'db', { NodeMeta: { rack: '1' } });
    await consul.put('catalog/deregister', { Node: 'b' });
    expect(wake).not.toHaveBeenCalled();
    await register('a', 'web', { NodeMeta: { rack: '2' }, Check: { Name: 'rack', Status: 'passing' } });
    expect((await response).text).toContain('rack');
  },
);

it("an agent's service is not read again for changes to other services", async () => {
  await consul.put('agent/service/register', { Name: 'web' });
  const { ContentHash } = (await consul.get('agent/service/web')).json;
  const { response } = await consul.blockingQuery(`agent/service/web?hash=${ContentHash}&wait=60s`);
  const wake = vi.spyOn(SharedWatches.prototype, 'onChange');
  await register('b', 'db');
  expect(wake).not.toHaveBeenCalled();
  await consul.put('agent/service/register', { ID: 'web', Name: 'renamed' });
  expect((await response).json.Service).toBe('renamed');
});

it('a watch that a restricted caller has started wakes the others for the services that it cannot read', async () => {
  await register('a', 'web');
  await register('a', 'db');
  const users = new Users(consul.api.replica).enable();
  const narrow = consul.withHeaders({ 'x-consul-token': users.with('service read default/web').secret });
  const root = consul.withHeaders({ 'x-consul-token': users.session('root') });
  expect(Object.keys((await narrow.get('catalog/node/a')).json.Services)).toEqual(['web']);
  await block('catalog/node/a', narrow);
  const { response } = await block('catalog/node/a', root);
  await root.put('catalog/deregister', { Node: 'a', ServiceID: 'db' });
  expect(Object.keys((await response).json.Services)).toEqual(['web']);
});

it('registered hosts share one list of all nodes, and an unregistered host sees itself', async () => {
  const nodesSeenBy = async (node: string) => {
    vi.spyOn(ConsulRequest.prototype, 'clientHost', 'get').mockReturnValue({ node, address: '::1', hasAgent: false });
    return (await consul.get('catalog/nodes')).json.map(({ Node }: { Node: string }) => Node);
  };
  for (const node of 'ab') await register(node, 'web');
  const listed = await nodesSeenBy('a');
  expect(await recordsRead(() => nodesSeenBy('b'))).toBe(1);
  expect(await nodesSeenBy('c')).toEqual([...listed, 'c'].sort());
});

it('the list of services has the current tags of all instances, each once', async () => {
  const tagsAfter = async (node: string, Tags: readonly string[]) => {
    await register(node, 'web', { Service: { Service: 'web', Tags } });
    return (await consul.get('catalog/services')).json.web;
  };
  expect(await tagsAfter('a', ['y', 'x', 'y'])).toEqual(['x', 'y']);
  expect(await tagsAfter('a', ['y'])).toEqual(['y']);
  expect(await tagsAfter('b', ['x', 'y'])).toEqual(['x', 'y']);
  expect(await tagsAfter('c', ['w'])).toEqual(['w', 'x', 'y']);
});

it('a list of keys reads the records of locks and flags only for the keys that have them', async () => {
  for (let n = 0; n < 10; n++) await consul.put(`kv/app/${n}`, 'x');
  const [kept, ended] = [await consul.session(), await consul.session()];
  await consul.put('kv/app/0?flags=7', 'x');
  await consul.put(`kv/app/4?acquire=${ended}`, 'x');
  await consul.put(`kv/app/9?acquire=${kept}`, 'x');
  await consul.put(`session/destroy/${ended}`);
  const range = vi.spyOn(consul.api.replica.machine, 'range');
  const { json } = await consul.get('kv/app/?recurse');
  expect(range.mock.calls.length).toBeLessThan(10);
  for (let n = 0; n < 10; n++) expect([json[n]]).toEqual((await consul.get(`kv/app/${n}`)).json);
});

it('a list of keys serializes only the neighbors of a new key again', async () => {
  for (let txn = 0; txn < 4; txn++)
    await consul.put(
      'txn',
      Array.from({ length: 60 }, (_, n) => ({ KV: { Verb: 'set', Key: `app/${txn}/${100 + n}` } })),
    );
  await consul.get('kv/app/?recurse');
  await consul.put('kv/app/0/110a', 'x');
  const stringify = vi.spyOn(JSON, 'stringify');
  expect((await consul.get('kv/app/?recurse')).json).toHaveLength(241);
  expect(stringify.mock.calls.filter(([key]) => typeof key === 'string' && key.startsWith('app/')).length).toBeLessThan(
    64,
  );
});

it.each(chosenSeeds([1, 2]))('a list of keys agrees with a txn, for each caller: seed %i', async (seed) => {
  const random = seededRandom(seed);
  const users = new Users(consul.api.replica).enable();
  const root = consul.withHeaders({ 'x-consul-token': users.session('root') });
  const grants = [...'0248'].map((digit) => `key read app/${digit}*`);
  const narrow = consul.withHeaders({ 'x-consul-token': users.with(...grants).secret });
  let session = await root.session({ LockDelay: '0s' });
  for (let step = 0; step < 50; step++) {
    const [path, choice] = [`kv/app/${Math.floor(random() * 50)}`, random()];
    if (choice < 0.65) await root.put(path, String(step));
    else if (choice < 0.85) await root.delete(path);
    else if (choice < 0.88) await root.put(`${path}?flags=${step}`, 'x');
    else if (choice < 0.94) await root.put(`${path}?acquire=${session}`, 'x');
    else {
      await root.put(`session/destroy/${session}`);
      session = await root.session({ LockDelay: '0s' });
    }
    const caller = random() < 0.7 ? root : narrow;
    const { Results } = (await caller.put('txn', [{ KV: { Verb: 'get-tree', Key: 'app/' } }])).json;
    expect((await caller.get('kv/app/?recurse')).json ?? []).toEqual(
      (Results ?? []).map(({ KV }: { KV: object }) => KV),
    );
  }
});

/** Instances of other protocols get their node from their address. */
const addresses = ['127.0.0.2', '127.0.0.3'];
const nodes = ['a', 'ip-127-0-0-2', 'ip-127-0-0-3'];

function randomChange(random: Random): Promise<unknown> {
  const pick = <T>(items: readonly T[]) => items[Math.floor(random() * items.length)] as T;
  const [Node, id] = [pick(nodes), pick(['web', 'db'])];
  const ref = { namespace: 'default', service: 'native', id };
  const Check = { CheckID: `of-${id}`, Status: pick(['passing', 'critical']), ServiceID: pick([id, '']) };
  return pick([
    () => register(Node, id, { Service: { ID: id, Service: pick(['x', 'y']) }, Check }),
    () => register(Node, id, { NodeMeta: { rack: pick(['1', '2']) } }),
    () => consul.put('catalog/deregister', pick([{ Node }, { Node, ServiceID: id }])),
    () => native.registry.grant({ ...ref, address: pick(addresses), port: 1 }, { ttlMs: 3_600_000 }),
    () => native.registry.grant({ ...ref, address: pick(addresses), port: 2 }, { ttlMs: 3_600_000 }),
    () => native.registry.deregister(ref).catch(({ reason }) => expect(reason).toBe('INSTANCE_NOT_FOUND')),
  ])();
}

it.each(chosenSeeds([1, 2]))("a node's queries agree with a scan, and miss no change: seed %i", async (seed) => {
  const random = seededRandom(seed);
  const scanning = await ConsulApi.start(undefined, {}, consul.api.replica);
  onTestFinished(() => scanning.stop());
  await untilIndexed();
  const paths = nodes.map((node) => `catalog/node-services/${node}`);
  const waiting = new Map<string, { readonly known: ConsulResponse; readonly response: Promise<ConsulResponse> }>();
  for (let step = 0; step < 25; step++) {
    for (const path of paths)
      if (!waiting.has(path)) waiting.set(path, { known: await consul.get(path), ...(await block(path)) });
    await randomChange(random);
    const checks = (await scanning.get('health/state/any')).json;
    for (const node of nodes)
      expect((await consul.get(`health/node/${node}`)).json).toEqual(
        checks.filter(({ Node }: { Node: string }) => Node === node),
      );
    for (const [path, { known, response }] of waiting) {
      const unindexed = vi.spyOn(NodeIndex.prototype, 'instancesOn').mockReturnValue(undefined);
      const scanned = await scanning.get(path);
      unindexed.mockRestore();
      const indexed = await consul.get(path);
      expect([indexed.text, indexIn(indexed)]).toEqual([scanned.text, indexIn(scanned)]);
      expect(indexIn(indexed)).toBeGreaterThanOrEqual(indexIn(known));
      if (scanned.text === known.text) continue;
      expect(indexIn(await response)).toBeGreaterThan(indexIn(known));
      waiting.delete(path);
    }
  }
});
