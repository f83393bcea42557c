/**
 * What a hundred wrong passwords a second do to the latency of puts: slices with and without them in turns, on one cluster with users.
 * `npm run bench:logins -- [--pairs N] [--seconds S] [--rate PUTS] [--names N]`
 */
import { tmpdir } from 'node:os';
import { parseArgs } from 'node:util';
import { Code } from '../src/base/errors.js';
import { authService } from '../src/proto/auth.js';
import { Cluster } from './cluster/cluster.js';
import { quorateWith } from './cluster/quorate.js';
import { estimate } from './compare/statistics.js';
import { openAll } from './driver/connection.js';
import { prefixed } from './driver/frames.js';
import { runOpenLoop } from './loads/open-loop.js';
import { median } from './loads/samples.js';
import { puts } from './rows/calls.js';

const guessesPerSecond = 100;
const worst = 1.2;

const { values } = parseArgs({
  options: {
    pairs: { type: 'string', default: '8' },
    // Long enough for every member to collect its garbage: else a p99 tells whether that fell into the slice.
    seconds: { type: 'string', default: '15' },
    rate: { type: 'string', default: '1000' },
    names: { type: 'string', default: '1' },
  },
});
const guesses = { sent: 0, hashed: 0 };

async function p99Of({ addresses }: Cluster, ms = Number(values.seconds) * 1_000): Promise<number> {
  const { record } = await runOpenLoop({ addresses, rate: Number(values.rate), requests: puts, warmUpMs: 300, ms });
  if (record.failed > 0) throw new Error(record.complaints().join('; '));
  return record.latencies.percentiles([0.99])[0] ?? Number.NaN;
}

async function p99WhileGuessing(cluster: Cluster): Promise<number> {
  const connections = await openAll(cluster.addresses);
  const statuses: Promise<number>[] = [];
  const began = performance.now();
  const timer = setInterval(() => {
    while (statuses.length < ((performance.now() - began) * guessesPerSecond) / 1_000) {
      const n = guesses.sent++;
      const connection = connections[n % connections.length];
      const guess = { user: `root${n % Number(values.names) || ''}`, password: `guess ${n}` };
      const message = prefixed(authService.login.request.encode(guess));
      statuses.push(
        new Promise((onEnd) => connection?.call(authService.login.path, message, { onMessage() {}, onEnd })),
      );
    }
  }, 1_000 / guessesPerSecond);
  const p99 = await p99Of(cluster).finally(() => clearInterval(timer));
  for (const status of await Promise.all(statuses)) {
    if (status === Code.UNAUTHENTICATED) guesses.hashed++;
    else if (status !== Code.RESOURCE_EXHAUSTED) throw new Error(`a wrong password was answered with status ${status}`);
  }
  for (const connection of connections) connection.close();
  return p99;
}

const cluster = await Cluster.start(quorateWith({ hasUsers: true }), tmpdir());
try {
  await p99Of(cluster, 15_000);
  const pairs: { readonly quiet: number; readonly guessing: number }[] = [];
  while (pairs.length < Number(values.pairs)) {
    const pair =
      pairs.length % 2 === 0
        ? { quiet: await p99Of(cluster), guessing: await p99WhileGuessing(cluster) }
        : { guessing: await p99WhileGuessing(cluster), quiet: await p99Of(cluster) };
    pairs.push(pair);
    console.error(`p99 ${pair.quiet.toFixed(1)} ms, with guesses ${pair.guessing.toFixed(1)} ms`);
  }
  const { middle, low, high } = estimate(pairs.map(({ quiet, guessing }) => Math.log(guessing / quiet)));
  const ratio = (log: number): string => Math.exp(log).toFixed(2);
  console.log(`p99 of a put without guesses: ${median(pairs.map(({ quiet }) => quiet)).toFixed(1)} ms`);
  console.log(`with them: ${ratio(middle)} of that (${ratio(low)} to ${ratio(high)}); at most ${worst} is asked`);
  console.log(`${guesses.hashed} of ${guesses.sent} wrong passwords were hashed`);
  process.exitCode = Math.exp(middle) > worst ? 1 : 0;
} finally {
  await cluster.stop();
}
