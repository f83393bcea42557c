/**
 * A soak test at full load: memory, latency and data size must stay flat once the store has settled. History is kept
 * for a minute instead of an hour, so that it settles within the run.
 *
 *    npm run bench -- endurance [--minutes 10] [--load put] [--callers 512] [--interval 10]
 */
import { tmpdir } from 'node:os';
import { parseArgs } from 'node:util';
import { Cluster } from '../cluster/cluster.js';
import { quorateWith } from '../cluster/quorate.js';
import { runClosedLoop } from '../loads/closed-loop.js';
import type { Record } from '../loads/record.js';
import { operations, prepareCalls } from '../rows/calls.js';
import { bytesOnDisk } from '../rows/disk.js';
import { usage } from '../usage.js';
import { type Sample, trendsOf } from './flatness.js';

const { values } = parseArgs({
  options: {
    minutes: { type: 'string', default: '10' },
    load: { type: 'string', default: 'put' },
    callers: { type: 'string', default: '512' },
    interval: { type: 'string', default: '10' },
    directory: { type: 'string', default: tmpdir() },
  },
});
const warmUpMs = 5_000;
const settings = 'retention: { compaction: 1m, log: 16MiB }';

async function measure(cluster: Cluster, record: Record): Promise<Sample> {
  const { latencies, seconds } = record.take();
  const memory = await Promise.all(
    cluster.members.map(async (member) => (await usage(cluster.pid(member))).residentMiB),
  );
  const data = await Promise.all(cluster.members.map((member) => bytesOnDisk(member.data)));
  const [p50 = Number.NaN, p99 = Number.NaN] = latencies.percentiles([0.5, 0.99]);
  return {
    ...{ perSecond: latencies.count / seconds, p50, p99 },
    ...{ memory: Math.max(...memory), data: Math.max(...data) / 2 ** 20 },
  };
}

function line(after: string, sample: Sample): string {
  const cell = (value: number, digits: number) => value.toFixed(digits).padStart(10);
  const { perSecond, p50, p99, memory, data } = sample;
  return after.padStart(8) + cell(perSecond, 0) + cell(p50, 2) + cell(p99, 2) + cell(memory, 0) + cell(data, 0);
}

async function main(): Promise<number> {
  const operation = operations.find(({ name }) => name === values.load);
  if (!operation) throw new Error(`--load must be one of ${operations.map(({ name }) => name).join(', ')}`);
  const samples: Sample[] = [];
  const cluster = await Cluster.start(quorateWith({ settings }), values.directory);
  try {
    await prepareCalls({ cluster, warmUpMs: 500 });
    const before = await cluster.state();
    console.log(['   after', '         /s    p50 ms    p99 ms    memory      data   (MiB, largest member)'].join(''));
    const began = performance.now();
    let timer: NodeJS.Timeout | undefined;
    let failure: unknown;
    const record = await runClosedLoop({
      ...{ addresses: cluster.addresses, callers: Number(values.callers), requests: operation.requests, warmUpMs },
      ms: Number(values.minutes) * 60_000,
      onBegin: (running) => {
        timer = setInterval(() => {
          measure(cluster, running).then(
            (sample) => {
              samples.push(sample);
              console.log(line(`${Math.round((performance.now() - began) / 1_000)} s`, sample));
            },
            (error: unknown) => {
              failure = error;
            },
          );
        }, Number(values.interval) * 1_000);
      },
      onEnd: () => clearInterval(timer),
    });
    if (failure) throw failure;
    const after = await cluster.state();
    const complaints = record.failureMessages();
    if (after.term !== before.term) complaints.push('a leader was elected during the run');
    const trends = trendsOf(samples);
    for (const { what, middle, last, flat } of trends)
      console.log(
        `${what.padEnd(10)} second third ${middle.toFixed(2)}, last third ${last.toFixed(2)}: ${flat ? 'flat' : 'NOT FLAT'}`,
      );
    for (const complaint of complaints) console.log(`FAILED: ${complaint}`);
    return complaints.length === 0 && trends.every(({ flat }) => flat) ? 0 : 1;
  } finally {
    await cluster.stop();
  }
}

process.exitCode = await main();
