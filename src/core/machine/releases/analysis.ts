/** Records the results of canary analysis, keeps its timers, and moves the release. */
import { NO_LEASE } from '../../../base/ids.js';
import { groupSample, type Sample, withSample } from '../../model/analysis-history.js';
import { message, nested } from '../../model/messages/message.js';
import { type Action, type AnalysisResult, analysisResultKey, type Decision } from '../../model/releases/analysis.js';
import { type Evidence, evaluate, isRejected, keepBaseline } from '../../model/releases/legacy-analysis.js';
import {
  type AnalysisSettings,
  type CanarySelection,
  currentStep,
  isSuspended,
  type Release,
} from '../../model/releases/release.js';
import type { NextStep } from '../../model/releases/rollout.js';
import { MAX_ANALYSIS_GAP_MS, MAX_BAD_RESULTS, MAX_INCONCLUSIVE_MS } from '../bounds.js';
import { storedAt } from '../failure.js';
import { freezeError } from '../gate.js';
import type { Parts } from '../parts.js';
import { replaySince } from '../replay-levels.js';
import * as moves from './moves.js';

/** The canaries that the leader has selected in a round. */
export interface CanarySelections {
  /** More canaries for the current step. */
  readonly more: CanarySelection | undefined;
  /** True if the current step still has canaries. Adding more then does not restart its timer. */
  readonly hasCanaries: boolean;
  /** Undefined if the next step is not due. */
  readonly next: NextStep | undefined;
}

interface Move {
  run(): void;
  /** Any other move restarts the timers. */
  readonly keepsTime?: boolean;
}

export function applyDecision(parts: Parts, release: Release, decision: Decision, selections: CanarySelections): void {
  const { action, leastMs, isQueued, ...found } = decision;
  const timed = timedResult(parts, release, found, sampleOf(parts, release, decision));
  // Neither a wait for another release or a freeze nor the time before a retry makes the analysis inconclusive.
  const result = isQueued || action?.kind === 'retry' ? { ...timed, unsureMs: 0 } : timed;
  const move =
    (action && actionMove(parts, release, action, result)) ??
    (release.state === 'RUNNING' ? timedMove(parts, release, result, leastMs, selections) : undefined) ??
    refillMove(parts, release, selections);
  record(parts, release, result, move);
}

export function applyEvidence(
  parts: Parts,
  release: Release,
  analysis: AnalysisSettings,
  evidence: Evidence,
  selections: CanarySelections,
): void {
  const last = parts.releases.analysisResultOf(release);
  const baseline =
    release.pinned && evidence.baseline && keepBaseline(last?.baseline, evidence.baseline, currentStep(release));
  const signals = parts.level >= replaySince.releaseEvidence ? evidence.signals : undefined;
  const finding = evaluate({ ...evidence, baseline, signals }, analysis);
  const { chosen, rest, leastMs } = evidence;
  const found = { ...finding, chosen, rest, baseline, canaries: signals?.canaries };
  const sample = signals?.values && sampleOf(parts, release, { chosen, rest, values: signals.values });
  const result = timedResult(parts, release, found, sample);
  const isBad = result.badInRow >= MAX_BAD_RESULTS || isRejected(evidence, analysis);
  const move = isBad
    ? actionMove(parts, release, { kind: 'rollback' }, result)
    : (timedMove(parts, release, result, leastMs, selections) ?? refillMove(parts, release, selections));
  record(parts, release, result, move);
}

export function refillMove(parts: Parts, release: Release, { more, hasCanaries }: CanarySelections): Move | undefined {
  if (!more || !moves.isRefill(parts, release, more)) return undefined;
  const cause = byAnalysis(parts, hasCanaries ? message('tooFewCanaries') : message('newCanaries'));
  return { run: () => moves.refill(parts, release, more, cause), keepsTime: release.pinned && hasCanaries };
}

function record({ keys }: Parts, release: Release, result: AnalysisResult, move: Move | undefined): void {
  const stored: AnalysisResult = move?.keepsTime ? { ...result, movedAt: keys.revision + 1 } : result;
  keys.put(analysisResultKey(release), Buffer.from(JSON.stringify(stored)), NO_LEASE);
  move?.run();
}

