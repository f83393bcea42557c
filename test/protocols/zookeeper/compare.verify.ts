/** Runs the same random rounds on real ZooKeeper and on three members. */
import { setTimeout as pause } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { TestCluster } from '../../support/cluster.js';
import { chosenSeeds, noteReplay, seedRange } from '../../support/seeds.js';
import { until } from '../../support/until.js';
import { Mode } from './calls.js';
import { Client } from './client.js';
import { RandomRound, recordedRound } from './random-round.js';
import { missingZooKeeper, RealZooKeeper } from './real-zookeeper.js';

const seeds = chosenSeeds(seedRange(1, 60));
const steps = 100;

if (missingZooKeeper) console.warn(missingZooKeeper);

interface Quiet {
  readonly timeoutMs: number;
  readonly quietMs: number;
  readonly holdsLock: boolean;
}

/**
 * Changes a node that a quiet client watches, and returns the event's delay. The client never pings, so an event that
 * waits for a ping never arrives.
 */
async function eventDelayMs(endpoints: readonly string[], { timeoutMs, quietMs, holdsLock }: Quiet): Promise<number> {
  const writer = await Client.openWithRetry(endpoints[0] ?? '', { timeoutMs: 40_000 });
  const watcher = await Client.openWithRetry(endpoints.at(-1) ?? '', { timeoutMs });
  const path = `/quiet-${watcher.terms.id}`;
  try {
    if (holdsLock) await watcher.must('create', `${path}-lock`, { mode: Mode.ephemeral });
    await watcher.request('exists', path, { watch: true });
    await pause(quietMs);
    const changedAt = performance.now();
    await writer.must('create', path, { mode: Mode.ephemeral });
    await until('the event arrives', () => watcher.events.length > 0, timeoutMs, 1);
    expect(watcher.events).toEqual([`created ${path}`]);
    return Math.round(performance.now() - changedAt);
  } finally {
    await Promise.all([writer.wire.close(), watcher.wire.close()]);
  }
}

describe.skipIf(missingZooKeeper)('comparison with real ZooKeeper', () => {
  let real: RealZooKeeper;
  let cluster: TestCluster;
  beforeAll(async () => {
    real = await RealZooKeeper.start(1);
    cluster = await TestCluster.start({ timers: 'default' });
  });
  afterAll(() => Promise.all([real?.stop(), cluster?.stop()]));

  test('the recorded round matches its responses (`-- -u` records it again)', async () => {
    const { lines } = await new RandomRound(real.endpoints, recordedRound.seed).play(recordedRound.steps);
    await expect(`${lines.join('\n')}\n`).toMatchFileSnapshot(recordedRound.file);
  });

  test.each(seeds)('seed %i', async (seed) => {
    noteReplay(() => `SEED=${seed} npm run verify -- zookeeper compare`);
    const play = ({ endpoints }: { endpoints: string[] }) => new RandomRound(endpoints, seed).play(steps);
    const [theirs, ours] = await Promise.all([play(real), play(cluster)]);
    expect(ours.lines).toEqual(theirs.lines);
    const late = ours.eventsBefore.filter((events, at) => events < (theirs.eventsBefore[at] ?? 0));
    expect(late, 'replies that overtook an event').toEqual([]);
  });

  test('a quiet client gets its watch event without a ping, with or without a lock', async () => {
    const cases = [
      { timeoutMs: 6_000, quietMs: 4_000 },
      { timeoutMs: 30_000, quietMs: 12_000 },
      { timeoutMs: 30_000, quietMs: 25_000 },
    ].flatMap((times) => [false, true].map((holdsLock) => ({ ...times, holdsLock })));
    const rows = await Promise.all(
      cases.map(async (quiet) => {
        const delays = [real, cluster].map(({ endpoints }) => eventDelayMs(endpoints, quiet));
        const [zookeeperMs = 0, quorateMs = 0] = await Promise.all(delays);
        return { ...quiet, zookeeperMs, quorateMs };
      }),
    );
    console.table(rows);
    // The margin only tells a consensus round on a busy host from a ping interval.
    expect(rows.filter(({ zookeeperMs, quorateMs }) => quorateMs > zookeeperMs + 1_000)).toEqual([]);
  });
});
