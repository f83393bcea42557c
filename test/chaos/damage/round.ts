/** One round of the corruption test: one cluster, one damaged file, and the outcome. */
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { type Random, seededRandom } from '../../../src/base/random.js';
import { waitForSyncMarker } from '../../support/sync-marker.js';
import { until } from '../../support/until.js';
import { lastLine, World } from '../world.js';
import { gapIn, lossIn } from './judge.js';
import { followInstructions, type Loss } from './recovery.js';
import { keepCopy, strike } from './strike.js';
import { contentsOf, NumberedWrites } from './writes.js';

/** Enough for several logs and tables. */
const writesBefore = 400;
const writesBetween = 100;
/** Enough time for members that have unknowingly lost data to elect a leader. */
const aloneMs = 3_000;
const recoveryTimeoutMs = 120_000;
/** Following one startup error's instructions may lead to another error. */
const maxRejections = 4;

/** The choices that the seed determines. Their timing relative to the processes is not deterministic. */
interface Plan {
  readonly members: 1 | 3;
  readonly victim: string;
  /** Whether the victim is running when its file is damaged. */
  readonly isRunning: boolean;
  /**
   * A member that misses the last writes and is then left alone with the victim, so that two incomplete members form a
   * majority.
   */
  readonly laggard: string | undefined;
}

/** Alternates between clusters of one and three. */
function planOf(seed: number, chance: Random): Plan {
  const [who, isRunning, lags] = [chance(), chance() < 0.5, chance() < 0.5];
  if (seed % 2 === 0) return { members: 1, victim: 'n1', isRunning, laggard: undefined };
  const victim = 1 + Math.floor(who * 3);
  return { members: 3, victim: `n${victim}`, isRunning, laggard: lags ? `n${(victim % 3) + 1}` : undefined };
}

export class Round {
  /** A readable log of what happened in the round. */
  readonly story: string[] = [];
  /** Empty if no acknowledged write was lost and the suggested recovery worked. */
  readonly violations: string[] = [];
  /** Whether writes were lost, which is excused because the only member reported it. */
  isExcused = false;
  /** The kind of loss accepted during recovery, and the number of writes acknowledged by then. */
  private loss: { readonly kind: Loss; readonly acknowledged: number } = { kind: 'none', acknowledged: 0 };
  private refusals = 0;

  private constructor(
    readonly world: World,
    private readonly plan: Plan,
    private readonly chance: Random,
    private readonly writes: NumberedWrites,
  ) {}

  /** Runs the round. The caller must close its world. */
  static async play(seed: number): Promise<Round> {
    const chance = seededRandom(seed);
    const plan = planOf(seed, chance);
    const world = await World.prepare(seededRandom(seed + 1), plan.members);
    const round = new Round(world, plan, chance, new NumberedWrites(world.cluster.endpoints));
    try {
      await round.play();
    } catch (error) {
      round.violations.push(error instanceof Error ? error.message : String(error));
    } finally {
      await round.writes.stop();
    }
    round.violations.push(...world.problems);
    return round;
  }

  private async play(): Promise<void> {
    const { world, plan, writes } = this;
    for (const name of world.names) await world.boot(name);
    await this.awaitRecovery();
    await writes.more(writesBefore);
    const earlier = path.join(world.cluster.directory, 'earlier');
    await keepCopy(world.cluster.dataDirectory(plan.victim), earlier);
    await writes.more(writesBetween);
    if (plan.laggard !== undefined) {
      await world.kill(plan.laggard);
      await writes.more(writesBetween);
    }
    await this.strike(earlier);
    if (plan.laggard === undefined) await world.bootToEnd(plan.victim);
    else await this.leaveAlone(plan.laggard);
    await this.awaitRecovery();
    await writes.more(1);
    await writes.stop();
    // Restart all members, so that only data on disk counts.
    for (const name of world.names) await world.kill(name);
    for (const name of world.names) await (name === plan.victim ? world.bootToEnd(name) : world.boot(name));
    await this.awaitRecovery();
    await this.judge();
  }

  /** Damages one of the victim's files, and leaves the victim stopped. */
  private async strike(earlier: string): Promise<void> {
    const { world, writes, chance } = this;
    const { victim, isRunning, members } = this.plan;
    const directory = world.cluster.dataDirectory(victim);
    if (!isRunning) {
      await writes.without(async () => {
        await waitForSyncMarker(directory);
        await world.kill(victim);
      });
    }
    const damage = await strike(directory, earlier, chance);
    this.story.push(
      `${members === 1 ? 'the only member' : `${victim} of three`}, ${isRunning ? 'running' : 'stopped'}: ${damage}`,
    );
    if (!isRunning) return;
    world.expectEnd(victim);
    await writes.more(writesBetween, () => !world.cluster.isRunning(victim));
    await world.kill(victim);
  }

  /** Runs the victim and the lagging member for a while without the member that has all the data. */
  private async leaveAlone(laggard: string): Promise<void> {
    const { world, plan } = this;
    const knowing = world.names.filter((name) => name !== laggard && name !== plan.victim);
    for (const name of knowing) await world.kill(name);
    await world.boot(laggard);
    await world.bootToEnd(plan.victim);
    await delay(aloneMs);
    for (const name of knowing) await world.boot(name);
    this.story.push(`then alone with ${laggard}, which had missed the last writes`);
  }

  /** Waits until the cluster has recovered, following the victim's instructions whenever it refuses to start. */
  private async awaitRecovery(): Promise<void> {
    const { world, plan } = this;
    let isRecovered = world.recoveryCheck();
    await until(
      'the cluster has recovered',
      async () => {
        if (world.problems.length > 0) throw new Error('another member failed');
        if (!world.cluster.isRunning(plan.victim)) {
          await this.help();
          // Reset the target index, because an accepted loss may have lowered it.
          isRecovered = world.recoveryCheck();
        }
        return isRecovered();
      },
      recoveryTimeoutMs,
      100,
    );
  }

  private async help(): Promise<void> {
    const { world, plan } = this;
    const { msg: message }: { readonly msg: string } = JSON.parse(lastLine(world.cluster.output(plan.victim)));
    this.story.push(`refused to start: ${message}`);
    if (++this.refusals > maxRejections) throw new Error('the member keeps refusing to start');
    const kind = await followInstructions(world.cluster, plan.victim, message);
    if (kind !== 'none') {
      if (plan.members > 1) throw new Error('the suggested recovery discards data that a majority still has');
      this.loss = { kind, acknowledged: this.writes.acknowledged.length };
    }
    await world.bootToEnd(plan.victim);
  }

  private async judge(): Promise<void> {
    const { acknowledged } = this.writes;
    const [before, after] = [acknowledged.slice(0, this.loss.acknowledged), acknowledged.slice(this.loss.acknowledged)];
    for (const { name, client } of this.world.cluster.members) {
      const contents = await contentsOf(client);
      const givenUp = lossIn(before, contents);
      this.isExcused ||= givenUp !== undefined;
      if (givenUp !== undefined) this.story.push(`accepted loss: ${givenUp}`);
      const wrong = [lossIn(after, contents), this.loss.kind === 'accepted' ? gapIn(before, contents) : undefined];
      for (const message of wrong) if (message !== undefined) this.violations.push(`${name}: ${message}`);
    }
    this.story.push(`${acknowledged.length} writes acknowledged`);
  }
}
