/**
 * The cost of requests, as the CPU time of all members. Unlike throughput, it is not limited by the load generator,
 * which shares their CPUs.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { maintenanceService } from '../../src/wire/proto/gen/etcd.js';
import type { Cluster } from '../cluster/cluster.js';
import { Connection } from '../driver/connection.js';
import { prefixed } from '../driver/frames.js';
import { runOnce } from '../loads/closed-loop.js';
import { Pairs, type Request } from '../loads/requests.js';
import { measureCalls, operations, pairs, prepareCalls } from './calls.js';
import type { Row, Stage } from './row.js';

const asCost = { unit: 'µs', better: 'lower', isCost: true } as const;
const callers = 512;
const keysOfTxn = 100;
const bars: Readonly<Record<string, number>> = { put: 3, get: 4, sget: 6, txn: 4, mixed: 3.5 };

/** @param keys the number of keys per request, by which its cost is divided */
function costOf(name: string, about: string, bar: number, requests: readonly Request[], keys = 1): Row {
  const count = keys === 1 ? callers : 16;
  return {
    ...asCost,
    name: `cost-${name}`,
    about: `${about}, ${count} callers, spread over all members: members' CPU time per ${keys === 1 ? 'request' : 'key'}`,
    bar,
    async measure(setting) {
      await rested(setting.cluster);
      const measured = await measureCalls(setting, requests, count, 'spread');
      const { membersCpu = Number.NaN, perSecond = Number.NaN } = measured.details ?? {};
      return { ...measured, value: (1e4 * membersCpu) / perSecond / keys };
    },
  };
}

export const callCosts: Stage = {
  name: 'costs of calls',
  prepare: prepareCalls,
  rows: [
    ...operations.flatMap(({ name, about, requests }) => {
      const bar = bars[name];
      return bar === undefined ? [] : [costOf(name, about, bar, requests)];
    }),
    costOf('txn-100', `txns of ${keysOfTxn} puts`, 2, pairs.batches(keysOfTxn), keysOfTxn),
  ],
};

export const storedKeys = 200_000;
const valueBytes = 256;
const snapshots = 5;
const pageKeys = 500;
const stored = () => new Pairs(storedKeys, valueBytes, 'stored/');

export async function storeKeys({ addresses }: Cluster): Promise<void> {
  const filled = await runOnce({ addresses, callers: 4 }, stored().batches(keysOfTxn));
  if (filled.failed > 0) throw new Error(`the store could not be filled: ${filled.failureMessages().join('; ')}`);
}

export const scanCosts: Stage = {
  name: 'costs of scans',
  prepare: ({ cluster }) => storeKeys(cluster),
  rows: [
    {
      ...asCost,
      name: 'cost-snapshot',
      about: `${snapshots} snapshots of 200,000 keys: members' CPU time per key`,
      bar: 1,
      async measure({ cluster }) {
        const before = await rested(cluster);
        for (let n = 0; n < snapshots; n++) await saveSnapshot(cluster.addresses[0] ?? '');
        return { value: (1e6 * ((await cluster.cpuSeconds()) - before)) / snapshots / storedKeys, failures: [] };
      },
    },
    {
      ...asCost,
      name: 'cost-first-list',
      about: `first read of 200,000 keys, in ranges of ${pageKeys}: members' CPU time per key`,
      async measure({ cluster }) {
        const pages = stored().ranges(pageKeys, pageKeys);
        const before = await rested(cluster);
        const read = await runOnce({ addresses: cluster.addresses.slice(0, 1), callers: 1 }, pages);
        const seconds = (await cluster.cpuSeconds()) - before;
        return { value: (1e6 * seconds) / pages.length / pageKeys, failures: read.failureMessages() };
      },
    },
  ],
};

/** Waits up to 20 s for the members to finish background work from earlier rows. Returns their CPU time so far. */
export async function rested(cluster: Cluster): Promise<number> {
  let seconds = await cluster.cpuSeconds();
  for (let looks = 0; looks < 100; looks++) {
    const before = seconds;
    await delay(200);
    seconds = await cluster.cpuSeconds();
    if (seconds - before < 0.02) break;
  }
  return seconds;
}

export async function saveSnapshot(address: string): Promise<void> {
  const connection = await Connection.open(address);
  let bytes = 0;
  await new Promise<void>((resolve, reject) => {
    connection.call(maintenanceService.snapshot.path, prefixed(Buffer.alloc(0)), {
      onMessage: (_, start, end) => {
        bytes += end - start;
      },
      onEnd: (status, text) => {
        if (status === 0 && bytes > storedKeys * valueBytes) resolve();
        else reject(new Error(`a snapshot ended after ${bytes} bytes with status ${status}: ${text}`));
      },
    });
  }).finally(() => connection.close());
}
