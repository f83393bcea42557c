/**
 * Large reads are spread over event loop turns. Work is counted in characters serialized, and the clock advances with
 * it, so the limits hold on a host of any speed. `npm run bench -- reads` measures real stalls.
 */
import { afterEach, expect, it, vi } from 'vitest';
import { kvService } from '../../src/wire/proto/gen/etcd.js';
import { compact, document, publish, put } from '../core/machine/builders.js';
import { portsIn, startNaming } from '../protocols/nacos/naming/fixture.js';
import { deregister, register } from '../support/registered.js';
import { Users } from '../support/users.js';

const instances = 200;
const ports = Array.from({ length: instances }, (_, n) => 1_000 + n);
const metadata = Object.fromEntries(Array.from({ length: 60 }, (_, n) => [`key${n}`, 'x'.repeat(250)]));
const charactersPerMs = 20_000;
/** A third of the service, and less than three documents. */
const maxPerTurn = 1_000_000;

let extraMs = 0;
const realNow = performance.now.bind(performance);
performance.now = () => realNow() + extraMs;
afterEach(() => void vi.restoreAllMocks());

/** Runs the requests, and returns their results with the work of the busiest turn and of all turns. */
async function measured<T>(requests: () => Promise<T>) {
  const work = { inTurn: 0, longest: 0, total: 0 };
  const count = (text: unknown): void => {
    if (typeof text !== 'string') return;
    extraMs += text.length / charactersPerMs;
    work.total += text.length;
    work.inTurn += text.length;
    work.longest = Math.max(work.longest, work.inTurn);
  };
  // Not spies, which would record every argument.
  const { stringify } = JSON;
  const { from } = Buffer;
  JSON.stringify = (...args: unknown[]) => {
    const text = Reflect.apply(stringify, JSON, args);
    count(text);
    return text;
  };
  Buffer.from = (...args: unknown[]) => {
    count(args[0]);
    return Reflect.apply(from, Buffer, args);
  };
  let turn = setImmediate(function onTurn() {
    work.inTurn = 0;
    turn = setImmediate(onTurn);
  });
  try {
    const results = await requests();
    return { results, ...work };
  } finally {
    clearImmediate(turn);
    JSON.stringify = stringify;
    Buffer.from = from;
  }
}

async function start() {
  const member = await startNaming({ enabled: { apollo: true } });
  const add = (port: number) =>
    register(member.replica, {
      namespace: 'default',
      service: 'web',
      id: `i${port}`,
      address: '127.0.0.1',
      port,
      metadata,
    });
  const get = async (path: string, headers: Record<string, string> = {}) => {
    const address = path.startsWith('/nacos') ? member.address : member.endpoints[0];
    return (await fetch(`http://${address}${path}`, { headers: { accept: 'application/json', ...headers } })).text();
  };
  return { ...member, add, get, addAll: () => ports.map(add) };
}

/** Calls `change` when the member next starts a long job. */
function duringNextJob({ api }: Awaited<ReturnType<typeof start>>, change: () => void): void {
  const { longWork } = api.server.calls;
  vi.spyOn(longWork, 'add').mockImplementationOnce((step) => {
    let steps = 0;
    longWork.add(() => {
      if (++steps === 3) change();
      return step();
    });
  });
}

const propertiesOf = (name: number) => Array.from({ length: 4_000 }, (_, n) => [`k${n}`, `${name} ${'v'.repeat(40)}`]);
function publishProperties(name: number) {
  const value = Buffer.from(
    propertiesOf(name)
      .map((pair) => pair.join('='))
      .join('\n'),
  );
  const content = { value, contentType: 'text/plain', sha256: String(name) };
  return publish([{ ...document(`default/app/d${name}.properties`, ''), content }]);
}

it('converts 20 documents for 40 Apollo clients in slices, and each only once', async () => {
  const { replica, get } = await start();
  for (let n = 0; n < 20; n++) replica.apply(publishProperties(n));
  const readAll = () =>
    Promise.all(Array.from({ length: 40 }, (_, n) => get(`/apollo/default/configs/app/default/d${n % 20}`)));
  // The first round opens the connections, which are accepted one per turn.
  await Promise.all(Array.from({ length: 40 }, () => get('/apollo/default/services/config')));
  const { results, longest, total } = await measured(readAll);
  for (const [n, text] of results.entries())
    expect(Object.entries(JSON.parse(text).configurations)).toEqual(propertiesOf(n % 20));
  expect(longest).toBeLessThan(maxPerTurn);
  // Converting a document counts it twice: as JSON, and as bytes.
  expect(total).toBeLessThan(1.1 * results.join('').length);
  expect((await measured(readAll)).total).toBeLessThan(total / 20);
});

