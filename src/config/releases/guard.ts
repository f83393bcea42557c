/** The leader's part in running releases: it counts their consumers and proposes the numbers. What follows from them is the machine's to decide. */

import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Boundary } from '../../base/faults.js';
import { MEMBER } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { JUDGED_GAP_MS } from '../../machine/bounds.js';
import type { ReleaseJudgeCommand } from '../../machine/commands/release-judge.js';
import type { Outcome } from '../../machine/types.js';
import type { Evidence } from '../../model/judgement.js';
import { currentLimit, currentStep, NO_PLACE, type Release } from '../../model/release.js';
import { CommandQueue } from '../../replica/command-queue.js';
import type { Replica } from '../../replica/types.js';
import type { Census } from './census.js';
import { Tally } from './evidence.js';
import { limitOfStep } from './plan.js';

export interface ReleaseGuardOptions {
  readonly replica: Pick<Replica, 'machine' | 'submit' | 'leadsSinceMs' | 'faults'>;
  readonly census: Census;
  /** Milliseconds of a clock that never goes back, and since 1970. */
  readonly clock: { now(): number; wall(): number };
  /** A judgement of this member has moved the release. */
  onMoved?(release: Release): void;
  /** Only tests set them. */
  readonly times?: Readonly<Record<'judgeEveryMs' | 'youngLeaderMs', number>>;
}

/** Each asks all members. */
const releasesAtOnce = 16;
const consumersPerTurn = 256;

export class ReleaseGuard {
  /** A bad release may be what overloads the cluster. */
  private readonly queue = new CommandQueue(true);
  private readonly times: NonNullable<ReleaseGuardOptions['times']>;
  private readonly boundary: Boundary;
  private dueAt = 0;

  constructor(private readonly options: ReleaseGuardOptions) {
    this.times = options.times ?? limits;
    this.boundary = options.replica.faults.boundary('canary-analysis');
  }

  get isDue(): boolean {
    const { replica, clock } = this.options;
    return replica.machine.releases.openCount > 0 && replica.leadsSinceMs !== undefined && clock.now() >= this.dueAt;
  }

  /** Analyses every running release once. Never rejects, and fails closed: a release that cannot be analysed does not advance. */
  async round(): Promise<void> {
    this.dueAt = Number.POSITIVE_INFINITY;
    await this.boundary.round('listing releases', () => this.lookAtAll());
    this.dueAt = this.options.clock.now() + this.times.judgeEveryMs;
  }

  private async lookAtAll(): Promise<void> {
    const running = this.options.replica.machine.releases.open().filter(({ state }) => state === 'RUNNING');
    const waiting = running.values();
    const work = async (): Promise<void> => {
      for (const release of waiting)
        await this.boundary.round(`release ${release.id} of ${release.namespace}`, () => this.look(release));
    };
    await Promise.all(Array.from({ length: releasesAtOnce }, work));
  }

  private async look(release: Release): Promise<void> {
    const { replica, census } = this.options;
    const { namespace, id, movedAt, guard } = release;
    const last = replica.machine.releases.judgementOf(release);
    const evidence = await this.gather(release);
    const limit = await this.higherLimit(release, evidence);
    const command = { kind: 'releaseJudge', namespace, id, movedAt, round: last?.round ?? 0, limit } as const;
    if (guard) {
      const step = currentStep(release);
      const mayEnd = (last?.goodMs ?? 0) + JUDGED_GAP_MS >= (release.steps[step]?.forMs ?? 0);
      const nextLimit = mayEnd ? await limitOfStep(census, release, step + 1) : undefined;
      await this.propose({ ...command, evidence, nextLimit });
    } else if (limit !== undefined) await this.propose(command);
  }

  private async gather(release: Release): Promise<Evidence> {
    const { replica, census } = this.options;
    const { followers, silent } = await census.followers(release.namespace, release.id);
    const tally = new Tally(release, this.doubt(silent));
    for (const [position, follower] of followers.entries()) {
      if ((position + 1) % consumersPerTurn === 0) await nextTurn();
      tally.add(replica.machine, follower);
    }
    return tally.evidence;
  }

  /** After an election consumers move, and health checks change hands. */
  private doubt(silent: readonly string[]): string {
    const { replica, clock } = this.options;
    if (silent.length > 0) return `no answer from ${silent.join(', ')}`;
    const now = clock.wall();
    // The wall clock may have been set back since.
    const ageMs = Math.abs(now - (replica.leadsSinceMs ?? now));
    return ageMs < this.times.youngLeaderMs ? 'the leader is new' : '';
  }

  /** For a step that found nobody, or all of whose consumers have been replaced. */
  private async higherLimit(release: Release, { chosen, doubt }: Evidence): Promise<number | undefined> {
    const before = currentLimit(release);
    if (before !== NO_PLACE && (chosen.consumers > 0 || doubt !== '')) return undefined;
    const limit = await limitOfStep(this.options.census, release, currentStep(release));
    return limit > before ? limit : undefined;
  }

  /** However that ends, the next round counts anew. */
  private async propose(command: ReleaseJudgeCommand): Promise<void> {
    const { replica, clock } = this.options;
    if (replica.leadsSinceMs === undefined) return;
    const deadline = clock.now() + this.times.judgeEveryMs;
    const outcome = await new Promise<Outcome | undefined>((resolve) => {
      replica.submit(command, '', deadline, (_error, found) => resolve(found), this.queue, MEMBER);
    });
    if (outcome?.result.kind !== 'configPublish') return;
    const release = replica.machine.releases.get(command.namespace, command.id);
    if (release?.movedAt === outcome.revision && release.movedAt > command.movedAt) this.options.onMoved?.(release);
  }
}
