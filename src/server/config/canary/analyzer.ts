/**
 * Canary analysis on the leader: counts the consumers of each running release and proposes the counts. The state
 * machine decides what to do with them.
 */

import { present } from '../../../base/assert.js';
import type { Boundary } from '../../../base/faults.js';
import { MEMBER } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { MAX_ANALYSIS_GAP_MS } from '../../../core/machine/bounds.js';
import type { ReleaseJudgeCommand } from '../../../core/machine/commands/release-judge.js';
import type { Outcome } from '../../../core/machine/types.js';
import type { Evidence } from '../../../core/model/canary-analysis.js';
import {
  currentLimit,
  currentStep,
  NO_RANK,
  pinnedRanks,
  type Release,
  type Selection,
} from '../../../core/model/release.js';
import { needsRefill, select } from '../../../core/model/rollout.js';
import type { Replica } from '../../../replica/types.js';
import { CommandQueue } from '../../../replica/writes/command-queue.js';
import { type ExaminedConsumer, examineAll } from './consumer-health.js';
import type { ConsumerList, ConsumerSource } from './consumer-list.js';
import { collectEvidence } from './evidence.js';
import type { MetricSource } from './metrics/prometheus.js';
import { Observations } from './observations.js';
import { groupsOf, isComplete, selectStep } from './plan.js';
import { withoutSparseCounts } from './quiet-services.js';

export interface CanaryAnalyzerOptions {
  readonly replica: Pick<Replica, 'machine' | 'submit' | 'leadsSinceMs' | 'faults'>;
  readonly consumers: ConsumerSource;
  readonly prometheus?: MetricSource | undefined;
  /** A monotonic clock and a Unix wall clock, both in milliseconds. */
  readonly clock: { now(): number; wall(): number };
  /** Called when an analysis result from this member has changed the release's step or state. */
  onMoved?(release: Release): void;
  /** Overridden only in tests. */
  readonly times?: Readonly<Record<'analysisIntervalMs' | 'leaderWarmupMs', number>>;
}

/** Maximum number of releases analyzed concurrently. Each analysis queries all members. */
const maxConcurrentReleases = 16;

export class CanaryAnalyzer {
  /** A priority queue: a bad release may be the very thing that overloads the cluster. */
  private readonly queue = new CommandQueue(true);
  private readonly times: NonNullable<CanaryAnalyzerOptions['times']>;
  private readonly boundary: Boundary;
  /**
   * The canaries that the previous analysis found absent, identified by their selection hash and keyed by the release
   * record that it analyzed.
   */
  private readonly absent = new WeakMap<Release, ReadonlySet<number>>();
  /** For each release, the time since which one of its canaries has been unknown to every member. */
  private readonly missingSince = new WeakMap<Release, number>();
  /** By release ID. */
  private observations = new Map<number, Observations>();
  private dueAt = 0;

  constructor(private readonly options: CanaryAnalyzerOptions) {
    this.times = options.times ?? limits;
    this.boundary = options.replica.faults.boundary('canary-analysis');
  }

  get isDue(): boolean {
    const { replica, clock } = this.options;
    return replica.machine.releases.openCount > 0 && replica.leadsSinceMs !== undefined && clock.now() >= this.dueAt;
  }

  /**
   * Analyzes every running release once. Never rejects, and fails closed: a release that cannot be analyzed does not
   * advance.
   */
  async round(): Promise<void> {
    this.dueAt = Number.POSITIVE_INFINITY;
    await this.boundary.round('listing releases', () => this.analyzeAll());
    this.dueAt = this.options.clock.now() + this.times.analysisIntervalMs;
  }

  private async analyzeAll(): Promise<void> {
    const running = this.options.replica.machine.releases.open().filter(({ state }) => state === 'RUNNING');
    this.observations = new Map(running.map(({ id }) => [id, this.observations.get(id) ?? new Observations()]));
    const waiting = running.values();
    const work = async (): Promise<void> => {
      for (const release of waiting)
        await this.boundary.round(`release ${release.id} of ${release.namespace}`, () => this.analyze(release));
    };
    await Promise.all(Array.from({ length: maxConcurrentReleases }, work));
  }

  private async analyze(release: Release): Promise<void> {
    const { replica, consumers, prometheus } = this.options;
    const { namespace, id, movedAt, guard: analysis, pinned } = release;
    const step = currentStep(release);
    const last = replica.machine.releases.analysisResultOf(release);
    const found = await consumers.followers(namespace, id, pinned && step);
    const examined = await examineAll(replica, release, withoutSparseCounts(found.followers));
    const { evidence, isObserved, mayGrow } = await collectEvidence(replica, {
      release,
      consumers: examined,
      doubt: this.doubt(found.silent),
      observations: present(this.observations.get(id), 'a running release is observed'),
      prometheus,
    });
    const grow = () => (pinned ? this.refill(release, found, examined) : this.higherLimit(release, evidence));
    const more = mayGrow || !analysis ? await grow() : undefined;
    const refill = more && { ...more, hasCanaries: pinned && evidence.chosen.consumers > 0 };
    const command = { kind: 'releaseJudge', namespace, id, movedAt, round: last?.round ?? 0, ...refill } as const;
    if (analysis) {
      const mayEnd = (last?.goodMs ?? 0) + MAX_ANALYSIS_GAP_MS >= (release.steps[step]?.forMs ?? 0);
      const next =
        mayEnd && isObserved && mayGrow ? await selectStep(replica, consumers, release, step + 1) : undefined;
      await this.propose({ ...command, evidence, nextLimit: next?.limit, nextPins: next?.pins });
    } else if (refill) await this.propose(command);
  }

