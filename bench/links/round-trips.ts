/** The rows that count round trips between members. Each caller is next to its member. */
import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { type Client, etcdClient, quorateClient } from '../api/client.js';
import { inParallel } from '../in-parallel.js';
import type { Layout, Role } from './distant-cluster.js';
import type { Row, Sample } from './row.js';

/** Long enough that CPU time and disk syncs add only a few hundredths of a round trip. */
export const memberRoundTripMs = 100;
const roundMs = 2_000;
const warmUpCalls = 300;
const crowd = 16;
const content = 'x'.repeat(250);

type Call = (client: Client, n: number) => Promise<unknown>;

interface Caller {
  readonly role: Role;
  readonly client: Client;
}

const put: Call = (client) => client.put('document', content);
const get: Call = async (client) => assert.equal(await client.get('document'), content);
const register: Call = (client, n) =>
  client.register({ service: 'web', id: `instance-${n}`, address: '127.0.0.1', port: 8_080, zone: 'a', metadata: {} });

export const roundTripRows: readonly Row[] = [
  row('put', put, 1, { voters: 3 }),
  row('register', register, 1, { voters: 3 }),
  row('get', get, 1, { voters: 3 }),
  row('get-16', get, crowd, { voters: 3 }),
  row('get-16-five', get, crowd, { voters: 5 }),
  row('get-16-learner', get, crowd, { voters: 3, learners: 1 }),
];

/** A single caller calls the leader, and then a follower. Several callers are spread over all members. */
function row(name: string, call: Call, callerCount: number, layout: Layout): Row {
  return {
    name,
    unit: 'round trips',
    layout,
    async prepare(cluster, { kind }) {
      const open = kind.name === 'etcd' ? etcdClient : quorateClient;
      const members = await cluster.members();
      const callers = Array.from({ length: Math.max(2, callerCount) }, (_, n): Caller => {
        const { role, address } = members[n % members.length] ?? assert.fail('no members');
        return { role, client: open(address) };
      });
      let calls = 0;
      const next = (client: Client) => call(client, calls++);
      for (const { client } of callers) {
        await put(client, 0);
        await inParallel(warmUpCalls / callers.length, 4, async () => void (await next(client)));
      }
      cluster.delay('peer', memberRoundTripMs);
      return {
        async measure() {
          const samples: Sample[] = [];
          await inParallel(callers.length, callerCount, async (n) => {
            samples.push(...(await run(callers[n] ?? assert.fail('no caller'), next)));
          });
          assert.deepEqual(await cluster.members(), members, 'the leader changed during the measurement');
          return samples;
        },
        close: () => Promise.all(callers.map(({ client }) => client.close())),
      };
    },
  };
}

async function run({ role, client }: Caller, call: (client: Client) => Promise<unknown>): Promise<Sample[]> {
  const samples: Sample[] = [];
  for (const end = performance.now() + roundMs; performance.now() < end; ) {
    // Without the pause, callers would fall into step with each other and with the heartbeats.
    await delay(Math.random() * 2 * memberRoundTripMs);
    const start = performance.now();
    await call(client);
    samples.push({ label: role, value: (performance.now() - start) / memberRoundTripMs });
  }
  return samples;
}
