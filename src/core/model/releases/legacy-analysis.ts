/**
 * The rules by which the state machine judges a release below feature level `canaryRules`, and a release from before
 * `canaryAccuracy` at any level. Released logs are replayed with them, so they must never change.
 */

import { type Message, message, nested, quoting, verbatim } from '../messages/message.js';
import type { Baseline, Canary, ConsumerCounts, Finding, KeptBaseline, RequestCounts } from './analysis.js';
import type { AnalysisSettings } from './release.js';

/** The measurements that the leader has collected. `chosen` are the canaries, and `rest` are the other consumers. */
export interface Evidence {
  readonly chosen: ConsumerCounts;
  readonly rest: ConsumerCounts;
  /** Human-readable examples: one failing canary, and one canary that rejected the release. */
  readonly failure: string;
  readonly refusal: string;
  /** The reason why the counts may be wrong, or empty if they are complete. */
  readonly doubt: string;
  /** The minimum step duration. A shorter step would end before the canaries' health checks could fail. */
  readonly leastMs: number;
  /**
   * Measurements from before the release. Present only if the release lists its canaries individually
   * (`Release.pinned`).
   */
  readonly baseline?: Baseline | undefined;
  /** Ignored below feature level `releaseEvidence`. */
  readonly signals?: Signals | undefined;
}

/** The leader's findings beyond the counts. Each text is empty if it does not apply. */
export interface Signals {
  /** Why the release is bad, whatever the counts say. */
  readonly fault: string;
  /** Why the release must not advance. Unlike a doubt, this does not prevent a rollback. */
  readonly hold: string;
  /** Why the absence of failures does not show that the canaries are healthy. */
  readonly unverified: string;
  /** A few canaries, the failing ones first. */
  readonly canaries: readonly Canary[];
  /** The value of each metric condition's query, or null if it has none. */
  readonly values: readonly (number | null)[];
}

export const minCalls = 20;
const minErrors = 5;

export function isRejected({ chosen }: Evidence, { acceptRefusals }: AnalysisSettings): boolean {
  return chosen.refused > acceptRefusals;
}

export function evaluate(evidence: Evidence, analysis: AnalysisSettings): Finding {
  const finding = evaluateCounts(evidence, analysis);
  const { signals, doubt } = evidence;
  if (!signals || finding.verdict === 'BAD' || doubt !== '') return finding;
  if (signals.fault !== '') return bad(verbatim(signals.fault));
  if (finding.verdict === 'UNSURE') return finding;
  if (signals.hold !== '') return inconclusive(verbatim(signals.hold));
  if (signals.unverified === '') return finding;
  return { verdict: 'GOOD', why: message('unverified', signals.unverified, nested(finding.why)), unverified: true };
}

function evaluateCounts(evidence: Evidence, analysis: AnalysisSettings): Finding {
  const { chosen, rest, doubt, baseline } = evidence;
  if (isRejected(evidence, analysis))
    return bad(quoting(message('canariesRejected', chosen.refused, chosen.consumers), evidence.refusal));
  if (doubt !== '') return inconclusive(verbatim(doubt));
  if (chosen.consumers === 0) return inconclusive(message('noCanaries'));
  // Exclude failures that predate the release. They are not its fault and must not mask the failures that are.
  const [canaries, others] = [without(chosen, baseline?.chosenFailing), without(rest, baseline?.restFailing)];
  const outage = inconclusive(message('outage', rest.failing, rest.consumers));
  if (isOutage(others)) return outage;
  const health = healthText(evidence);
  if (canaries.failing > 0 && isAbove(20, canaries.failing, canaries.consumers, others.failing, others.consumers))
    return bad(quoting(health, evidence.failure));
  if (isOutage(rest)) return outage;
  if (canaries.consumers === 0) return inconclusive(message('alreadyFailing'));
  if (chosen.unchecked === canaries.consumers) return inconclusive(message('healthUnknown'));
  return evaluateErrorRates(chosen, rest, baseline) ?? { verdict: 'GOOD', why: health };
}

type Health = Pick<ConsumerCounts, 'consumers' | 'failing'>;

function without({ consumers, failing }: Health, alreadyFailing = 0): Health {
  return { consumers: consumers - alreadyFailing, failing: failing - alreadyFailing };
}

function isOutage({ consumers, failing }: Health): boolean {
  return failing > 0 && 5 * failing >= consumers;
}

function healthText({ chosen, rest, baseline }: Evidence): Message {
  if (baseline && rest.consumers === 0)
    return message('healthAgainstBaseline', chosen.failing, chosen.consumers, baseline.chosenFailing);
  const older = baseline ? baseline.chosenFailing + baseline.restFailing : 0;
  return message('health', chosen.failing, chosen.consumers, rest.failing, rest.consumers, older);
}

/**
 * Accumulates the canaries' pre-release call counts across steps. Each step contributes the largest sample reported for
 * its new canaries.
 */
export function keepBaseline(last: KeptBaseline | undefined, reported: Baseline, step: number): KeptBaseline {
  const { calls, errors } = (last?.step === step ? last.earlier : last) ?? { calls: 0, errors: 0 };
  const sum = { calls: calls + reported.calls, errors: errors + reported.errors };
  const largest = last && last.calls > sum.calls ? last : sum;
  return { ...reported, calls: largest.calls, errors: largest.errors, step, earlier: { calls, errors } };
}

/**
 * Compares error rates. Returns undefined if they give no cause for concern, or if consumers do not report their calls.
 */
function evaluateErrorRates(
  chosen: ConsumerCounts,
  rest: ConsumerCounts,
  baseline: Baseline | undefined,
): Finding | undefined {
  const usesBaseline = rest.consumers === 0 && baseline !== undefined && baseline.calls >= minCalls;
  const control = usesBaseline ? baseline : rest;
  if (chosen.calls + control.calls === 0) return undefined;
  const isElevated =
    chosen.errors >= minErrors && isAbove(1, chosen.errors, chosen.calls, control.errors, control.calls);
  if (rest.consumers === 0 && !usesBaseline)
    return isElevated ? inconclusive(message('errorsWithoutControl', chosen.errors, chosen.calls)) : undefined;
  if (chosen.calls < minCalls || control.calls < minCalls)
    return inconclusive(message('tooFewRequests', chosen.calls, control.calls, usesBaseline));
  return isElevated && isSignificant(chosen, control)
    ? bad(message('errorRates', chosen.errors, chosen.calls, control.errors, control.calls, usesBaseline))
    : undefined;
}

/** Returns true if the first ratio exceeds the second by at least `points` percentage points. 0/0 counts as 0. */
function isAbove(points: number, part: number, total: number, otherPart: number, otherTotal: number): boolean {
  const [n, m] = [BigInt(total), BigInt(otherTotal || 1)];
  return 100n * (BigInt(part) * m - BigInt(otherPart) * n) >= BigInt(points) * n * m;
}

/**
 * Returns true if the error rates differ by at least three standard deviations. This is the pooled two-proportion
 * z-test, squared and rearranged to avoid division.
 */
function isSignificant(a: RequestCounts, b: RequestCounts): boolean {
  const [n, m, errors] = [BigInt(a.calls), BigInt(b.calls), BigInt(a.errors + b.errors)];
  const difference = BigInt(a.errors) * m - BigInt(b.errors) * n;
  return difference ** 2n * (n + m) >= 9n * errors * (n + m - errors) * n * m;
}

function bad(reason: Message): Finding {
  return { verdict: 'BAD', why: reason };
}

function inconclusive(reason: Message): Finding {
  return { verdict: 'UNSURE', why: reason };
}
