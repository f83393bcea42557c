/** Follows one release, and checks the four properties against what really happened to the programs. */

import { displayText } from '../../../src/core/model/messages/display.js';
import type { ServiceResult, Signal } from '../../../src/core/model/releases/analysis.js';
import { currentStep, isOpen, isSuspended, type Release } from '../../../src/core/model/releases/release.js';
import { type Cluster, namespace } from './cluster.js';
import type { Exposure, Program } from './program.js';
import type { SimulatedPrometheus } from './prometheus.js';
import { isBad, lacksEvidence, wouldShow } from './promises.js';
import type { Change, Scenario, Service } from './scenario.js';

export class Violation extends Error {
  constructor(
    readonly property: 'containment' | 'recovery' | 'progress' | 'honesty' | 'invariant',
    /** The kind of violation, without the particulars of the run. */
    readonly kind: string,
    detail: string,
  ) {
    super(`${kind}: ${detail}`);
  }
}

export interface World {
  readonly scenario: Scenario;
  readonly cluster: Cluster;
  readonly prometheus: SimulatedPrometheus;
  readonly programs: readonly Program[];
  /** The last time at which the cluster had no leader. */
  readonly leaderlessAtMs: number;
}

/** From a signal to the stable version. A process that dies without a word gets 15 s to reconnect. */
const recoveryMs = 30_000;
/** The same after a reported crash, and after the analysis has given up. */
const roundsMs = 10_000;

export class Trial {
  /** The service of a canary that the operator has restarted. */
  restarted: Service | undefined;
  hasEnded = false;
  /** When the analysis first returned a canary to the stable version. */
  stoppedAtMs: number | undefined;
  private last: Release | undefined;
  private pausedAtMs: number | undefined;
  private readonly suspensions = new Set<number | undefined>();
  private firstSuspendedFor: string | undefined;
  private wasBlocked: boolean | undefined;
  private readonly shown = new Map<Exposure, string>();
  private readonly peaks = new Map<Service, number>();
  private readonly excess = new Map<Service, number>();
  private readonly exposures = new Map<Exposure, Program>();
  private readonly disturbed = new Set<Service>();

  constructor(
    private readonly world: World,
    readonly change: Change,
    readonly id: number,
  ) {}

  get release(): Release {
    return this.world.cluster.release(this.id);
  }

  /** A release that the analysis has paused waits for a person. */
  get isOver(): boolean {
    return this.hasEnded || (this.pausedAtMs !== undefined && this.canaries.length === 0);
  }

  get canaries(): Program[] {
    return this.world.programs.filter(({ exposures }) => exposures.has(this.change));
  }

  /** Call this before the analysis, which may end the release. */
  observe(): void {
    const { programs, cluster, leaderlessAtMs } = this.world;
    for (const service of this.readers) {
      const own = programs.filter((each) => each.service === service && !each.isGone);
      this.peaks.set(service, Math.max(own.length, this.peaks.get(service) ?? 0));
      if (own.some(({ disturbedAtMs }) => cluster.nowMs - disturbedAtMs < 60_000)) this.disturbed.add(service);
    }
    for (const program of this.canaries) {
      const { id, exposures } = program;
      const exposure = exposures.get(this.change);
      if (exposure) this.exposures.set(exposure, program);
      const shownAtMs = exposure?.shownAtMs;
      if (!exposure || shownAtMs === undefined) continue;
      this.shown.set(exposure, id);
      const isLate = (sinceMs = cluster.nowMs, limitMs = roundsMs) =>
        cluster.nowMs - Math.max(sinceMs, leaderlessAtMs) > limitMs;
      if (isLate(shownAtMs, recoveryMs) || isLate(exposure.crashedAtMs))
        throw this.violation(
          'recovery',
          `a canary keeps a value that ${this.harmText}`,
          `${id}, since ${shownAtMs / 1_000} s`,
        );
    }
  }

  /** Call this after the analysis, once the programs have their new versions. */
  follow(): void {
    const { release } = this;
    const { nowMs } = this.world.cluster;
    this.hasEnded = !isOpen(release);
    if (isSuspended(release)) this.suspensions.add(release.undo?.suspendedAt);
    if (isSuspended(release)) this.firstSuspendedFor ??= release.why;
    if (release.undo) this.stoppedAtMs ??= nowMs;
    if (release.state === 'WAITING' && !release.awaitsApproval) this.pausedAtMs ??= nowMs;
  }

