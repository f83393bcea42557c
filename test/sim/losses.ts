/** Files that are lost: the newest synced writes of a member are gone when it starts again, or all of them, and its disk tells so. */
import type { Random } from '../../src/base/random.js';
import { majority } from '../../src/core/raft/quorum.js';
import type { Faults } from './faults.js';
import type { Fleet } from './fleet.js';
import type { SimMember } from './members.js';
import { mayLoseData } from './operators.js';
import type { World } from './world.js';

/** What a seed is like whose members lose files. */
export interface Losing {
  readonly everyMs: number;
  /** At the end so many lose data that no majority has everything. */
  readonly most: boolean;
}

/** Undefined in most seeds. */
export function drawLosing(random: Random): Losing | undefined {
  if (random() >= 0.3) return undefined;
  return { everyMs: 300 * 20 ** random(), most: random() < 0.15 };
}

/** As far back as a disk remembers. */
const allWrites = 1_000;
/** Elections that a member waits for others who have lost nothing, on the slowest clocks. */
const refusalMs = 20_000;

export class Losses {
  private readonly random: Random;
  /** Of those that have lost data at the end. */
  private readonly refused = new Set<SimMember>();
  private most = false;

  constructor(
    private readonly world: World,
    readonly losing: Losing,
    private readonly fleet: Fleet,
    private readonly faults: Faults,
    private readonly reshaping: boolean,
  ) {
    this.random = world.random('losses');
    const next = (): void => {
      world.after(-Math.log(1 - this.random()) * losing.everyMs, world.always, () => {
        if (faults.over) return;
        this.strike();
        next();
      });
    };
    next();
  }

  /** It refuses to go on: right only when no majority has everything. */
  onUnrecoverable(member: SimMember): void {
    this.refused.add(member);
    if (!this.most) this.world.violated('losses', `member ${member.id} gives up, and a majority has lost nothing`);
  }

  /** A majority loses data at once: whoever did must refuse, and nobody may serve as if nothing had happened. */
  async ofMost(): Promise<void> {
    const { world, fleet, faults } = this;
    const { members } = fleet;
    this.most = true;
    const count =
      majority(members.length) + Math.floor(this.random() * (members.length - majority(members.length) + 1));
    const first = Math.floor(this.random() * members.length);
    const struck = members.filter((_, i) => (i + members.length - first) % members.length < count);
    for (const member of struck) member.loseEnd(this.writes());
    faults.heal(new Set());
    await world.advance(world.now + refusalMs, () => struck.every((member) => this.refused.has(member)));
    const missing = struck.filter((member) => !this.refused.has(member)).map(({ id }) => id);
    if (missing.length > 0)
      world.violated('losses', `members ${missing.join()} have lost data like most others, and do not say so`);
  }

  private strike(): void {
    const { members } = this.fleet;
    const member = members[Math.floor(this.random() * members.length)];
    if (!member || member.lost) return;
    // One that has not taken part yet cannot tell that from having forgotten it, so it is not one of those who can make others whole.
    const lacking = members.filter((other) => other === member || !other.isWhole || other.lacksData).length;
    const allowed = this.reshaping
      ? mayLoseData(member, this.fleet)
      : members.length - lacking >= majority(members.length);
    if (allowed) member.loseEnd(this.writes());
  }

  private writes(): number {
    return this.random() < 0.15 ? allWrites : 1 + Math.floor(this.random() ** 2 * 100);
  }
}
