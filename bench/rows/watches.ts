/** The latency from a change to its watchers. */
import { setTimeout as delay } from 'node:timers/promises';
import { type FanOut, WatchedChanges } from '../loads/watched-changes.js';
import { CpuMeter } from './cpu-meter.js';
import type { Measured, Row, Setting } from './row.js';

export const fanOuts: readonly (FanOut & { readonly name: string; readonly about: string })[] = [
  {
    name: 'watch-1000-one-key',
    about: 'from a change to each of 1,000 watchers of one key, a stream for each, 100 changes/s: 99th percentile',
    plan: { streams: 1_000, streamsPerConnection: 84, watchesPerStream: 1, keyOf: () => 0 },
    ...{ keys: 1, watchersOfKey: 1_000, changesPerSecond: 100 },
  },
  {
    name: 'watch-10000-keys',
    about:
      'from a change to its watcher, 10,000 watchers of 10,000 keys on 100 streams, 1,000 changes/s: 99th percentile',
    plan: { streams: 100, streamsPerConnection: 10, watchesPerStream: 100, keyOf: (watch) => watch },
    ...{ keys: 10_000, watchersOfKey: 1, changesPerSecond: 1_000 },
  },
];

export const watches: readonly Row[] = fanOuts.map((fanOut) => ({
  name: fanOut.name,
  about: fanOut.about,
  unit: 'ms',
  better: 'lower',
  bar: 0.5,
  quick: true,
  measure: (setting) => measure(setting, fanOut),
}));

async function measure(setting: Setting, fanOut: FanOut): Promise<Measured> {
  const { cluster, ms, warmUpMs } = setting;
  const changes = await WatchedChanges.open(cluster.addresses, fanOut);
  const cpu = new CpuMeter(setting);
  try {
    changes.begin();
    await delay(warmUpMs);
    changes.measureFromNow();
    await cpu.begin();
    await delay(ms);
    await cpu.end();
    const failures = await changes.end();
    const { told, delays } = changes.watchers;
    const [p50 = Number.NaN, p99 = Number.NaN, p999 = Number.NaN] = delays.percentiles([0.5, 0.99, 0.999]);
    return { value: p99, details: { p50, p999, told, changes: changes.count, ...cpu.shares }, failures };
  } finally {
    changes.close();
  }
}
