/** The members of a release are killed under writes, with one trailing. All three then start with this version. */
import * as z from 'zod';
import { MIN_LEVEL } from '../../../../src/base/levels.js';
import { expectEqual } from '../../checks.js';
import type { Play } from '../../group.js';
import { crash } from './crash.js';
import { expectWritten } from './writers.js';

const Status = z.object({ members: z.array(z.object({ level: z.number() })), alarms: z.array(z.unknown()) });

export async function killed({ versions, checks }: Play): Promise<void> {
  const { cluster, acknowledged } = await crash(versions, 'killed');
  try {
    await cluster.up('new');
    for (const name of cluster.names)
      await checks.check(`${name} has every acknowledged write`, () => expectWritten(cluster, name, acknowledged));
    await checks.check('every member accepts a write', async () => {
      for (const name of cluster.names)
        await cluster.cliOrThrow('new', `config put load/${name} after`, cluster.address(name));
    });
    await checks.check(
      `every member is at feature level ${MIN_LEVEL}, with the same state hash and no alarm`,
      async () => {
        await cluster.expectSameState();
        const status = Status.parse(JSON.parse(await cluster.cliOrThrow('new', 'status --json --timeout 60s')));
        expectEqual(status, { members: cluster.names.map(() => ({ level: MIN_LEVEL })), alarms: [] }, 'the status');
      },
    );
  } finally {
    await cluster.down();
  }
}