function actionMove(parts: Parts, release: Release, action: Action, { why }: AnalysisResult): Move {
  const cause = byAnalysis(parts, why);
  switch (action.kind) {
    case 'rollback':
      return { run: () => moves.abort(parts, release, cause) };
    case 'suspend':
      return { run: () => moves.suspend(parts, release, cause) };
    case 'resume':
      return { run: () => moves.resume(parts, release, cause) };
    case 'withdraw':
      return { run: () => moves.withdraw(parts, release, action.ranks, cause), keepsTime: true };
    case 'retry':
      return { run: () => moves.retry(parts, release, action.ranks, cause), keepsTime: true };
  }
}

function timedMove(
  parts: Parts,
  release: Release,
  { verdict, why, goodMs, unsureMs }: AnalysisResult,
  leastMs: number,
  { next }: CanarySelections,
): Move | undefined {
  const step = release.steps[currentStep(release)];
  if (unsureMs >= MAX_INCONCLUSIVE_MS)
    return { run: () => moves.pause(parts, release, byAnalysis(parts, message('inconclusive', nested(why)))) };
  if (verdict !== 'GOOD' || goodMs < Math.max(step?.forMs ?? 0, leastMs) || !next) return undefined;
  // The step keeps its healthy time, so the release advances in the first round after the freeze.
  if (isFrozen(parts, release)) return undefined;
  if (!step?.approval) return { run: () => moves.advance(parts, release, next, byAnalysis(parts, why)) };
  const cause = byAnalysis(parts, message('approvalNeeded'));
  return { run: () => moves.awaitApproval(parts, release, cause), keepsTime: true };
}

/** The order of the fields is part of the replicated state. */
function timedResult(
  parts: Parts,
  release: Release,
  found: Omit<AnalysisResult, 'round' | 'movedAt' | 'badInRow' | 'goodMs' | 'unsureMs' | 'clock' | 'atMs'>,
  sample: Sample | undefined,
): AnalysisResult {
  const { releases, clock, wallMs, level } = parts;
  const { verdict, chosen, rest } = found;
  const last = releases.analysisResultOf(release);
  const timed = last?.movedAt === release.movedAt ? last : undefined;
  const passedMs = timed?.verdict === verdict ? Math.min(clock - timed.clock, MAX_ANALYSIS_GAP_MS) : 0;
  return {
    round: (last?.round ?? 0) + 1,
    movedAt: release.movedAt,
    verdict,
    why:
      verdict === 'GOOD' && isFrozen(parts, release)
        ? message('healthyButFrozen', nested(found.why))
        : storedAt(level, found.why),
    chosen,
    rest,
    badInRow: verdict === 'GOOD' ? 0 : (last?.badInRow ?? 0) + (verdict === 'BAD' ? 1 : 0),
    goodMs: (timed?.goodMs ?? 0) + (verdict === 'GOOD' ? passedMs : 0),
    unsureMs: verdict === 'UNSURE' ? (timed?.unsureMs ?? 0) + passedMs : 0,
    clock,
    atMs: wallMs,
    baseline: found.baseline,
    unverified: found.unverified,
    canaries: found.canaries,
    history: sample && withSample(last?.history ?? [], sample),
    services: found.services,
    memory: found.memory,
  };
}

function sampleOf(
  { wallMs, level }: Parts,
  release: Release,
  { chosen, rest, values, requests }: Pick<Decision, 'chosen' | 'rest' | 'values' | 'requests'>,
): Sample {
  if (level < replaySince.outcomeHistory) return [wallMs, groupSample(chosen), groupSample(rest), values];
  const phase = [currentStep(release), isSuspended(release)] as const;
  return [wallMs, groupSample(chosen, requests?.chosen), groupSample(rest, requests?.rest), values, phase];
}

function isFrozen(parts: Parts, release: Release): boolean {
  return freezeError(parts, [release]) !== undefined;
}

function byAnalysis({ level }: Parts, reason: string): moves.TransitionCause {
  return { movedBy: '', byGuard: true, why: storedAt(level, reason) };
}
