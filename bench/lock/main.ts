/** Measures a lock's handovers per second, beside etcd's lock on etcd. bench/README.md has the method. */
import assert from 'node:assert';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { temporaryDirectory } from '../../src/testing/cleanup.js';
import { median } from '../../test/support/median.js';
import { parseInteger } from '../arguments.js';
import { Cluster } from '../cluster/cluster.js';
import { quorate } from '../cluster/quorate.js';
import { choose, commonOptions, measureRounds } from '../compare/client-programs.js';
import { aligned } from '../table.js';
import { type Contender, etcdContender, quorateContender } from './contenders.js';

const contenders = 10;
const warmUpMs = 10_000;
const roundMs = 3_000;
const rows = [
  { name: 'new-lease', reusesLease: false },
  { name: 'one-lease', reusesLease: true },
];

const usageText = `npm run bench -- lock [options]
  --only ROWS   how etcd's contenders get their leases: ${rows.map(({ name }) => name).join(', ')}
  --rounds N    alternating rounds of each row (default 5)`;

const { only, help } = commonOptions;
const { values } = parseArgs({ options: { only, help, rounds: { type: 'string' } } });
const { chosen, other } = choose(values, rows, usageText);
const rounds = parseInteger('rounds', values.rounds) ?? 5;

async function handoversPerSecond(all: readonly Contender[], ms = roundMs): Promise<number> {
  const start = performance.now();
  let [holders, handovers] = [0, 0];
  const contend = async (contender: Contender): Promise<void> => {
    while (performance.now() - start < ms) {
      const release = await contender.lock();
      assert.equal(++holders, 1, 'two contenders hold the lock');
      await nextTurn();
      holders--;
      handovers++;
      await release();
    }
  };
  await Promise.all(all.map(contend));
  return (1_000 * handovers) / (performance.now() - start);
}

async function warmedUp({ addresses }: Cluster, open: (address: string) => Contender): Promise<Contender[]> {
  const all = Array.from({ length: contenders }, (_, n) => open(addresses[n % addresses.length] ?? ''));
  await handoversPerSecond(all, warmUpMs);
  return all;
}

const directory = temporaryDirectory('bench-lock-');
const clusters = [await Cluster.start(other, directory), await Cluster.start(quorate, directory)] as const;
const own = await warmedUp(clusters[1], quorateContender);
const lines = [['handovers/s', `etcd ${other.version()}`, 'Quorate', 'ratio (range)']];
for (const { name, reusesLease } of chosen) {
  const etcd = await warmedUp(clusters[0], (address) => etcdContender(address, reusesLease));
  const { theirs, ours } = await measureRounds(rounds, etcd, own, (all) => handoversPerSecond(all));
  const ratios = ours.map((rate, round) => rate / (theirs[round] ?? Number.NaN));
  const [middle, low, high] = [median(ratios), Math.min(...ratios), Math.max(...ratios)].map((n) => n.toFixed(2));
  lines.push([name, median(theirs).toFixed(0), median(ours).toFixed(0), `${middle} (${low} to ${high})`]);
  for (const each of etcd) each.close();
}
console.log(aligned(lines));
await Promise.all(own.map((each) => each.close()));
for (const cluster of clusters) await cluster.stop();
