/**
 * Simulates lost files: a member restarts without some or all of its newest synced writes, and its disk reports the
 * loss.
 */
import type { Random } from '../../src/base/random.js';
import { majority } from '../../src/core/raft/quorum.js';
import type { Faults } from './faults.js';
import type { SimMember } from './members.js';
import { mayLoseData } from './operators.js';
import type { Roster } from './roster.js';
import type { World } from './world.js';

/** The parameters of a seed with data loss. */
export interface Losing {
  readonly everyMs: number;
  /** Whether a majority loses data at the end of the run. */
  readonly most: boolean;
}

/** Returns undefined for most seeds. */
export function drawLosing(random: Random): Losing | undefined {
  if (random() >= 0.3) return undefined;
  return { everyMs: 300 * 20 ** random(), most: random() < 0.15 };
}

/** More writes than a simulated disk can undo, so all are lost. */
const allWrites = 1_000;
/** Covers the elections for which a member waits for intact peers, on the slowest clock. */
const rejectionMs = 20_000;

export class Losses {
  private readonly random: Random;
  /** The members that have stopped as unrecoverable. */
  private readonly refused = new Set<SimMember>();
  private most = false;

  constructor(
    private readonly world: World,
    readonly losing: Losing,
    private readonly roster: Roster,
    private readonly faults: Faults,
    private readonly changesMembership: boolean,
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

  /** A member may stop as unrecoverable only if no majority is intact. */
  onUnrecoverable(member: SimMember): void {
    this.refused.add(member);
    if (!this.most)
      this.world.violated('losses', `member ${member.id} stopped as unrecoverable although a majority is intact`);
  }

  /** Makes a majority lose data at once. Every affected member must stop instead of serving. */
  async loseMajority(): Promise<void> {
    const { world, roster, faults } = this;
    const { members } = roster;
    this.most = true;
    const count =
      majority(members.length) + Math.floor(this.random() * (members.length - majority(members.length) + 1));
    const first = Math.floor(this.random() * members.length);
    const struck = members.filter((_, i) => (i + members.length - first) % members.length < count);
    for (const member of struck) member.loseNewestWrites(this.writes());
    faults.heal(new Set());
    await world.advance(world.now + rejectionMs, () => struck.every((member) => this.refused.has(member)));
    const missing = struck.filter((member) => !this.refused.has(member)).map(({ id }) => id);
    if (missing.length > 0)
      world.violated('losses', `a majority lost data, but members ${missing.join()} did not report it`);
  }

  private strike(): void {
    const { members } = this.roster;
    const member = members[Math.floor(this.random() * members.length)];
    if (!member || member.lost) return;
    // A member that has never participated cannot tell that from data loss, so it cannot help others recover.
    const lacking = members.filter((other) => other === member || !other.isIntact || other.lacksData).length;
    const allowed = this.changesMembership
      ? mayLoseData(member, this.roster)
      : members.length - lacking >= majority(members.length);
    if (allowed) member.loseNewestWrites(this.writes());
  }

  private writes(): number {
    return this.random() < 0.15 ? allWrites : 1 + Math.floor(this.random() ** 2 * 100);
  }
}
