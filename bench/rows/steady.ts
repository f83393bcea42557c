/** Fixed-rate puts: latency at half of etcd's peak throughput, and goodput at twice the store's own peak. */
import { runOpenLoop } from '../loads/open-loop.js';
import { BackgroundLeases } from './background-leases.js';
import { measureCalls, puts } from './calls.js';
import { CpuMeter } from './cpu-meter.js';
import type { Measured, Row, Setting } from './row.js';

const bestRows = ['put-512-spread', 'put-512-leader'] as const;
const rateNote = 'half of the best rate of puts';
/** A response that takes longer does not count as goodput. */
const uselessMs = 5_000;
/** Long enough for the leases to expire if they are not renewed. */
const overloadMs = 12_000;
const quickOverloadMs = 6_000;

/** Returns the higher throughput of this run's 512-caller put rows. If neither ran, measures the spread one now. */
async function bestRate(setting: Setting, store: 'etcd' | 'quorate'): Promise<number> {
  const known = bestRows.map((row) => setting.earlier(row, store)).filter((rate) => rate !== undefined);
  if (known.length > 0) return Math.max(...known);
  return (await measureCalls(setting, puts, 512, 'spread')).value;
}

export const latencyAtHalf: Row = {
  name: 'put-p99-at-half',
  about: "99th percentile of put latency at half of etcd's peak throughput, open loop, spread over all members",
  unit: 'ms',
  better: 'lower',
  bar: 1,
  quick: true,
  async measure(setting): Promise<Measured> {
    const { cluster, warmUpMs } = setting;
    const store = cluster.kind.name;
    // etcd runs first and records its rate for Quorate. Without etcd, half of Quorate's own peak is used.
    const rate = setting.notes.get(rateNote) ?? (await bestRate(setting, store)) / 2;
    setting.notes.set(rateNote, rate);
    const ms = 2 * setting.ms;
    const cpu = new CpuMeter(setting);
    const { record } = await runOpenLoop({
      ...{ addresses: cluster.addresses, rate, requests: puts, warmUpMs, ms },
      onBegin: () => cpu.begin(),
      onEnd: () => cpu.end(),
    });
    const [p50 = Number.NaN, p99 = Number.NaN, p999 = Number.NaN] = record.latencies.percentiles([0.5, 0.99, 0.999]);
    return {
      value: p99,
      details: { rate, perSecond: record.perSecond, p50, p999, ...cpu.shares },
      failures: record.failureMessages(),
    };
  },
};

export const overload: Row = {
  name: 'overload',
  about: 'puts acknowledged within 5 s at twice the peak throughput, in percent of that peak',
  unit: '%',
  better: 'higher',
  bar: 80,
  absolute: true,
  quick: true,
  async measure(setting): Promise<Measured> {
    const { cluster, warmUpMs, quick } = setting;
    const best = await bestRate(setting, cluster.kind.name);
    const before = await cluster.state();
    const leases = await BackgroundLeases.start(cluster.addresses);
    const cpu = new CpuMeter(setting);
    const { record, refused, offered } = await runOpenLoop({
      ...{ addresses: cluster.addresses, rate: 2 * best, requests: puts, warmUpMs, mayFail: true },
      ms: quick ? quickOverloadMs : overloadMs,
      onBegin: () => cpu.begin(),
      onEnd: () => cpu.end(),
    }).finally(() => leases.stop());
    const after = await cluster.state();
    const useful = record.latencies.countUpTo(uselessMs);
    const elections = Number(after.term) - Number(before.term);
    const [p50 = Number.NaN, p99 = Number.NaN] = record.latencies.percentiles([0.5, 0.99]);
    const failures = record.failureMessages();
    // etcd's elections and lost leases are recorded, but do not fail the run.
    if (cluster.kind.name === 'quorate') {
      if (elections > 0) failures.push(`${elections} elections under overload`);
      if (leases.lost > 0) failures.push(`${leases.lost} leases lost under overload`);
    }
    const shed = Object.fromEntries([...refused].map(([status, count]) => [`status${status}`, count]));
    return {
      value: (100 * useful) / record.seconds / best,
      details: {
        ...{ best, offeredPerSecond: offered / record.seconds, goodPerSecond: useful / record.seconds, p50, p99 },
        ...{ elections, leasesLost: leases.lost, leases: leases.count, ...shed, ...cpu.shares },
      },
      failures,
    };
  },
};
