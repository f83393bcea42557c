/**
 * `npm run bench -- --pages N`: what open pages of the console cost under each load. Rates differ from one second to the next by much more than that, so it is
 * not taken from two of them, but counted in the members while they do both.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { type BenchOptions, isNamed, type PageCost } from '../arguments.js';
import { Cluster } from '../cluster/cluster.js';
import { type Load, loads } from '../compare/loads.js';
import { fill } from '../compare/round.js';
import { Profiler } from '../profile/profiler.js';
import { aligned } from '../table.js';
import { type Account, verdictOf } from './account.js';
import { measureRow } from './row.js';

const filesTold = 4;

const percent = (share: number): string => (100 * share).toFixed(2);

export async function measurePages(cost: PageCost, options: BenchOptions): Promise<number> {
  const { pages, worst } = cost;
  const rows = loads.filter(({ name }) => options.only.length === 0 || isNamed(name, options.only));
  if (rows.length === 0) {
    console.error('no row has such a name; --pages N --list tells all');
    return 2;
  }
  const lines = [['', `share of ${pages} pages`, '95 %', '']];
  let code = 0;
  for (const load of rows) {
    try {
      const { share, files } = await onFreshCluster(load, cost, options);
      const most = files.slice(0, filesTold).map(([file, part]) => `${path.basename(file)} ${percent(part)}`);
      console.error(`${load.name.padEnd(20)} ${percent(share.middle)} %: ${most.join(', ')}`);
      const verdict = verdictOf(share, worst);
      if (verdict !== 'within') code = 1;
      lines.push([
        ...[load.name, `${percent(share.middle)} %`, `${percent(share.low)}–${percent(share.high)}`],
        verdict === 'undecided' ? 'not known: give more --seconds' : `${verdict} ${worst} %`,
      ]);
    } catch (error) {
      code = 1;
      lines.push([load.name, '', '', `failed: ${error instanceof Error ? error.message : String(error)}`]);
    }
  }
  console.log(`\n${aligned(lines)}`);
  return code;
}

async function onFreshCluster(load: Load, cost: PageCost, options: BenchOptions): Promise<Account> {
  const directory = await mkdtemp(path.join(options.directory ?? tmpdir(), 'bench-pages-'));
  const profiler = new Profiler(directory);
  let cluster: Cluster | undefined;
  try {
    cluster = await Cluster.start(profiler.quorateWith({ encrypts: options.tls }), directory);
    await fill(cluster);
    return await measureRow(cluster, profiler, load, cost, options.seconds * 1_000);
  } finally {
    await cluster?.stop();
    await rm(directory, { recursive: true, force: true });
  }
}
