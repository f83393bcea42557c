/**
 * Many small writes over bulk streams, using the public client. etcd has no such stream, so it is measured with unary
 * puts.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { BulkWriter } from '../../src/client/bulk/bulk-writer.js';
import { connectWith } from '../../src/client/client.js';
import { runClosedLoop } from '../loads/closed-loop.js';
import { Dice } from '../loads/dice.js';
import { gets, measureCalls, pairs, puts } from './calls.js';
import { CpuMeter } from './cpu-meter.js';
import type { Measured, Row, Setting } from './row.js';

const etcdRow = 'put-512-spread';
/** How long the values are read back afterward. */
const readBackMs = 500;

interface Progress {
  acknowledged: number;
}

async function measureStreams(setting: Setting, addresses: readonly string[]): Promise<Measured> {
  const { cluster, ms, warmUpMs } = setting;
  const before = await cluster.state();
  const progress = addresses.map((): Progress => ({ acknowledged: 0 }));
  const clients = addresses.map((address) =>
    connectWith({ endpoints: [address] }, { membersMs: Number.POSITIVE_INFINITY }),
  );
  const acknowledged = () => progress.reduce((sum, one) => sum + one.acknowledged, 0);
  const cpu = new CpuMeter(setting);
  let writing = true;
  try {
    const writers = clients.map((client, n) => {
      const one = progress[n];
      const onAcknowledged = ({ number }: { number: number }) => {
        if (one) one.acknowledged = number;
      };
      return client.bulk({ onAcknowledged });
    });
    const ended = Promise.all(writers.map((writer, n) => writeUntil(writer, new Dice(n), () => !writing)));
    // Any error is handled where `ended` is awaited below.
    ended.catch(() => {});
    await delay(warmUpMs);
    await cpu.begin();
    const [began, first] = [performance.now(), acknowledged()];
    await delay(ms);
    const perSecond = ((acknowledged() - first) * 1_000) / (performance.now() - began);
    await cpu.end();
    writing = false;
    const written = (await ended).reduce((sum, count) => sum + count, 0);
    const after = await cluster.state();
    const failures: string[] = [];
    if (after.revision - before.revision !== written)
      failures.push(
        `${written} writes were acknowledged, but the revision rose by ${after.revision - before.revision}`,
      );
    const { addresses: all } = cluster;
    const read = await runClosedLoop({ addresses: all, callers: 64, requests: gets, warmUpMs: 0, ms: readBackMs });
    return {
      value: perSecond,
      details: { written, ...cpu.shares },
      failures: [...failures, ...read.failureMessages()],
    };
  } finally {
    writing = false;
    await Promise.all(clients.map((client) => client.close()));
  }
}

/**
 * Writes the standard keys until `ends` returns true, and returns the count. @throws QuorateError if a write is
 * rejected
 */
export async function writeUntil(writer: BulkWriter, dice: Dice, ends: () => boolean): Promise<number> {
  while (!ends()) {
    const pair = pairs.all[dice.below(pairs.count)];
    if (pair) await writer.put(pair.key, pair.value);
  }
  const { number } = await writer.end();
  return number;
}

function row(
  name: string,
  about: string,
  quick: boolean,
  addresses: (setting: Setting) => Promise<readonly string[]>,
): Row {
  return {
    name,
    about: `${about}; for etcd: unary puts from 512 callers, spread over all members`,
    unit: '/s',
    better: 'higher',
    bar: 5,
    quick,
    async measure(setting): Promise<Measured> {
      if (setting.cluster.kind.name === 'quorate') return measureStreams(setting, await addresses(setting));
      const value = setting.earlier(etcdRow, 'etcd');
      return value === undefined ? measureCalls(setting, puts, 512, 'spread') : { value, failures: [] };
    },
  };
}

export const bulk: readonly Row[] = [
  row('bulk-1-leader', 'writes of 256 bytes over one stream, to the leader', true, async ({ cluster }) => [
    (await cluster.leader()).client,
  ]),
  row(
    'bulk-3-spread',
    'writes of 256 bytes over three streams, one to each member',
    false,
    async ({ cluster }) => cluster.addresses,
  ),
];