  /**
   * Returns why the consumer counts are unreliable for canary analysis, or '' if they are reliable. For example, after
   * a leader election consumers reconnect and health checks are reassigned.
   */
  private doubt(unreachable: readonly string[]): string {
    const { replica, clock } = this.options;
    if (unreachable.length > 0) return `no response from ${unreachable.join(', ')}`;
    const now = clock.wall();
    // The wall clock may have gone backward since the election.
    const ageMs = Math.abs(now - (replica.leadsSinceMs ?? now));
    return ageMs < this.times.leaderWarmupMs ? 'the leader was elected recently' : '';
  }

  /**
   * Selects more canaries to restore a release step's target size, after canaries have left or consumers have been
   * added.
   */
  private refill(release: Release, found: ConsumerList, examined: readonly ExaminedConsumer[]): Selection | undefined {
    const index = currentStep(release);
    const step = release.steps[index];
    const pinned = pinnedRanks(release, index);
    const wasAbsent = this.absent.get(release);
    this.absent.delete(release);
    // While consumers reconnect to other members, the canary count may be too low.
    const isEmpty = pinned.size === 0 && currentLimit(release) === NO_RANK;
    if (!step || (!isEmpty && this.doubt(found.silent) !== '')) return undefined;
    if (examined.some(({ has }) => has) && isFull(release)) return undefined;
    const groups = groupsOf(examined);
    if (!needsRefill(step, groups)) return undefined;
    const selection = select(step, groups, pinned, isComplete(found));
    const removed = selection.pins?.removed ?? [];
    if (this.mayHaveCrashed(release, removed, found)) return undefined;
    this.absent.set(release, new Set(removed));
    // Replace absent canaries only if one was absent in the previous analysis too, which gives a canary time to restart
    // under the same name.
    return removed.length === 0 || removed.some((rank) => wasAbsent?.has(rank)) ? selection : undefined;
  }

  /**
   * Whether an absent canary may have crashed. Only the member that served a canary knows how it disconnected, and
   * forgets that if it restarts. A canary unknown to every member is therefore not replaced for a while, or a bad
   * release would spread to the next consumer.
   */
  private mayHaveCrashed(release: Release, absent: readonly number[], { knownRanks }: ConsumerList): boolean {
    if (!knownRanks || absent.every((rank) => knownRanks.has(rank))) return false;
    const now = this.options.clock.now();
    const since = this.missingSince.get(release) ?? now;
    this.missingSince.set(release, since);
    return now - since < limits.endedWatchMs;
  }

  /**
   * Raises the hash threshold below which consumers are canaries, if the step selected nobody or all its canaries are
   * gone. Only for releases in the older format, without `Release.pinned`.
   */
  private async higherLimit(release: Release, { chosen, doubt }: Evidence): Promise<Selection | undefined> {
    const before = currentLimit(release);
    if (before !== NO_RANK && (chosen.consumers > 0 || doubt !== '')) return undefined;
    const selection = await selectStep(this.options.replica, this.options.consumers, release, currentStep(release));
    return selection.limit > before ? selection : undefined;
  }

  /**
   * Submits the canary analysis command. Failures are ignored, because the next analysis counts the consumers again.
   */
  private async propose(command: ReleaseJudgeCommand): Promise<void> {
    const { replica, clock } = this.options;
    if (replica.leadsSinceMs === undefined) return;
    const deadline = clock.now() + this.times.analysisIntervalMs;
    const outcome = await new Promise<Outcome | undefined>((resolve) => {
      replica.submit(command, '', deadline, (_error, found) => resolve(found), this.queue, MEMBER);
    });
    if (outcome?.result.kind !== 'configPublish') return;
    const release = replica.machine.releases.get(command.namespace, command.id);
    if (release?.movedAt === outcome.revision && release.movedAt > command.movedAt) this.options.onMoved?.(release);
  }
}

/**
 * Whether a release has reached its limit on canary selections. Each selection grows the release record, which is
 * rewritten on every state change.
 */
function isFull({ admissions }: Release): boolean {
  const pinCount = admissions.reduce((sum, { pins }) => sum + (pins ? pins.added.length + pins.removed.length : 0), 0);
  return admissions.length >= limits.releaseAdmissions || pinCount >= limits.releasePins;
}
