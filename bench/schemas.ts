/**
 * What slow patterns and YAML bombs, one after the other, do to the latency of puts on the same member: slices with and without them in turns.
 * `npm run bench:schemas -- [--pairs N] [--seconds S] [--rate PUTS]`
 */
import { tmpdir } from 'node:os';
import { parseArgs } from 'node:util';
import { connectWith } from '../src/client/client.js';
import { QuorateError } from '../src/client/index.js';
import { yamlBomb } from '../test/content/jobs.js';
import { Cluster } from './cluster/cluster.js';
import { quorate } from './cluster/quorate.js';
import { runOpenLoop } from './loads/open-loop.js';
import { median } from './loads/samples.js';
import { puts } from './rows/calls.js';

const { values } = parseArgs({
  options: {
    pairs: { type: 'string', default: '5' },
    seconds: { type: 'string', default: '8' },
    rate: { type: 'string', default: '500' },
  },
});
const costly = [
  { name: 'prod/slow-pattern', value: `${'a'.repeat(60)}b`, reason: 'CHECK_TOO_COSTLY', longestMs: 0 },
  { name: 'prod/bomb.yaml', value: yamlBomb, reason: 'DOCUMENT_MALFORMED', longestMs: 0 },
];

const cluster = await Cluster.start(quorate, tmpdir());
const addresses = cluster.addresses.slice(0, 1);
const client = connectWith({ endpoints: addresses }, { membersMs: Number.POSITIVE_INFINITY });

async function p99(): Promise<number> {
  const ms = Number(values.seconds) * 1_000;
  const { record } = await runOpenLoop({ addresses, rate: Number(values.rate), requests: puts, warmUpMs: 300, ms });
  if (record.failed > 0) throw new Error(record.complaints().join('; '));
  return record.latencies.percentiles([0.99])[0] ?? Number.NaN;
}

async function publishCostly(until: number): Promise<void> {
  while (performance.now() < until) {
    for (const each of costly) {
      const began = performance.now();
      const answer = await client.config.put(each.name, each.value).catch((error: unknown) => error);
      if (!(answer instanceof QuorateError && answer.reason === each.reason))
        throw new Error(`${each.name}: ${answer}`);
      each.longestMs = Math.max(each.longestMs, performance.now() - began);
    }
  }
}

try {
  await client.config.schemas.put('prod/*', { pattern: '^(a+)+$' });
  await p99();
  const quiet: number[] = [];
  const busy: number[] = [];
  while (busy.length < Number(values.pairs)) {
    quiet.push(await p99());
    const [beside] = await Promise.all([p99(), publishCostly(performance.now() + Number(values.seconds) * 1_000)]);
    busy.push(beside);
  }
  for (const { name, longestMs } of costly) console.log(`${name}: refused after at most ${longestMs.toFixed(0)} ms`);
  console.log(`p99 of a put: ${median(quiet).toFixed(1)} ms alone, ${median(busy).toFixed(1)} ms beside them`);
} finally {
  await client.close();
  await cluster.stop();
}
