/** One load on one cluster, first without pages and then with them. */
import type { PageCost } from '../arguments.js';
import type { Cluster } from '../cluster/cluster.js';
import type { Load } from '../compare/loads.js';
import { OpenPages } from '../compare/pages.js';
import type { CpuProfile } from '../profile/cpu-profile.js';
import type { Profiler } from '../profile/profiler.js';
import { type Account, accountOf, verdictOf } from './account.js';

/** What the load makes members do more seldom than this is counted for the pages. */
const withoutMs = 4_000;
/** After the pages have loaded: until the members have seen how many changes come, and tell of them at their pace. */
const settleMs = 2_000;
/** A row without a verdict is measured once more, so many times as long, and only that counts. */
const longerBy = 4;
/** Between samples: so that even short work of the load is seen, and so that the samples themselves take little. */
const fineMicroseconds = 100;
const lightMicroseconds = 1_000;

/** @throws Error when a call or a page has failed */
export async function measureRow(
  cluster: Cluster,
  profiler: Profiler,
  load: Load,
  { pages: count, worst }: PageCost,
  ms: number,
): Promise<Account> {
  const session = await load.open(cluster);
  const failures = new Set<string>();
  const runFor = async (leastMs: number): Promise<void> => {
    for (const end = performance.now() + leastMs; performance.now() < end; )
      for (const sentence of (await session.run()).failures) failures.add(sentence);
  };
  const profiled = async (leastMs: number, samplingMicroseconds: number): Promise<CpuProfile[]> => {
    await Promise.all(cluster.members.map((member) => profiler.begin(cluster, member, samplingMicroseconds)));
    await runFor(leastMs);
    await Promise.all(cluster.members.map((member) => profiler.end(cluster, member)));
    return Promise.all(cluster.members.map(async (member) => (await profiler.take(cluster, member)).profile));
  };
  let pages: OpenPages | undefined;
  try {
    const { term } = await cluster.state();
    const without = await profiled(withoutMs, fineMicroseconds);
    pages = await OpenPages.open(cluster.addresses, count);
    await runFor(settleMs);
    let account = accountOf(without, await profiled(ms, lightMicroseconds));
    if (verdictOf(account.share, worst) === 'undecided')
      account = accountOf(without, await profiled(longerBy * ms, lightMicroseconds));
    for (const sentence of pages.failures) failures.add(sentence);
    if ((await cluster.state()).term !== term) failures.add('another leader was elected meanwhile');
    if (failures.size > 0) throw new Error([...failures].join('; '));
    return account;
  } finally {
    pages?.close();
    await session.close();
  }
}
