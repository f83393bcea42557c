/** In some seeds, disks fill up and empty again, so that members step aside and return amid the other faults. */
import type { Faults } from './faults.js';
import type { Roster } from './roster.js';
import type { World } from './world.js';

const share = 0.25;
const [fullBytes, roomyBytes] = [200 * 2 ** 20, 2 ** 39];

/** Returns whether this seed has full disks. */
export function fillDisks(world: World, roster: Roster, faults: Faults): boolean {
  const random = world.random('full disks');
  const next = (): void =>
    world.after(random() * 3_000, world.always, () => {
      for (const { platter } of roster.all)
        platter.inner.freeBytes = !faults.over && random() < 0.35 ? fullBytes : roomyBytes;
      if (!faults.over) next();
    });
  const isDrawn = random() < share;
  if (isDrawn) next();
  return isDrawn;
}
