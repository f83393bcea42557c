/**
 * What the guard of a release makes of its consumers. The last judgement is JSON at `/quorate/judgement/{namespace}/{id, 16 digits}`. The replicated state
 * goes by these rules, which is why they compute in whole numbers, and why another threshold asks for a level (src/base/levels.ts).
 */
import type { Key } from '../../base/ids.js';
import { type Guard, type Release, releasePath } from './release.js';

export interface Counts {
  readonly consumers: number;
  /** FAILING, or ended by themselves. */
  readonly failing: number;
  readonly unchecked: number;
  readonly refused: number;
  readonly calls: number;
  readonly errors: number;
}

export type Calls = Pick<Counts, 'calls' | 'errors'>;

/** How consumers were before the release reached them. `calls` and `errors` are those of the canaries, as far as members still have them. */
export interface Baseline extends Calls {
  /** How many of `chosen.failing` were already failing when they got the release. */
  readonly chosenFailing: number;
  /** How many of `rest.failing` were already failing when the release began. */
  readonly restFailing: number;
}

/** Members forget calls after 30 s, so the judgement keeps those of the baseline. */
export interface KeptBaseline extends Baseline {
  readonly step: number;
  /** The part of `calls` and `errors` that earlier steps contributed. */
  readonly earlier: Calls;
}

/** What the leader has gathered. */
export interface Evidence {
  readonly chosen: Counts;
  readonly rest: Counts;
  /** Of one of the chosen that fails, and of one that refuses, for people. */
  readonly failure: string;
  readonly refusal: string;
  /** Why the counts may be wrong; empty: they are whole. */
  readonly doubt: string;
  /** A shorter step would be over before the checks of the chosen can fail. */
  readonly leastMs: number;
  /** Only for releases that are `pinned`. */
  readonly baseline?: Baseline | undefined;
}

export interface Finding {
  readonly verdict: 'GOOD' | 'BAD' | 'UNSURE';
  readonly why: string;
}

export interface Judgement extends Finding, Pick<Evidence, 'chosen' | 'rest'> {
  /** Counts the judgements of the release from 1. */
  readonly round: number;
  /** `movedAt` of the release that was judged: times count anew once it has moved. */
  readonly movedAt: number;
  /** Since the last good one. An unsure one, as after each election, does not break the row. */
  readonly badInRow: number;
  readonly goodMs: number;
  readonly unsureMs: number;
  /** By the cluster clock, and by the wall clock. */
  readonly clock: number;
  readonly atMs: number;
  readonly baseline?: KeptBaseline | undefined;
}

export function judgementKey({ namespace, id }: Release): Key {
  return `/quorate/judgement/${releasePath(namespace, id)}` as Key;
}

const leastCalls = 20;
const leastErrors = 5;

export function isRefused({ chosen }: Evidence, { acceptRefusals }: Guard): boolean {
  return chosen.refused > acceptRefusals;
}

export function weigh(evidence: Evidence, guard: Guard): Finding {
  const { chosen, rest, doubt, baseline } = evidence;
  if (isRefused(evidence, guard))
    return bad(`${chosen.refused} of ${chosen.consumers} that had it refused it (${evidence.refusal})`);
  if (doubt !== '') return unsure(doubt);
  if (chosen.consumers === 0) return unsure('nobody has it');
  // A failure that is older than the release is not its fault, and must not hide one that is.
  const [canaries, others] = [without(chosen, baseline?.chosenFailing), without(rest, baseline?.restFailing)];
  const outage = unsure(`${rest.failing} of ${rest.consumers} fail without it`);
  if (isOutage(others)) return outage;
  const health = healthText(evidence);
  if (canaries.failing > 0 && isAbove(20, canaries.failing, canaries.consumers, others.failing, others.consumers))
    return bad(`${health} (${evidence.failure})`);
  if (isOutage(rest)) return outage;
  if (canaries.consumers === 0) return unsure('all that have it were already failing before the step');
  if (chosen.unchecked === canaries.consumers) return unsure('the health of those who have it is not known yet');
  return weighErrors(chosen, rest, baseline) ?? { verdict: 'GOOD', why: health };
}

