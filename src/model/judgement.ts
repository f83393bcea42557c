/**
 * What the guard of a release makes of its consumers. The last judgement is JSON at `/quorate/judgement/{namespace}/{id, 16 digits}`. The replicated state
 * goes by these rules, which is why they compute in whole numbers, and why another threshold asks for a level (src/base/levels.ts).
 */
import type { Key } from '../base/ids.js';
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
  const { chosen, rest, doubt } = evidence;
  if (isRefused(evidence, guard))
    return bad(`${chosen.refused} of ${chosen.consumers} that had it refused it (${evidence.refusal})`);
  if (doubt !== '') return unsure(doubt);
  if (chosen.consumers === 0) return unsure('nobody has it');
  if (rest.failing > 0 && 5 * rest.failing >= rest.consumers)
    return unsure(`${rest.failing} of ${rest.consumers} fail without it`);
  const health = `${chosen.failing} of ${chosen.consumers} that had it FAILING, ${rest.failing} of ${rest.consumers} others`;
  if (isAbove(20, chosen.failing, chosen.consumers, rest.failing, rest.consumers))
    return bad(`${health} (${evidence.failure})`);
  if (chosen.unchecked === chosen.consumers) return unsure('the health of those who have it is not known yet');
  return weighErrors(chosen, rest) ?? { verdict: 'GOOD', why: health };
}

/** A finding without what a consumer has said, which may quote from any document of the release. */
export function withoutQuote(why: string): string {
  return why.replace(/ \(.*/s, '');
}

/** Undefined: nothing speaks against it. Programs need not report their calls. */
function weighErrors(chosen: Counts, rest: Counts): Finding | undefined {
  if (chosen.calls + rest.calls === 0) return undefined;
  const errors = `${chosen.errors} of ${chosen.calls} calls failed with it`;
  const areMany = chosen.errors >= leastErrors && isAbove(1, chosen.errors, chosen.calls, rest.errors, rest.calls);
  if (rest.consumers === 0) return areMany ? unsure(`${errors}, and nobody is without it`) : undefined;
  if (chosen.calls < leastCalls || rest.calls < leastCalls)
    return unsure(`too few calls to compare: ${chosen.calls} with it, ${rest.calls} without`);
  return areMany && isSignificant(chosen, rest) ? bad(`${errors}, ${rest.errors} of ${rest.calls} without`) : undefined;
}

/** The first share is at least so many percentage points above the second, which is 0 where it is of nothing. */
function isAbove(points: number, part: number, whole: number, otherPart: number, otherWhole: number): boolean {
  const [n, m] = [BigInt(whole), BigInt(otherWhole || 1)];
  return 100n * (BigInt(part) * m - BigInt(otherPart) * n) >= BigInt(points) * n * m;
}

/** The error rates are three standard deviations apart: the pooled z-test of two proportions, squared and multiplied out. */
function isSignificant(a: Counts, b: Counts): boolean {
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
