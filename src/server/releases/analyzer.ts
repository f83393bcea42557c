/** Runs canary analysis on the leader: one round for each open release, every few seconds. */

import type { Boundary } from '../../base/faults.js';
import { limits } from '../../base/limits.js';
import type { ReleaseJudgeCommand } from '../../core/machine/commands/release-judge.js';
import { currentStep, type Release } from '../../core/model/releases/release.js';
import type { Replica } from '../../replica/types.js';
import { CommandQueue } from '../../replica/writes/command-queue.js';
import { submitAsMember } from '../../replica/writes/submit.js';
import type { ConsumerSource } from './consumer-list.js';
import { memoryOf } from './measure.js';
import type { MetricSource } from './metrics/prometheus.js';
import { type AnalysisMove, moveOf } from './notice.js';
import { type AnalysisContext, hasCurrentRules, ReleaseAnalysis } from './release-analysis.js';
import { type Retry, Rivals } from './rivals.js';

export interface CanaryAnalyzerOptions {
  readonly replica: Pick<Replica, 'machine' | 'submit' | 'leadsSinceMs' | 'faults'>;
  readonly consumers: ConsumerSource;
  readonly prometheus?: MetricSource | undefined;
  /** A monotonic clock and a Unix wall clock, both in milliseconds. */
  readonly clock: { now(): number; wall(): number };
  /** Called when an analysis result from this member has changed the release's step or state. */
  onMoved?(release: Release, move: AnalysisMove): void;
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
  private readonly context: AnalysisContext;
  /** By release ID. */
  private analyses = new Map<number, ReleaseAnalysis>();
  private leadsSinceMs: number | undefined;
  private dueAt = 0;

  constructor(private readonly options: CanaryAnalyzerOptions) {
    this.times = options.times ?? limits;
    this.boundary = options.replica.faults.boundary('canary-analysis');
    const { replica: host, consumers, prometheus } = options;
    this.context = { host, consumers, prometheus, rivals: new Rivals(), doubt: (silent) => this.doubt(silent) };
  }

  get isDue(): boolean {
    const { replica, clock } = this.options;
    return replica.machine.releases.openCount > 0 && replica.leadsSinceMs !== undefined && clock.now() >= this.dueAt;
  }

  /**
   * Analyzes every open release once. Never rejects, and fails closed: a release that cannot be analyzed does not
   * advance.
   */
  async round(): Promise<void> {
    this.dueAt = Number.POSITIVE_INFINITY;
    await this.boundary.round('listing releases', () => this.analyzeAll());
    this.dueAt = this.options.clock.now() + this.times.analysisIntervalMs;
  }

  private async analyzeAll(): Promise<void> {
    const { replica } = this.options;
    const open = replica.machine.releases
      .open()
      .filter((release) => release.state === 'RUNNING' || hasCurrentRules(release));
    // A member that leads again has not observed the time in between.
    if (this.leadsSinceMs !== replica.leadsSinceMs) this.analyses.clear();
    this.leadsSinceMs = replica.leadsSinceMs;
    this.analyses = new Map(open.map(({ id }) => [id, this.analyses.get(id) ?? new ReleaseAnalysis(this.context)]));
    const retryOf = (release: Release): Retry => ({ namespace: release.namespace, cohorts: this.retriedIn(release) });
    this.context.rivals.startRound(replica.machine.clock, new Map(open.map((each) => [each.id, retryOf(each)])));
    const waiting = open.values();
    const work = async (): Promise<void> => {
      for (const release of waiting)
        await this.boundary.round(`release ${release.id} of ${release.namespace}`, async () => {
          const command = await this.analyses.get(release.id)?.round(release);
          if (command) await this.propose(release, command);
        });
    };
    await Promise.all(Array.from({ length: maxConcurrentReleases }, work));
  }

  /** Returns the services on which the release is being tried again after a failure. */
  private retriedIn(release: Release): readonly string[] {
    const memory = memoryOf(this.options.replica.machine.releases.analysisResultOf(release));
    const { step, incident, services = [] } = memory ?? {};
    if (release.state !== 'RUNNING' || step !== currentStep(release) || !incident || incident.suspension) return [];
    // The retry of a step reaches every service, including those in which no harm has shown yet.
    return incident.retried.length > 0
      ? [...incident.retried, ...services.map(({ name }) => name)]
      : incident.suspects.flatMap(({ service, isRetried }) => (isRetried ? service : []));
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
   * Submits the canary analysis command. Failures are ignored, because the next analysis counts the consumers again.
   */
  private async propose(before: Release, command: ReleaseJudgeCommand): Promise<void> {
    const { replica, clock } = this.options;
    if (replica.leadsSinceMs === undefined) return;
    const deadlineMs = clock.now() + this.times.analysisIntervalMs;
    const { outcome } = await submitAsMember(replica, command, { deadlineMs, queue: this.queue });
    if (outcome?.result.kind !== 'configPublish') return;
    const release = replica.machine.releases.get(command.namespace, command.id);
    if (release?.movedAt === outcome.revision && release.movedAt > command.movedAt)
      this.options.onMoved?.(release, moveOf(before, release, command.decision?.action));
  }
}
