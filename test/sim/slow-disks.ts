/**
 * In some seeds, all disks become so slow that a sync exceeds the election timeout. This happens once during the
 * faults, and again after healing, when the leader must stay in place and serve every request (liveness.ts).
 */
import type { Random } from '../../src/base/random.js';
import type { Faults } from './faults.js';
import { tickMs } from './members.js';
import type { Roster } from './roster.js';
import type { Swarm } from './swarm.js';
import type { World } from './world.js';

const share = 0.25;

export class SlowDisks {
  /** Whether this seed has slow disks. */
  readonly drawn: boolean;
  readonly electionMs: number;
  private readonly random: Random;
  private times = 0;

  constructor(
    private readonly world: World,
    swarm: Swarm,
    private readonly roster: Roster,
    faults: Faults,
  ) {
    this.random = world.random('slow disks');
    this.electionMs = swarm.electionTicks * tickMs;
    this.drawn = this.random() < share;
    if (!this.drawn) return;
    const lasts = this.electionMs * (5 + this.random() * 15);
    world.after(this.random() * swarm.faultyMs, world.always, () => {
      if (faults.over) return;
      this.begin();
      world.after(lasts, world.always, () => {
        // Do not end the second slow period if it has already started.
        if (this.times === 1) this.end();
      });
    });
  }

  begin(): void {
    this.times++;
    const syncMs = this.electionMs * (1.5 + this.random() * 1.5);
    this.world.trace.note('all disks are slow', '', Math.round(syncMs));
    for (const { platter } of this.roster.all) platter.slowSyncMs = syncMs;
  }

  end(): void {
    this.world.trace.note('all disks are fast again', '', 0);
    for (const { platter } of this.roster.all) platter.slowSyncMs = 0;
  }
}
