/** 0.2.0 charged large instances less than this version does. Its data must not leave an upgraded cluster full. */
import { expectEqual } from '../../checks.js';
import type { Play } from '../../group.js';
import { NearlyFull } from '../../nearly-full.js';

export async function oldQuota({ versions, checks }: Play): Promise<void> {
  const full = await NearlyFull.start(versions, 'large', 0.9);
  const { cluster } = full;
  await cluster.down();
  await cluster.up('new');
  await checks.check('the instances now exceed the quota', async () => expectEqual((await full.usedShare()) > 1, true));
  await checks.check('every member accepts writes', () => full.expectWritable());
  await checks.check('all members have the same state', () => cluster.expectSameState());
  await cluster.down();
}
