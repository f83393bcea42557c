/** The loads for comparing two checkouts, run in short slices. */
import { connectWith } from '../../src/client/client.js';
import { registryService } from '../../src/wire/proto/gen/quorate.js';
import type { Cluster } from '../cluster/cluster.js';
import { benchUser } from '../cluster/users.js';
import { call } from '../driver/ask.js';
import { Connection } from '../driver/connection.js';
import { prefixed } from '../driver/frames.js';
import { runOnce } from '../loads/closed-loop.js';
import { Dice } from '../loads/dice.js';
import { KeepAlives } from '../loads/keep-alives.js';
import type { Record } from '../loads/record.js';
import { Pairs, type Request } from '../loads/requests.js';
import { WatchedChanges } from '../loads/watched-changes.js';
import { writeUntil } from '../rows/bulk.js';
import { operations, type Target } from '../rows/calls.js';
import { rested, saveSnapshot, storedKeys, storeKeys } from '../rows/costs.js';
import { fanOuts } from '../rows/watches.js';

/** The result of one completed slice. */
export interface Slice {
  /** The slice's duration. Undefined for fixed-rate loads. */
  readonly seconds?: number;
  /** The median latency. */
  readonly latencyMs?: number;
  readonly failures: readonly string[];
}

/** A load on one cluster, from its first slice to its last. */
export interface Session {
  run(): Promise<Slice>;
  close(): Promise<void>;
}

/**
 * Slices have equal work rather than equal time, so that both sides have done the same work and had the same JIT
 * warm-up, even if the host slows one down.
 */
export interface Load {
  readonly name: string;
  readonly about: string;
  /** The requests, writes or events per slice, chosen to take a few tenths of a second on an idle host. */
  readonly count: number;
  open(cluster: Cluster): Promise<Session>;
}

async function addressesOf(cluster: Cluster, target: Target): Promise<readonly string[]> {
  return target === 'leader' ? [(await cluster.leader()).client] : cluster.addresses;
}

function sliceOf(record: Record): Slice {
  const [latencyMs = Number.NaN] = record.latencies.percentiles([0.5]);
  return { seconds: record.seconds, latencyMs, failures: record.failureMessages() };
}

/** Returns a session that sends the same requests in the same order to every cluster. */
function requestsInTurn(
  addresses: readonly string[],
  callers: number,
  requests: readonly Request[],
  count: number,
): Session {
  const dice = new Dice(1);
  function* draw(): Generator<Request> {
    for (let n = 0; n < count; n++) {
      const request = requests[dice.below(requests.length)];
      if (request) yield request;
    }
  }
  return {
    run: async () => sliceOf(await runOnce({ addresses, callers }, draw())),
    close: async () => {},
  };
}

function calls(operation: string, callers: number, target: Target, count: number): Load {
  const found = operations.find(({ name }) => name === operation);
  if (!found) throw new Error(`unknown operation ${operation}`);
  const many = callers === 1 ? 'one caller' : `${callers} callers`;
  return {
    name: `${operation}-${callers}-${target}`,
    about: `${found.about}, ${many}, ${target === 'leader' ? 'to the leader' : 'spread over all members'}`,
    count,
    open: async (cluster) => requestsInTurn(await addressesOf(cluster, target), callers, found.requests, count),
  };
}

const large = new Pairs(100, 64 * 1024, 'large/').puts();

const largePuts: Load = {
  name: 'put-large',
  about: 'puts of 64 KiB, 16 callers, spread over all members',
  count: 400,
  open: async ({ addresses }) => requestsInTurn(addresses, 16, large, 400),
};

const bulkWrites = 20_000;

