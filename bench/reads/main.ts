/** Measures how long large reads hold a member's main thread, in each protocol. Exits with 1 if a stall is too long. */
import { parseArgs } from 'node:util';
import { until } from 'quorate/testing';
import { present } from '../../src/base/assert.js';
import { TestCluster } from '../../test/support/cluster.js';
import { isNamed, parseInteger } from '../arguments.js';
import { fill } from './data.js';
import { type Row, rows } from './rows.js';

/** A quarter of the default election timeout. */
const maxStallMs = 250;

const usageText = `npm run bench -- reads [options]
  --only row,row   run only these rows; a name may end in *
  --readers N      concurrent readers, each with its own connection (default 20)
  --instances N    how many instances, and keys, share the 26 MB (default 1600, the fewest that can)

${rows.map(({ name }) => `  ${name}`).join('\n')}`;

const { values } = parseArgs({
  options: {
    only: { type: 'string', default: '*' },
    readers: { type: 'string' },
    instances: { type: 'string' },
    help: { type: 'boolean', default: false },
  },
});
const readers = parseInteger('readers', values.readers) ?? 20;

/** Returns the longest turn and the CPU time since the previous call. */
async function takeStall(cluster: TestCluster): Promise<{ stallMs: number; cpuMs: number }> {
  const from = cluster.output('n1').length;
  process.kill(cluster.pid('n1'), 'SIGUSR2');
  const report = () => /stall (\d+) of (\d+) ms/.exec(cluster.output('n1').slice(from)) ?? undefined;
  const [, stallMs, cpuMs] = await until('the member reports its longest turn', report, 120_000);
  return { stallMs: Number(stallMs), cpuMs: Number(cpuMs) };
}

async function measure(cluster: TestCluster, { name, connect }: Row): Promise<boolean> {
  // Node accepts one connection per turn, which would spread out the requests of new connections.
  const reads = await Promise.all(Array.from({ length: readers }, (_, n) => connect(cluster.member('n1'), n)));
  await takeStall(cluster);
  const results = await Promise.allSettled(reads.map((read) => read()));
  const { stallMs, cpuMs } = await takeStall(cluster);
  const bytes = Math.max(0, ...results.map((each) => (each.status === 'fulfilled' ? each.value : 0)));
  const failures = results.flatMap((each) => (each.status === 'rejected' ? String(each.reason).slice(0, 120) : []));
  const cells = [`${(bytes / 1e6).toFixed(1)} MB`, `${stallMs} ms`, `${cpuMs} ms`].map((cell) => cell.padStart(10));
  console.log(name.padEnd(22), ...cells, failures.length > 0 ? ` ${failures.length} failed: ${failures[0]}` : '');
  return stallMs <= maxStallMs;
}

async function main(): Promise<number> {
  const settings = 'apollo: { enabled: true }';
  const cluster = await TestCluster.prepare({
    members: 1,
    timers: 'patient',
    dns: true,
    nacos: true,
    xds: true,
    settings,
  });
  try {
    cluster.boot('n1', { preload: new URL('stall-probe.mjs', import.meta.url) });
    await cluster.leader();
    await fill(
      present(cluster.endpoints[0], 'the cluster has a member'),
      parseInteger('instances', values.instances) ?? 1_600,
    );
    console.log('row'.padEnd(22), ...['response', 'stall', 'CPU time'].map((cell) => cell.padStart(10)));
    let exitCode = 0;
    for (const row of rows)
      if (isNamed(row.name, values.only.split(',')) && !(await measure(cluster, row))) exitCode = 1;
    return exitCode;
  } finally {
    await cluster.stop();
  }
}

if (values.help) console.log(usageText);
else process.exitCode = await main();
