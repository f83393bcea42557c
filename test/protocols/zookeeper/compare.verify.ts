/**
 * Runs the same random rounds on real ZooKeeper and on three members. ZOOKEEPER_ROUNDS sets the number of rounds and
 * ZOOKEEPER_SEED the first seed.
 */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { TestCluster } from '../../support/cluster.js';
import { RandomRound, recordedRound } from './random-round.js';
import { missingZooKeeper, RealZooKeeper } from './real-zookeeper.js';

const rounds = Number(process.env.ZOOKEEPER_ROUNDS ?? 60);
const first = Number(process.env.ZOOKEEPER_SEED ?? 1);
const steps = 100;

if (missingZooKeeper) console.warn(missingZooKeeper);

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

  test.each(Array.from({ length: rounds }, (_, at) => first + at))('seed %i', async (seed) => {
    const play = ({ endpoints }: { endpoints: string[] }) => new RandomRound(endpoints, seed).play(steps);
    const [theirs, ours] = await Promise.all([play(real), play(cluster)]);
    expect(ours.lines).toEqual(theirs.lines);
    const late = ours.eventsBefore.filter((events, at) => events < (theirs.eventsBefore[at] ?? 0));
    expect(late, 'replies that overtook an event').toEqual([]);
  });
});
