/** Every operation with few and many callers, sent to the leader or spread over all members. */
import { runClosedLoop, runOnce } from '../loads/closed-loop.js';
import { Pairs, type Request } from '../loads/requests.js';
import { CpuMeter } from './cpu-meter.js';
import type { Measured, Row, Setting } from './row.js';

export const pairs = new Pairs(10_000, 256);
const rangeKeys = 100;
const spread = { leader: 'to the leader', spread: 'spread over all members' } as const;
export type Target = keyof typeof spread;

interface Operation {
  readonly name: string;
  readonly about: string;
  readonly requests: readonly Request[];
}

export const puts = pairs.puts();
export const gets = pairs.gets(false);

export const operations: readonly Operation[] = [
  { name: 'put', about: 'puts of 256 bytes', requests: puts },
  { name: 'get', about: 'linearizable gets', requests: gets },
  { name: 'sget', about: 'serializable gets', requests: pairs.gets(true) },
  { name: 'txn', about: 'txns of a compare, a put and a get', requests: pairs.txns() },
  {
    name: 'mixed',
    about: 'nine linearizable gets to one put',
    requests: [...Array.from({ length: 9 }, () => gets).flat(), ...puts],
  },
  { name: 'range', about: `ranges of ${rangeKeys} keys`, requests: pairs.ranges(rangeKeys) },
];

/** The target ratios of Quorate to etcd. */
const bars: Readonly<Record<string, number>> = {
  'put-512-spread': 1.5,
  'put-512-leader': 1.2,
  'put-1-leader': 1,
  'put-1-spread': 1,
  'get-512-spread': 3,
  'sget-512-spread': 3,
  'txn-512-spread': 5,
  'mixed-512-spread': 2.5,
  'range-512-spread': 2,
};

function row({ name: operation, about, requests }: Operation, callers: number, target: Target): Row {
  const name = `${operation}-${callers}-${target}`;
  const bar = bars[name];
  const alone = callers === 1;
  return {
    name,
    about: `${about}, ${alone ? 'one caller: median latency' : `${callers} callers`}, ${spread[target]}`,
    unit: alone ? 'ms' : '/s',
    better: alone ? 'lower' : 'higher',
    ...(bar === undefined ? {} : { bar, quick: true }),
    async measure(setting) {
      return measureCalls(setting, requests, callers, target);
    },
  };
}

/** Runs a closed loop, and checks that the revision rose by one per acknowledged write. */
export async function measureCalls(
  setting: Setting,
  requests: readonly Request[],
  callers: number,
  target: Target,
): Promise<Measured> {
  const { cluster, ms, warmUpMs } = setting;
  const addresses = target === 'leader' ? [(await cluster.leader()).client] : cluster.addresses;
  const before = await cluster.state();
  const cpu = new CpuMeter(setting);
  const record = await runClosedLoop({
    ...{ addresses, callers, requests, warmUpMs, ms },
    onBegin: () => cpu.begin(),
    onEnd: () => cpu.end(),
  });
  const after = await cluster.state();
  const failures = record.failureMessages();
  if (after.revision - before.revision !== record.writes)
    failures.push(
      `${record.writes} writes were acknowledged, but the revision rose by ${after.revision - before.revision}`,
    );
  const [p50 = Number.NaN, p99 = Number.NaN] = record.latencies.percentiles([0.5, 0.99]);
  return {
    value: callers === 1 ? p50 : record.perSecond,
    details: {
      perSecond: record.perSecond,
      p50,
      p99,
      elections: Number(after.term) - Number(before.term),
      ...cpu.shares,
    },
    failures,
  };
}

export const callRows: readonly Row[] = operations.flatMap((operation) =>
  ([1, 64, 512] as const).flatMap((callers) =>
    (['leader', 'spread'] as const).map((target) => row(operation, callers, target)),
  ),
);

/** Writes every key, and warms up every operation. */
export async function prepareCalls({ cluster, warmUpMs }: Pick<Setting, 'cluster' | 'warmUpMs'>): Promise<void> {
  const { addresses } = cluster;
  const filled = await runOnce({ addresses, callers: 64 }, puts);
  if (filled.failed > 0) throw new Error(`the store could not be filled: ${filled.failureMessages().join('; ')}`);
  for (const { requests } of operations)
    await runClosedLoop({ addresses, callers: 64, requests, warmUpMs, ms: warmUpMs });
}
