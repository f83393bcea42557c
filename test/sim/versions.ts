/**
 * In some seeds, members run different versions and are upgraded or downgraded one by one under load. Each feature
 * level applies the log differently, so a member at the wrong level diverges.
 */
import { MIN_LEVEL } from '../../src/base/levels.js';
import { limits } from '../../src/base/limits.js';
import type { Random } from '../../src/base/random.js';
import type { Bounds, BoundsAt } from '../../src/core/machine/bounds.js';
import type { SimMember } from './members.js';
import type { Roster } from './roster.js';
import type { World } from './world.js';

export interface VersionMix {
  /** The highest feature levels that the oldest and the newest version support. */
  readonly oldest: number;
  readonly newest: number;
  /** Mean milliseconds between two version changes, and between two requests to raise the feature level. */
  readonly changeMs: number;
  readonly askMs: number;
  /** The leader raises the level automatically once all members have supported it for this long. */
  readonly waitMs: number;
}

/** A simulated product version. */
export interface Build {
  readonly knownLevel: number;
  readonly boundsAt: BoundsAt;
  readonly levelWaitMs: number;
  /** Returns the version to start if the data directory requires a newer one. */
  later(): Build;
}

/** Returns undefined for most seeds, in which all members run the current version. */
export function drawVersionMix(random: Random): VersionMix | undefined {
  if (random() >= 0.3) return undefined;
  const oldest = random() < 0.7 ? MIN_LEVEL : MIN_LEVEL + 1;
  return {
    oldest,
    newest: random() < 0.7 ? oldest + 1 : oldest + 2,
    changeMs: 200 * 10 ** random(),
    askMs: random() < 0.7 ? 500 * 10 ** random() : Number.POSITIVE_INFINITY,
    waitMs: random() < 0.5 ? 300 * 10 ** random() : Number.POSITIVE_INFINITY,
  };
}

/** The limits of each feature level, from the minimum on. */
const bounds: readonly Bounds[] = [
  limits,
  { ...limits, scrubsPerEntry: 50, keptVersions: 3 },
  { ...limits, scrubsPerEntry: 25, keptVersions: 2 },
  { ...limits, scrubsPerEntry: 70, keptVersions: 4 },
];

export class Versions {
  private readonly random: Random;
  private over = false;

  constructor(
    private readonly world: World,
    private readonly mixture: VersionMix,
    private readonly roster: Roster,
  ) {
    this.random = world.random('versions');
    this.often(mixture.changeMs, () => this.change());
    this.often(mixture.askMs, () => this.ask());
  }

  get newest(): number {
    return this.mixture.newest;
  }

  /** Gives a new host the oldest or the newest version. */
  install(member: SimMember): void {
    member.build = this.build(this.over || this.random() < 0.3 ? this.newest : this.mixture.oldest);
  }

  /** Ends the version changes and upgrades every member. */
  finish(): void {
    this.over = true;
    for (const member of this.roster.all) this.give(member, this.newest);
  }

  /** Asks a random member to raise the feature level. */
  ask(): void {
    const up = this.roster.members.filter((member) => member.up);
    const asked = up[Math.floor(this.random() * up.length)];
    asked?.replica
      ?.raiseLevel(asked.clock.now() + 2_000)
      .catch((error: unknown) => this.world.trace.note('does not raise the level', asked.id, String(error)));
  }

  /** Upgrades a member, or less often downgrades it. SimMember upgrades it again if its data directory is too new. */
  private change(): void {
    const { members } = this.roster;
    const member = members[Math.floor(this.random() * members.length)];
    if (!member) return;
    const { oldest, newest } = this.mixture;
    this.give(member, this.random() < 0.75 ? newest : oldest + Math.floor(this.random() * (newest - oldest)));
  }

  private give(member: SimMember, level: number): void {
    if (member.build?.knownLevel === level) return;
    this.world.trace.note('gets a version that supports level', member.id, level);
    member.build = this.build(level);
    // Most restarts are graceful.
    if (member.up && this.random() < 0.7) void member.stop();
    else member.crash(false);
  }

  private build(knownLevel: number): Build {
    // For a level that it does not support, a version uses its own highest level.
    const boundsAt: BoundsAt = (level) => bounds[Math.min(level, knownLevel) - MIN_LEVEL] ?? limits;
    return { knownLevel, boundsAt, levelWaitMs: this.mixture.waitMs, later: () => this.build(this.newest) };
  }

  private often(mean: number, what: () => void): void {
    if (mean === Number.POSITIVE_INFINITY) return;
    const next = (): void => {
      this.world.after(-Math.log(1 - this.random()) * mean, this.world.always, () => {
        if (this.over) return;
        what();
        next();
      });
    };
    next();
  }
}