const bulk: Load = {
  name: 'bulk-1-leader',
  about: 'writes of 256 bytes over one stream, to the leader',
  count: bulkWrites,
  async open(cluster) {
    const endpoints = await addressesOf(cluster, 'leader');
    const client = connectWith(
      { endpoints, ...(cluster.kind.hasUsers && benchUser) },
      { membersMs: Number.POSITIVE_INFINITY },
    );
    const dice = new Dice(1);
    return {
      async run() {
        const began = performance.now();
        let written = 0;
        await writeUntil(client.bulk(), dice, () => written++ === bulkWrites);
        return { seconds: (performance.now() - began) / 1_000, failures: [] };
      },
      close: () => client.close(),
    };
  },
};

const streams = 64;
const keepAlivesOfStream = 300;

const keepAlives: Load = {
  name: 'lease-keep-alive',
  about: `leases kept alive, ${streams} streams, spread over all members`,
  count: streams * keepAlivesOfStream,
  async open({ addresses }) {
    const all = await KeepAlives.open(addresses, streams);
    return {
      async run() {
        const record = all.begin(keepAlivesOfStream);
        record.begin();
        await all.ended;
        record.end();
        return sliceOf(record);
      },
      close: async () => all.close(),
    };
  },
};

const instances = 640;
const registered = 5_000;
const leaseMs = 600_000;

/** All instances share one lease, because thousands of leases would expire during later loads. */
const registrations: Load = {
  name: 'register',
  about: 'instances registered, 64 callers, spread over all members',
  count: registered,
  async open({ addresses }) {
    const connection = await Connection.open(addresses[0] ?? '');
    const { path, request, response } = registryService.register;
    const instanceOf = (n: number) => ({
      ...{ namespace: 'bench', service: `service-${n % 64}`, id: `i${n}`, address: '10.0.0.1', port: 5_000 },
      metadata: { tier: 'gold' },
    });
    try {
      const { lease } = await call(connection, registryService.register, { instance: instanceOf(0), ttlMs: leaseMs });
      const requests = Array.from(
        { length: instances },
        (_, n): Request => ({
          path,
          message: prefixed(request.encode({ instance: instanceOf(n), lease })),
          writes: true,
          check(bytes, start, end) {
            const reply = response.decode(Buffer.from(bytes.subarray(start, end)));
            if (reply.lease !== lease) throw new Error('an instance was registered on the wrong lease');
            return Number(reply.header?.revision);
          },
        }),
      );
      return requestsInTurn(addresses, 64, requests, registered);
    } finally {
      connection.close();
    }
  },
};

/** The duration of a watch slice, at the row's rate of changes. */
const changesMs = 500;

const watches = fanOuts.map((fanOut): Load => {
  const changes = (changesMs / 1_000) * fanOut.changesPerSecond;
  return {
    name: fanOut.name,
    about: fanOut.about.replace(/: 99th.*/, ''),
    count: changes * fanOut.watchersOfKey,
    async open({ addresses }) {
      const watched = await WatchedChanges.open(addresses, fanOut);
      return {
        async run() {
          watched.measureFromNow();
          watched.begin(changes);
          const failures = await watched.end();
          const [latencyMs = Number.NaN] = watched.watchers.delays.percentiles([0.5]);
          return { latencyMs, failures };
        },
        close: async () => watched.close(),
      };
    },
  };
});

const backup: Load = {
  name: 'backup',
  about: 'backups of 200,000 keys, per key',
  count: storedKeys,
  async open(cluster) {
    await storeKeys(cluster);
    await rested(cluster);
    return {
      async run() {
        const began = performance.now();
        await saveSnapshot(cluster.addresses[0] ?? '');
        return { seconds: (performance.now() - began) / 1_000, failures: [] };
      },
      close: async () => {},
    };
  },
};

export const loads: readonly Load[] = [
  calls('put', 1, 'leader', 400),
  calls('put', 512, 'leader', 10_000),
  calls('put', 512, 'spread', 10_000),
  largePuts,
  calls('get', 512, 'spread', 20_000),
  calls('sget', 512, 'spread', 40_000),
  calls('txn', 512, 'spread', 8_000),
  calls('range', 512, 'spread', 4_000),
  bulk,
  ...watches,
  keepAlives,
  registrations,
  // Last, because its keys stay in the store.
  backup,
];
