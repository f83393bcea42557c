/** Memory, disk size and restart time with a million keys. */

import { readFile } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { until } from 'quorate/testing';
import { kvService, type TxnRequestIn } from '../../src/wire/proto/gen/etcd.js';
import { median } from '../../test/support/median.js';
import type { Cluster, MemberPlan } from '../cluster/cluster.js';
import { ask } from '../driver/ask.js';
import { prefixed } from '../driver/frames.js';
import { runOnce } from '../loads/closed-loop.js';
import type { Request } from '../loads/requests.js';
import { checkWrite } from '../loads/responses.js';
import { bytesOnDisk } from './disk.js';
import type { Measured, Row, Setting, Stage } from './row.js';

const manyKeys = 1_000_000;
/** The number of keys in a quick run. */
const fewKeys = 100_000;
const keysPerTxn = 100;
const valueBytes = 256;
const calmMs = 10_000;
const quickCalmMs = 3_000;
const restarts = 3;
const timeoutMs = 300_000;

const countOf = ({ quick }: Setting): number => (quick ? fewKeys : manyKeys);
const digitsOf = (n: number): string => String(n).padStart(8, '0');
const keyOf = (n: number): string => `million/${digitsOf(n)}`;
const valueAt = (n: number): Buffer => Buffer.alloc(valueBytes, `${digitsOf(n)}.`);

/** Generates the requests lazily, because they would not all fit in memory beside the store. */
function* fill(keys: number): Generator<Request> {
  for (let n = 0; n < keys; n += keysPerTxn) {
    const success = Array.from({ length: keysPerTxn }, (_, i) => ({
      request_put: { key: Buffer.from(keyOf(n + i)), value: valueAt(n + i) },
    }));
    const txn: TxnRequestIn = { success };
    const message = prefixed(kvService.txn.request.encode(txn));
    yield { path: kvService.txn.path, message, writes: true, check: checkWrite };
  }
}

/** Writes the keys, and checks that every member has them. */
export async function fillWith(keys: number, { addresses }: Cluster): Promise<void> {
  const filled = await runOnce({ addresses, callers: 16 }, fill(keys));
  if (filled.failed > 0) throw new Error(`the store could not be filled: ${filled.failureMessages().join('; ')}`);
  for (const address of addresses) {
    const all = { key: Buffer.from('million/'), range_end: Buffer.from('million0'), count_only: true };
    const { count } = await ask(address, kvService.range, all, timeoutMs);
    if (Number(count) !== keys) throw new Error(`${address} has ${count} keys, not ${keys}`);
  }
}

async function prepare(setting: Setting): Promise<void> {
  await fillWith(countOf(setting), setting.cluster);
  await delay(setting.quick ? quickCalmMs : calmMs);
}

async function residentOf(pid: number): Promise<{ all: number; anonymous: number }> {
  const status = await readFile(`/proc/${pid}/status`, 'utf8');
  const mebibytes = (field: string) => Number(new RegExp(`${field}:\\s+(\\d+)`).exec(status)?.[1]) / 1_024;
  return { all: mebibytes('VmRSS'), anonymous: mebibytes('RssAnon') };
}

const memory: Row = {
  name: 'memory-million-keys',
  about: 'resident memory of a member with a million keys of 256 bytes (quick: 100,000), mean of the members',
  unit: 'MiB',
  better: 'lower',
  bar: 1,
  quick: true,
  async measure({ cluster }): Promise<Measured> {
    const resident = await Promise.all(cluster.members.map((member) => residentOf(cluster.pid(member))));
    const mean = (values: readonly number[]) => values.reduce((sum, value) => sum + value, 0) / values.length;
    return {
      value: mean(resident.map(({ all }) => all)),
      details: { withoutFiles: mean(resident.map(({ anonymous }) => anonymous)) },
      failures: [],
    };
  },
};

const dataSize: Row = {
  name: 'disk-million-keys',
  about: "size of a member's data with a million keys of 256 bytes (quick: 100,000), mean of the members",
  unit: 'MiB',
  better: 'lower',
  async measure({ cluster }): Promise<Measured> {
    const sizes = await Promise.all(cluster.members.map(({ data }) => bytesOnDisk(data)));
    return { value: sizes.reduce((sum, size) => sum + size, 0) / sizes.length / 2 ** 20, failures: [] };
  },
};

/** Kills and restarts a member. Returns the milliseconds from its start until it serves a linearizable read. */
export async function restartOf(cluster: Cluster, member: MemberPlan, keys: number): Promise<number> {
  await cluster.signal(member, 'SIGKILL');
  const began = performance.now();
  cluster.boot(member);
  const last = keys - 1;
  const key = Buffer.from(keyOf(last));
  await until(
    'the restarted member responds',
    async () => {
      const response = await ask(member.client, kvService.range, { key }, timeoutMs).catch(() => undefined);
      return response?.kvs[0]?.value.equals(valueAt(last));
    },
    timeoutMs,
    10,
  );
  return performance.now() - began;
}

const restart: Row = {
  name: 'restart-million-keys',
  about:
    'restart of a killed follower with a million keys (quick: 100,000), until it serves a linearizable read: median of three',
  unit: 's',
  better: 'lower',
  bar: 1,
  quick: true,
  async measure(setting): Promise<Measured> {
    const { cluster } = setting;
    const times: number[] = [];
    for (let n = 0; n < restarts; n++) {
      const [follower] = cluster.others(await cluster.leader());
      if (follower) times.push((await restartOf(cluster, follower, countOf(setting))) / 1_000);
    }
    return { value: median(times), details: { worst: Math.max(...times) }, failures: [] };
  },
};

export const million: Stage = { name: 'million keys', rows: [memory, dataSize, restart], prepare };
