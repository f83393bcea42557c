/**
 * All disks become slow together, in a share of the seeds: a sync takes longer than an election timeout. It happens for a while amid the faults, and once more
 * when all else is repaired: then nobody may lose its office for it, and everything is answered (liveness.ts).
 */
import type { Random } from '../../src/base/random.js';
import type { Faults } from './faults.js';
import type { Fleet } from './fleet.js';
import { tickMs } from './members.js';
import type { Swarm } from './swarm.js';
import type { World } from './world.js';

const share = 0.25;

export class SlowDisks {
  /** Whether the seed is about them. */
  readonly drawn: boolean;
  readonly electionMs: number;
  private readonly random: Random;
  private times = 0;

  constructor(
    private readonly world: World,
    swarm: Swarm,
    private readonly fleet: Fleet,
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
        // The second time may have begun, and is not this one's to end.
        if (this.times === 1) this.end();
      });
    });
  }

  begin(): void {
    this.times++;
    const syncMs = this.electionMs * (1.5 + this.random() * 1.5);
    this.world.trace.note('all disks are slow', '', Math.round(syncMs));
    for (const { platter } of this.fleet.all) platter.slowSyncMs = syncMs;
  }

  end(): void {
    this.world.trace.note('the disks are well again', '', 0);
    for (const { platter } of this.fleet.all) platter.slowSyncMs = 0;
  }
}