  check(): void {
    const { release } = this;
    this.checkFreeze(release);
    if (release.state === 'WAITING' && !release.awaitsApproval) this.checkPause();
    if (release.state === 'FOR_ALL') this.checkPromotion();
    else if (release.state === 'TAKEN_BACK') this.checkRollback();
    else {
      this.checkShares(release);
      this.checkClaims(release);
    }
  }

  /** Call this long after the noise has stopped. */
  checkProgress(): void {
    this.checkExpectation();
    if (this.hasEnded || isBad(this.change) || (this.wasBlocked ?? this.isBlockedByBadValue)) return;
    if (this.readers.some((each) => lacksEvidence(this.change, each, 10))) return;
    const { heals } = this.change;
    throw this.violation('progress', `${heals ? 'a fix' : 'a good release'} is not promoted`, this.release.state);
  }

  private checkExpectation(): void {
    if (!this.change.expected) return;
    const { release } = this;
    const { size } = this.suspensions;
    const { state, why = '', suspensions = size } = this.change.expected;
    const isCountRight = typeof suspensions === 'number' ? size === suspensions : size <= suspensions.max;
    const hasEnded = state ? release.state === state : this.hasEnded;
    const reason = displayText(state ? release.why : (this.firstSuspendedFor ?? ''));
    if (!hasEnded || !reason.includes(why) || !isCountRight)
      throw this.violation('progress', 'an unexpected end', `${release.state} after ${size} suspensions`);
  }

  private checkFreeze(release: Release): void {
    const { last } = this;
    this.last = release;
    if (!last || !this.world.cluster.isFrozen) return;
    const withdrawn = ({ undo }: Release) => undo?.withdrawn.filter(({ retriedAt }) => !retriedAt).length ?? 0;
    if (release.undo?.resumedAt !== last.undo?.resumedAt || withdrawn(release) < withdrawn(last))
      throw this.violation('containment', 'retried during a freeze', '');
    if (isSuspended(last) && last.state === 'RUNNING' && release.state === 'WAITING')
      throw this.violation('progress', 'given up while a freeze prevented the retry', '');
  }

  private checkPause(): void {
    const { cluster, leaderlessAtMs } = this.world;
    this.wasBlocked ??= this.isBlockedByBadValue;
    const [canary] = this.canaries;
    if (canary && cluster.nowMs - Math.max(this.pausedAtMs ?? 0, leaderlessAtMs) > roundsMs)
      throw this.violation('recovery', 'the analysis has given up, and a canary keeps the value', canary.id);
  }

  private get harmText(): string {
    const { symptom, victims } = this.change.harm ?? {};
    return victims ? `${symptom} of ${victims}` : `${symptom}`;
  }

  private get readers(): Service[] {
    const isReleased = (key: string) => this.change.documents.includes(key);
    return this.world.scenario.services.filter(({ documents }) => documents.some(isReleased));
  }

  /** Another release's harm is noise too. If none of that release's signals shows it, it may outlast this one. */
  private get isBlockedByBadValue(): boolean {
    const isHarmed = ({ service, exposures }: Program) =>
      [...exposures.keys()].some(({ harm }) => harm?.services.includes(service.name));
    return this.world.programs.some((each) => this.readers.includes(each.service) && isHarmed(each));
  }

  private checkPromotion(): void {
    const { harm } = this.change;
    const unproven = this.readers.find((each) => !each.job && lacksEvidence(this.change, each, 0.1));
    if (unproven)
      throw this.violation('containment', 'promoted without the evidence that its policy requires', unproven.name);
    if (!harm) return;
    const shownBy = [...this.shown].find(([{ isCoveredUp }]) => !isCoveredUp)?.[1];
    if (shownBy) throw this.violation('containment', `promoted although it visibly ${this.harmText}`, `on ${shownBy}`);
    const isClear = (service: Service) => wouldShow(this.change, service) && !this.disturbed.has(service);
    // Another bad value can mask this one.
    if (this.world.scenario.changes.some((each) => each !== this.change && each.harm)) return;
    const missed = this.readers.find(isClear);
    const hasSetIn = harm.onset === 'at once' || (harm.symptom === 'drives callers away' && harm.onset === 'late');
    if (missed && hasSetIn)
      throw this.violation(
        'containment',
        `promoted although it ${this.harmText}${missed.job ? ' in a job' : ''}`,
        missed.name,
      );
    if (this.restarted && isClear(this.restarted) && harm.onset === 'at the next start')
      throw this.violation('containment', 'promoted although a canary was restarted', `it ${harm.symptom}`);
  }

