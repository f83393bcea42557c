/**
 * A share of the seeds has members of several versions of the product: they are updated one by one while everything goes on, and some go back. What the versions make of
 * the log differs from level to level, so whoever goes by a wrong one shows it.
 */
import { limits } from '../../src/base/limits.js';
import type { Random } from '../../src/base/random.js';
import type { Bounds, BoundsAt } from '../../src/core/machine/bounds.js';
import type { Fleet } from './fleet.js';
import type { SimMember } from './members.js';
import type { World } from './world.js';

export interface Mixture {
  /** The level that the first version knows, and the one that the last knows. */
  readonly oldest: number;
  readonly newest: number;
  /** Mean milliseconds between two members that get another version, and between two operators that want the level raised. */
  readonly changeMs: number;
  readonly askMs: number;
  /** The leader raises it by itself when all have known it for so long. */
  readonly waitMs: number;
}

/** A version as a member runs it. */
export interface Build {
  readonly knownLevel: number;
  readonly boundsAt: BoundsAt;
  readonly levelWaitMs: number;
  /** What its operator starts when the data directory asks for a later version. */
  later(): Build;
}

/** Undefined in most seeds: all members run this version. */
export function drawMixture(random: Random): Mixture | undefined {
  if (random() >= 0.3) return undefined;
  const oldest = random() < 0.7 ? 1 : 2;
  return {
    oldest,
    newest: random() < 0.7 ? oldest + 1 : oldest + 2,
    changeMs: 200 * 10 ** random(),
    askMs: random() < 0.7 ? 500 * 10 ** random() : Number.POSITIVE_INFINITY,
    waitMs: random() < 0.5 ? 300 * 10 ** random() : Number.POSITIVE_INFINITY,
  };
}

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
    private readonly mixture: Mixture,
    private readonly fleet: Fleet,
  ) {
    this.random = world.random('versions');
    this.often(mixture.changeMs, () => this.change());
    this.often(mixture.askMs, () => this.ask());
  }

  get newest(): number {
    return this.mixture.newest;
  }

  /** A new machine gets what its operator has at hand. */
  install(member: SimMember): void {
    member.build = this.build(this.over || this.random() < 0.3 ? this.newest : this.mixture.oldest);
  }

  /** The faults are over: everybody gets the last version. */
  finish(): void {
    this.over = true;
    for (const member of this.fleet.all) this.give(member, this.newest);
  }

  /** Somebody asks until the level is raised. */
  ask(): void {
    const up = this.fleet.members.filter((member) => member.up);
    const asked = up[Math.floor(this.random() * up.length)];
    asked?.replica
      ?.raiseLevel(asked.clock.now() + 2_000)
      .catch((error: unknown) => this.world.trace.note('does not raise the level', asked.id, String(error)));
  }

  /** Forward more often than back. One whose directory needs a later version gets that when it refuses (SimMember). */
  private change(): void {
    const { members } = this.fleet;
    const member = members[Math.floor(this.random() * members.length)];
    if (!member) return;
    const { oldest, newest } = this.mixture;
    this.give(member, this.random() < 0.75 ? newest : oldest + Math.floor(this.random() * (newest - oldest)));
  }

  private give(member: SimMember, level: number): void {
    if (member.build?.knownLevel === level) return;
    this.world.trace.note('gets a version that knows level', member.id, level);
    member.build = this.build(level);
    // As processes are replaced: most are asked to stop.
    if (member.up && this.random() < 0.7) void member.stop();
    else member.crash(false);
  }

  private build(knownLevel: number): Build {
    // Who does not know a level does what it does know.
    const boundsAt: BoundsAt = (level) => bounds[Math.min(level, knownLevel) - 1] ?? limits;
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
