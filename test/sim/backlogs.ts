/** In some seeds, members report that they cannot keep up with new connections, which extends some leases. */
import type { Faults } from './faults.js';
import type { Roster } from './roster.js';
import type { World } from './world.js';

const share = 0.25;

/** Returns whether this seed has such reports. */
export function reportBacklogs(world: World, roster: Roster, faults: Faults): boolean {
  const random = world.random('backlogs');
  const next = (): void =>
    world.after(random() * 4_000, world.always, () => {
      if (faults.over) return;
      const members = [...roster.all];
      const member = members[Math.floor(random() * members.length)];
      if (member) world.after(0, member.scope, () => member.replica?.reportOverload());
      next();
    });
  const isDrawn = random() < share;
  if (isDrawn) next();
  return isDrawn;
}