  /** An unrelated failure of a canary can look exactly like harm, so those rollbacks are only counted. */
  private checkRollback(): void {
    const { services } = this.world.cluster.machine.releases.analysisResultOf(this.release) ?? {};
    if (this.change.expected && !services?.some(({ health }) => health === 'failing'))
      throw this.violation('honesty', 'rolled back, but no service is shown as failing', '');
    if (isBad(this.change) || this.disturbed.size > 0) return;
    // That includes the harm of a release whose own signals do not show it, because nothing ends that.
    const isUnseen = (other: Change) =>
      this.readers.some((each) => other.harm?.services.includes(each.name) && !wouldShow(other, each));
    if (this.world.scenario.changes.some((other) => other !== this.change && isUnseen(other))) return;
    const isShared = this.world.scenario.changes.some(({ harm }) => harm);
    const kind = isShared ? "rolled back for another release's harm" : 'rolled back although nothing failed';
    throw this.violation('progress', kind, '');
  }

  private checkShares(release: Release): void {
    const steps = release.steps.slice(0, currentStep(release) + 1);
    for (const [service, size] of this.peaks) {
      const allowed = Math.max(
        ...steps.map(({ count, percent, remainingServices }) =>
          remainingServices ? 1 : count || Math.ceil(((percent || 100) * size) / 100),
        ),
      );
      const reached = this.canaries.filter((each) => each.service === service && each.isRunning).length;
      // A large step admits new consumers by chance.
      // A canary that returns late shares the release with its substitute until the next analysis.
      const ticks =
        reached > (allowed > 100 ? 1.2 * allowed : allowed) && this.world.cluster.hasLeader
          ? (this.excess.get(service) ?? 0) + 1
          : 0;
      this.excess.set(service, ticks);
      if (ticks > 4)
        throw this.violation('containment', 'too many canaries', `${reached} of ${size} in ${service.name}`);
    }
  }

  private checkClaims(release: Release): void {
    const { cluster } = this.world;
    const result = cluster.machine.releases.analysisResultOf(release);
    if (result?.clock !== cluster.nowMs || result.movedAt !== release.movedAt) return;
    for (const claim of result.services ?? []) {
      const unfounded = claim.evidence.find((signal) => !this.hasShown(claim, signal));
      if (unfounded) throw this.violation('honesty', `claims ${unfounded} without evidence`, claim.service);
      if (claim.health === 'healthy' || claim.health === 'unverified') this.checkExits(claim, release);
    }
    if (result.verdict !== 'GOOD' || result.unverified) return;
    const isVouchedFor = ({ service }: Program) =>
      result.services?.some((each) => isAbout(each, service) && each.evidence.length > 0);
    const unseen = this.canaries.find((each) => each.isRunning && !each.service.job && !isVouchedFor(each));
    if (unseen) throw this.violation('honesty', 'healthy without evidence from a service', unseen.id);
  }

  /** An exit without a cause must get a whole step to happen again. */
  private checkExits(claim: ServiceResult, release: Release): void {
    const sinceMs = this.world.cluster.nowMs - (release.steps[currentStep(release)]?.forMs ?? 0);
    const own = this.canaries.filter(({ service, isRunning }) => isRunning && isAbout(claim, service));
    if (own.length > 0 && own.every(({ exposures }) => (exposures.get(this.change)?.exitedAtMs ?? sinceMs) > sinceMs))
      throw this.violation('honesty', 'a result right after an unexplained exit', claim.service);
  }

  private hasShown(claim: ServiceResult, signal: Signal): boolean {
    const { cluster, prometheus } = this.world;
    const own = [...this.exposures].filter(([, program]) => isAbout(claim, program.service));
    if (signal === 'job runs')
      return own.some(([{ served }, { service }]) => served > 0 && service.job?.cause === 'orderly');
    if (signal === 'requests') return own.reduce((sum, [{ served }]) => sum + served, 0) >= 20;
    return own.some(
      ([
        { deliveredAtMs },
        {
          id,
          service: { check },
        },
      ]) => {
        const heldMs = cluster.nowMs - deliveredAtMs;
        if (signal === 'metrics') return prometheus.scrapesOf(id, cluster.wallMs - heldMs).length >= 2;
        return check !== undefined && heldMs >= check.fall * check.intervalMs;
      },
    );
  }

  private violation(property: Violation['property'], kind: string, detail: string): Violation {
    const { why } = this.world.cluster.machine.releases.analysisResultOf(this.release) ?? this.release;
    return new Violation(property, kind, `release ${this.change.name}: ${detail} [${displayText(why)}]`);
  }
}

function isAbout(claim: ServiceResult, { name }: Service): boolean {
  return claim.service.endsWith(`${namespace}/${name}`);
}