it('does not send a document to an Apollo client that loses its permission during the conversion', async () => {
  const member = await start();
  member.replica.apply(publishProperties(0));
  const users = new Users(member.replica).enable();
  const { name, secret } = users.with('config read default/*');
  duringNextJob(member, () => users.revoke(name, 'config read default/*'));
  const text = await member.get('/apollo/default/configs/app/default/d0', { authorization: `Bearer ${secret}` });
  expect(text).toMatch(/lacks the grant/);
});

it.each([
  ['Nacos', '/nacos/v1/ns/instance/list?serviceName=web&clusters=DEFAULT,other{n}', 'hosts'],
  ['Consul health', '/v1/health/service/web?filter=Service.Port!={n}', ''],
  ['indented Consul health', '/v1/health/service/web?pretty', ''],
  ['Consul catalog', '/v1/catalog/service/web', ''],
  ['discovery', '/api/v1/services/default/web', 'instances'],
  ['instance', '/api/v1/services/default/web/instances', 'instances'],
  ['Prometheus', '/sd/prometheus', ''],
])('encodes %s lists in slices', async (_name, path, field) => {
  const { addAll, get } = await start();
  addAll();
  const { results, longest } = await measured(() =>
    Promise.all(['1', '2', '3'].map((n) => get(path.replace('{n}', n)))),
  );
  for (const text of results) {
    const json = JSON.parse(text);
    expect(field ? json[field] : json).toHaveLength(instances);
    if (path.endsWith('pretty')) expect(text === JSON.stringify(json, undefined, 4)).toBe(true);
  }
  expect(longest).toBeLessThan(maxPerTurn);
});

it('encodes a Nacos list once for 20 clients, and shows one state of a service that changes meanwhile', async () => {
  const member = await start();
  member.addAll();
  duringNextJob(member, () => {
    member.add(999);
    deregister(member.replica, 'i1000', 'web', 'default');
  });
  const read = () => member.get('/nacos/v1/ns/instance/list?serviceName=web');
  const { results, total } = await measured(() => Promise.all(Array.from({ length: 20 }, read)));
  for (const text of results) expect(portsIn(JSON.parse(text))).toEqual([...ports.slice(1), 999]);
  expect(total).toBeLessThan(3 * (results[0]?.length ?? 0));
});

it('pushes a large Nacos list, and then a change that was made while it was encoded', async () => {
  const member = await start();
  const some = ports.slice(0, 40);
  for (const port of some) member.add(port);
  const client = await member.connect();
  expect(portsIn(await client.subscribe())).toEqual(some);
  const { longWork } = member.api.server.calls;
  vi.spyOn(longWork, 'run').mockImplementationOnce((steps) => longWork.run(steps).finally(() => member.add(2_001)));
  member.add(2_000);
  await client.pushOf([...some, 2_000, 2_001]);
});

it.each(['changed', 'compacted'])(
  "reads an etcd txn's ranges in slices, at one revision, if they are %s meanwhile",
  async (how) => {
    const member = await start();
    const { replica, api } = member;
    for (let n = 10; n < 70; n++) replica.apply(put(`/data/${n}`, 'x'.repeat(100_000)));
    const before = replica.machine.revision;
    duringNextJob(member, () => {
      replica.apply(put('/data/99', 'new'));
      if (how === 'compacted') replica.apply(compact(replica.machine.revision));
    });
    const range = { request_range: { key: Buffer.from('/data/'), range_end: Buffer.from('/data0') } };
    const { header, responses } = await api.client.call(kvService.txn, {
      success: [range, { request_txn: { success: [range] } }],
    });
    const found = [responses[0]?.response_range, responses[1]?.response_txn?.responses[0]?.response_range];
    const added = how === 'compacted' ? 1 : 0;
    expect(replica.machine.revision).toBe(before + 1);
    expect(Number(header?.revision)).toBe(before + added);
    expect(found.map((each) => [each?.kvs.length, Number(each?.count)])).toEqual(
      Array(2).fill([60 + added, 60 + added]),
    );
  },
);

it("converts a large response of etcd's gateway in slices", async () => {
  const { replica, endpoints } = await start();
  const value = 'x'.repeat(50_000);
  for (let n = 10; n < 70; n++) replica.apply(put(`a${n}`, value));
  const body = JSON.stringify({ success: [{ request_range: { key: btoa('a'), range_end: btoa('b') } }] });
  const read = async () => (await fetch(`http://${endpoints[0]}/v3/kv/txn`, { method: 'POST', body })).text();
  const { results, longest } = await measured(read);
  const kvs = Array.from({ length: 60 }, (_, n) => ({ key: btoa(`a${10 + n}`), value: btoa(value), version: '1' }));
  expect(JSON.parse(results)).toMatchObject({ succeeded: true, responses: [{ response_range: { kvs, count: '60' } }] });
  expect(longest).toBeLessThan(maxPerTurn);
});
