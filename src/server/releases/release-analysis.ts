/** The analysis of one open release on the leader. Each round results in at most one command. */
import { limits } from '../../base/limits.js';
import { MAX_ANALYSIS_GAP_MS } from '../../core/machine/bounds.js';
import type { ReleaseJudgeCommand } from '../../core/machine/commands/release-judge.js';
import { freezeError } from '../../core/machine/gate.js';
import type { AnalysisResult, Decision } from '../../core/model/releases/analysis.js';
import {
  type CanarySelection,
  currentLimit,
  currentStep,
  isSuspended,
  NO_RANK,
  type Release,
  slotsOf,
} from '../../core/model/releases/release.js';
import { isAFifth } from './cohort.js';
import { type ExaminedConsumer, examineAll } from './consumer-health.js';
import type { ConsumerList, ConsumerSource } from './consumer-list.js';
import { decide, isOverdue, legacyEvidence, obstaclesOf } from './decision.js';
import { holdsRelease } from './exited-canaries.js';
import type { MachineHost } from './in-turns.js';
import { attribute } from './investigation.js';
import { type Measured, type Memory, measure, memoryOf } from './measure.js';
import type { MetricSource } from './metrics/prometheus.js';
import { Observations } from './observations.js';
import { rulesFor, selectNext, selectStep } from './plan.js';
import type { Rivals } from './rivals.js';
import { groupsOf, isWorthRefill, select, withoutSubstitutes } from './selection.js';
import type { Circumstances } from './suspects.js';

export interface AnalysisContext {
  readonly host: MachineHost;
  readonly consumers: ConsumerSource;
  readonly prometheus: MetricSource | undefined;
  readonly rivals: Rivals;
  /** Returns why the consumer list may be wrong, or '' if it is reliable. */
  doubt(unreachable: readonly string[]): string;
}

type Refill = CanarySelection & { readonly hasCanaries: boolean };

/** A paused release can wait for days, so an unchanged result is stored only this often. */
const pausedIntervalMs = 30_000;

/** For a stored release that cannot list its canaries, the state machine applies the older rules. */
export function hasCurrentRules({ guard, pinned }: Release): boolean {
  return guard !== undefined && pinned === true;
}

export class ReleaseAnalysis {
  private readonly observations = new Observations();
  /** The older rules store no memory in the result. */
  private legacyMemory: Memory | undefined;

  constructor(private readonly context: AnalysisContext) {}

  async round(release: Release): Promise<ReleaseJudgeCommand | undefined> {
    const { host, consumers, prometheus } = this.context;
    const { observations } = this;
    const { namespace, id, movedAt, pinned } = release;
    const step = currentStep(release);
    const last = host.machine.releases.analysisResultOf(release);
    const found = await consumers.followers(namespace, id, pinned && step);
    const examined = await examineAll(host, release, found.followers);
    const doubt = found.tooMany && release.guard ? tooManyText() : this.context.doubt(found.silent);
    const list = { knownRanks: found.knownRanks, exitedCanaries: found.exitedCanaries, isReliable: doubt === '' };
    const round = { release, consumers: examined, observations, prometheus, ...list };
    const measured = await measure(host, round, memoryOf(last) ?? this.legacyMemory);
    const command = { kind: 'releaseJudge', namespace, id, movedAt, round: last?.round ?? 0 } as const;
    this.noteCanaries(release, measured, last);
    if (!release.guard) {
      const refill = await this.refill(release, found, measured.consumers, doubt);
      return refill && { ...command, ...refill };
    }
    if (isOverdue(release, last, measured.memory.incident?.leastMs ?? 0)) observations.dueAt ??= host.machine.clock;
    const onlyBakes = found.awaitsBake === true && examined.length === 0 && release.steps.at(-1)?.bake === true;
    const obstacles = {
      ...obstaclesOf(host.machine, release, measured, observations, doubt),
      onlyBakes,
      unnamedJobs: found.unnamedJobs,
    };
    const attribution = hasCurrentRules(release)
      ? attribute(measured.memory.incident, this.circumstances(release, measured, doubt))
      : undefined;
    const result = attribution
      ? { decision: decide(host.machine, release, measured, obstacles, attribution) }
      : { evidence: legacyEvidence(host.machine, release, examined, measured, obstacles) };
    if (!attribution) this.legacyMemory = measured.memory;
    // More canaries would spread any harm that the release may be doing.
    const mayBeHarmful =
      attribution?.finding !== undefined ||
      measured.memory.exitedCanaries?.some(holdsRelease) ||
      measured.services.some(({ failures, unlinked }) => failures.length + (unlinked?.worse ?? 0) > 0);
    const mayRefill = !mayBeHarmful && (release.state === 'RUNNING' || release.awaitsApproval);
    const refill = mayRefill ? await this.refill(release, found, measured.consumers, doubt) : undefined;
    // An approval needs canaries to look at, so a step that has lost them runs again. It also keeps its size.
    if (release.state !== 'RUNNING' && refill?.hasCanaries !== false && !refill?.pins?.removed.length)
      return isWorthStoring(result.decision, last, host.machine.clock) ? { ...command, ...result } : undefined;
    const mayEnd = (last?.goodMs ?? 0) + MAX_ANALYSIS_GAP_MS >= (release.steps[step]?.forMs ?? 0);
    if (mayBeHarmful || refill || !mayEnd || obstacles.awaited || attribution?.awaited)
      return { ...command, ...result, ...refill };
    const { limit, pins, inserted } = await selectNext(host, consumers, release);
    return { ...command, ...result, nextLimit: limit, nextPins: pins, inserted };
  }

