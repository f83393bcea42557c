/** A cluster that is near its quota keeps accepting writes during and after a rolling upgrade. */
import { expectEqual } from '../../checks.js';
import type { Play } from '../../group.js';
import { NearlyFull } from '../../nearly-full.js';

export async function quota(play: Play): Promise<void> {
  await upgrade(play, 'ordinary', 0.9);
  // The large instances that are registered during the upgrade need more room.
  await upgrade(play, 'large', 0.7);
}

async function upgrade({ versions, checks }: Play, size: 'ordinary' | 'large', share: number): Promise<void> {
  const full = await NearlyFull.start(versions, size, share);
  const { cluster } = full;
  for (const name of cluster.names) {
    await cluster.stop(name);
    cluster.start(name, 'new');
    await cluster.ready(name);
    await checks.check(`${size} instances: after the upgrade of ${name} every member accepts writes`, () =>
      full.expectWritable(),
    );
  }
  await checks.check(`${size} instances: the usage stays below the quota`, async () =>
    expectEqual((await full.usedShare()) <= 1, true),
  );
  await checks.check(`${size} instances: all members have the same state`, () => cluster.expectSameState());
  await cluster.down();
}