type Health = Pick<Counts, 'consumers' | 'failing'>;

function without({ consumers, failing }: Health, alreadyFailing = 0): Health {
  return { consumers: consumers - alreadyFailing, failing: failing - alreadyFailing };
}

function isOutage({ consumers, failing }: Health): boolean {
  return failing > 0 && 5 * failing >= consumers;
}

function healthText({ chosen, rest, baseline }: Evidence): string {
  const canaries = `${chosen.failing} of ${chosen.consumers} that had it FAILING`;
  if (baseline && rest.consumers === 0)
    return `${canaries}, ${baseline.chosenFailing} of ${chosen.consumers} before the step`;
  const older = baseline ? baseline.chosenFailing + baseline.restFailing : 0;
  return `${canaries}, ${rest.failing} of ${rest.consumers} others${older > 0 ? `; ${older} already failed before the step` : ''}`;
}

/** Each step adds the largest sample that was reported of its new canaries. */
export function keepBaseline(last: KeptBaseline | undefined, reported: Baseline, step: number): KeptBaseline {
  const { calls, errors } = (last?.step === step ? last.earlier : last) ?? { calls: 0, errors: 0 };
  const sum = { calls: calls + reported.calls, errors: errors + reported.errors };
  const largest = last && last.calls > sum.calls ? last : sum;
  return { ...reported, calls: largest.calls, errors: largest.errors, step, earlier: { calls, errors } };
}

/** A finding without what a consumer has said, which may quote from any document of the release. */
export function withoutQuote(why: string): string {
  return why.replace(/ \(.*/s, '');
}

/** Undefined: nothing speaks against it. Programs need not report their calls. */
function weighErrors(chosen: Counts, rest: Counts, baseline: Baseline | undefined): Finding | undefined {
  const usesBaseline = rest.consumers === 0 && baseline !== undefined && baseline.calls >= leastCalls;
  const [control, when] = usesBaseline ? [baseline, 'before the step'] : [rest, 'without'];
  if (chosen.calls + control.calls === 0) return undefined;
  const errors = `${chosen.errors} of ${chosen.calls} calls failed with it`;
  const areMany =
    chosen.errors >= leastErrors && isAbove(1, chosen.errors, chosen.calls, control.errors, control.calls);
  if (rest.consumers === 0 && !usesBaseline) return areMany ? unsure(`${errors}, and nobody is without it`) : undefined;
  if (chosen.calls < leastCalls || control.calls < leastCalls)
    return unsure(`too few calls to compare: ${chosen.calls} with it, ${control.calls} ${when}`);
  return areMany && isSignificant(chosen, control)
    ? bad(`${errors}, ${control.errors} of ${control.calls} ${when}`)
    : undefined;
}

/** The first share is at least so many percentage points above the second, which is 0 where it is of nothing. */
function isAbove(points: number, part: number, whole: number, otherPart: number, otherWhole: number): boolean {
  const [n, m] = [BigInt(whole), BigInt(otherWhole || 1)];
  return 100n * (BigInt(part) * m - BigInt(otherPart) * n) >= BigInt(points) * n * m;
}

/** The error rates are three standard deviations apart: the pooled z-test of two proportions, squared and multiplied out. */
function isSignificant(a: Calls, b: Calls): boolean {
  const [n, m, errors] = [BigInt(a.calls), BigInt(b.calls), BigInt(a.errors + b.errors)];
  const difference = BigInt(a.errors) * m - BigInt(b.errors) * n;
  return difference ** 2n * (n + m) >= 9n * errors * (n + m - errors) * n * m;
}

function bad(why: string): Finding {
  return { verdict: 'BAD', why };
}

function unsure(why: string): Finding {
  return { verdict: 'UNSURE', why };
}
