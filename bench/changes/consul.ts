/** Consul's catalog and KV store. The size is the number of services; there are five times as many keys. */
import { Api } from '../consul/api.js';
import { ConsulAgent } from '../consul/consul-agent.js';
import { inParallel } from '../in-parallel.js';
import type { Fixture, Group } from './group.js';
import { cpuMsOf, cpuMsWhenIdle, orClose, startMember } from './servers.js';

const servicesPerNode = 4;
const keysPerService = 5;
const blockedHosts = 20;
/** Consul's limit for a transaction. */
const keysPerTxn = 50;

/** The queries that wait during a change. `consul-write` is the same change without them. */
const blocking = { 'consul-node': 'catalog/node', 'consul-node-health': 'health/node' };
/** The queries that are read once after a change that they show. */
const lists = {
  'consul-services': 'catalog/services',
  'consul-checks': 'health/state/any',
  'consul-keys': 'kv/app/?recurse',
};

export const consulCatalog: Group = {
  rows: ['consul-write', ...Object.keys({ ...blocking, ...lists })],
  sizes: [200, 2_000],
  async prepare(checkout, size) {
    const { client, pid, stop } = await startMember({ checkout });
    return fill(new Api(client), pid, size, stop);
  },
  async prepareConsul(program, size) {
    const agent = await ConsulAgent.start(program);
    return fill(new Api(agent.address), agent.pid, size, () => agent.stop());
  },
};

function register(api: Api, n: number, tag: string): Promise<void> {
  const ID = `service-${n}`;
  return api.put('catalog/register', {
    Node: `node-${Math.floor(n / servicesPerNode)}`,
    Address: '127.0.0.1',
    Service: { ID, Service: ID, Port: 1_000 + n, Tags: [tag] },
    Check: { CheckID: `check-${n}`, Name: 'check', Status: 'passing', ServiceID: ID, Output: tag },
  });
}

async function fill(api: Api, pid: number, size: number, stop: () => Promise<void>): Promise<Fixture> {
  const close = () => {
    api.close();
    return stop();
  };
  await orClose(close, async () => {
    await inParallel(size / servicesPerNode, 16, async (node) => {
      for (let n = 0; n < servicesPerNode; n++) await register(api, node * servicesPerNode + n, 'first');
    });
    const Value = Buffer.alloc(100, 'x').toString('base64');
    await inParallel((size * keysPerService) / keysPerTxn, 4, (txn) =>
      api.put(
        'txn',
        Array.from({ length: keysPerTxn }, (_, n) => ({ KV: { Verb: 'set', Key: `app/${txn}/${n}`, Value } })),
      ),
    );
  });
  let changes = 0;
  return {
    close,
    async measure(row) {
      const tag = `change-${++changes}`;
      const change = () => (row === 'consul-keys' ? api.put(`kv/app/${tag}`, tag) : register(api, size - 1, tag));
      if (row === 'consul-write') return { 'server CPU, ms': await cpuMsOf(pid, change) };
      const cpuMs =
        row in blocking
          ? await withBlockedHosts(api, pid, blocking[row as keyof typeof blocking], change)
          : await nextRead(api, pid, lists[row as keyof typeof lists], change, tag);
      return { 'server CPU, ms': cpuMs };
    },
  };
}

/** Measures the change itself, while hosts wait for changes to their own nodes. */
async function withBlockedHosts(api: Api, pid: number, query: string, change: () => Promise<void>): Promise<number> {
  const hosts = new Api(api.address);
  let responses = 0;
  try {
    for (let n = 0; n < blockedHosts; n++) {
      const { index } = await hosts.ask('GET', `${query}/node-${n}`);
      hosts.ask('GET', `${query}/node-${n}?index=${index}`).then(
        () => responses++,
        () => {},
      );
    }
    const cpuMs = await cpuMsOf(pid, change);
    if (responses > 0) throw new Error(`${responses} queries for ${query} returned for another node's change`);
    return cpuMs;
  } finally {
    hosts.close();
    await cpuMsWhenIdle(pid);
  }
}

async function nextRead(api: Api, pid: number, query: string, change: () => Promise<void>, tag: string) {
  await change();
  return cpuMsOf(pid, async () => {
    const { text } = await api.ask('GET', query);
    if (!text.includes(tag)) throw new Error(`${query} does not show the change`);
  });
}