  private circumstances(release: Release, { services, memory }: Measured, doubt: string): Circumstances {
    const { observations } = this;
    const { host, rivals } = this.context;
    const { clock } = host.machine;
    const isFromEarlierStep = ({ enteredAt = 0 }: ExaminedConsumer) => enteredAt < memory.attempt;
    // A release that has waited for days need not be retried for days.
    const longestMs = limits.signalDelayMs + release.steps.reduce((sum, { forMs }) => sum + forMs, 0);
    const isFrozen = freezeError({ rules: host.machine.rules, wallMs: Date.now() }, [release]) !== undefined;
    return {
      clock,
      services,
      observations,
      doubt,
      isSuspended: isSuspended(release),
      hasGivenUp: release.state === 'WAITING' && release.byGuard && !release.awaitsApproval,
      attemptMs: clock - memory.attemptedAt,
      mayRetry: !isFrozen && (release.state === 'RUNNING' || release.awaitsApproval === true),
      isFrozen,
      mayWithdraw: (release.undo?.withdrawn.length ?? 0) < limits.releaseAdmissions,
      isFromEarlierStep,
      exposedMs(canary) {
        const { ms, isExact } = observations.versionAge(canary.name);
        const atMostMs = clock - (isFromEarlierStep(canary) ? memory.deliveredAt : memory.attemptedAt);
        return Math.min(isExact ? ms : atMostMs, longestMs);
      },
      rivalOf: (names, onlyUnproven) => rivals.rivalOf(release.id, names, onlyUnproven),
      rivalIn: (names, onlyUnproven) => rivals.rivalIn(release.id, names, onlyUnproven),
      sharedUntil: (name) => rivals.sharedUntil(release.id, name),
      claimRetry(cohorts) {
        const registered = services.flatMap(({ cohort }) => cohort.consumers.flatMap((each) => each.services));
        return rivals.claimRetry(release.id, { namespace: release.namespace, cohorts }, new Set(registered));
      },
    };
  }

  private noteCanaries(release: Release, { consumers, memory }: Measured, last: AnalysisResult | undefined): void {
    const { clock } = this.context.host.machine;
    // A release that waits for a canary's start is unproven, however long that takes.
    const needsStart = (memory.incident?.needsStart.length ?? 0) > 0;
    const isTried =
      release.guard !== undefined && (needsStart || (release.state === 'RUNNING' && !isOverdue(release, last, 0)));
    const canaries = consumers.filter(({ has }) => has);
    const { rivals } = this.context;
    const names = canaries.map(({ name }) => name);
    this.observations.hasHadRival ||= rivals.rivalOf(release.id, names, false) !== undefined;
    rivals.record(release.id, {
      clock,
      services: new Set(consumers.flatMap(({ services }) => services)),
      canaries: new Map(canaries.map(({ name, enteredAt = 0 }) => [name, isTried && enteredAt >= memory.attempt])),
    });
  }

  /** Restores a step's size, after canaries have left or consumers have been added. */
  private async refill(
    release: Release,
    found: ConsumerList,
    consumers: readonly ExaminedConsumer[],
    doubt: string,
  ): Promise<Refill | undefined> {
    const index = currentStep(release);
    const step = release.steps[index];
    const slots = slotsOf(release, index);
    const hasCanaries = consumers.some(({ has }) => has);
    // While consumers reconnect to other members, the canary count may be too low.
    const isEmpty = slots.pinned.size === 0 && currentLimit(release) === NO_RANK;
    if (!step || (!isEmpty && doubt !== '')) return undefined;
    if (!release.pinned) return hasCanaries && !isEmpty ? undefined : this.higherLimit(release);
    if (hasCanaries && isFull(release) && !step.remainingServices) return undefined;
    const groups = groupsOf(consumers, step);
    const rules = rulesFor(release, found);
    if (this.observations.awaitedAbsences().length > 0) {
      const pins = withoutSubstitutes(step, groups, slots, rules);
      return pins && { limit: currentLimit(release), pins, hasCanaries };
    }
    const selection = select(step, groups, slots, rules);
    if (!isWorthRefill(step, groups, selection, slots)) return undefined;
    // A service's first canary deserves a whole step.
    const [added, removed] = [new Set(selection.pins?.added), new Set(selection.pins?.removed)];
    const kept = new Set(
      groups.flatMap(({ admitted, place, service }) => (admitted && !removed.has(place) ? service : [])),
    );
    const fresh = new Set(
      groups.flatMap(({ place, service }) => (added.has(place) && !kept.has(service) ? service : [])),
    );
    return { ...selection, hasCanaries: hasCanaries && !isAFifth(fresh.size, kept.size + fresh.size) };
  }

  /** Raises the hash limit of a release in the older format, without `Release.pinned`. */
  private async higherLimit(release: Release): Promise<Refill | undefined> {
    const { limit } = await selectStep(this.context.host, this.context.consumers, release, currentStep(release));
    return limit > currentLimit(release) ? { limit, hasCanaries: false } : undefined;
  }
}

/** A failing canary may be among the consumers that are missing from the list. */
function tooManyText(): string {
  return `a member has more than ${limits.consumersPerRelease} watches of these documents, too many to analyze: spread them over more members, or use "quorate config advance"`;
}

function isWorthStoring(decision: Decision | undefined, last: AnalysisResult | undefined, clock: number): boolean {
  if (!decision) return false;
  return decision.action !== undefined || decision.why !== last?.why || clock - last.clock >= pausedIntervalMs;
}

/** Each selection grows the release record, which is rewritten on every state change. */
function isFull({ admissions }: Release): boolean {
  const pinCount = admissions.reduce((sum, { pins }) => sum + (pins ? pins.added.length + pins.removed.length : 0), 0);
  return admissions.length >= limits.releaseAdmissions || pinCount >= limits.releasePins;
}
