/** The conditions by which a workload rule selects JWTs. */
import { limits } from '../../base/limits.js';
import { type Claims, checkClaimName, claimAt } from './claims.js';
import { checkAtMost, checkAuthName, invalidField, shown } from './validate.js';

export interface ClaimCondition {
  /** A top-level name, or a JSON Pointer. */
  readonly claim: string;
  /** An exact value, or a prefix followed by `*`. */
  readonly value: string;
}

export interface Rule {
  readonly issuer: string;
  /** Sorted by claim. A JWT must meet all of them. */
  readonly conditions: readonly ClaimCondition[];
}

/** Claims that all JWTs of an issuer share, or that the caller chooses. */
const genericClaims = /^\/?(?:iss|aud|exp|iat|nbf|jti|typ|ver|nonce)(?:\/|$)/;
/** The start of every subject of GitHub Actions, GitLab CI and Kubernetes. */
const genericSubjects = ['repo:', 'project_path:', 'system:serviceaccount:'];

/**
 * Validates a rule's conditions.
 * @throws QuorateError INVALID_FIELD
 */
export function conditionsOf(claims: Readonly<Record<string, string>>): ClaimCondition[] {
  const entries = Object.entries(claims).sort(([a], [b]) => (a < b ? -1 : 1));
  checkAtMost('claims', entries.length, 'conditions', limits.ruleConditions);
  const conditions = entries.map(([claim, value]) => {
    checkClaimName(claim, 'claim');
    if (checkAuthName(value, 'claim value').slice(0, -1).includes('*'))
      throw invalidField('claims', `has the value ${shown(value)}, but "*" is allowed only at the end`);
    return { claim, value };
  });
  if (conditions.some(isSelective)) return conditions;
  throw invalidField('claims', 'must have a condition that tells workloads apart, such as one on "sub"');
}

/** Whether every JWT that meets the `inner` conditions also meets the `outer` ones. */
export function covers(outer: readonly ClaimCondition[], inner: readonly ClaimCondition[]): boolean {
  return outer.every(({ claim, value }) =>
    inner.some((each) => matches(value, each.value) && pointerOf(each.claim) === pointerOf(claim)),
  );
}

export function isNarrower(a: readonly ClaimCondition[], b: readonly ClaimCondition[]): boolean {
  return covers(b, a) && !covers(a, b);
}

/**
 * Chooses among the rules that a JWT matches: the oldest, unless another is narrower. A new rule therefore takes over
 * only the JWTs that it singles out.
 * @param matching oldest first
 */
export function decidingRule<T extends { readonly rule: Rule }>(matching: readonly T[]): T | undefined {
  let chosen: T | undefined;
  for (const each of matching) if (!chosen || isNarrower(each.rule.conditions, chosen.rule.conditions)) chosen = each;
  return chosen;
}

/** `sub` and `/sub` are the same claim. */
export function pointerOf(claim: string): string {
  return claim.startsWith('/') ? claim : `/${claim.replaceAll('~', '~0').replaceAll('/', '~1')}`;
}

/** Returns the first condition that the claims do not meet. A list meets a condition if one of its items does. */
export function unmetCondition({ conditions }: Rule, claims: Claims): ClaimCondition | undefined {
  return conditions.find(({ claim, value }) => ![claimAt(claims, claim)].flat().some((each) => matches(value, each)));
}

export function conditionText({ claim, value }: ClaimCondition): string {
  return `${claim}=${value}`;
}

function matches(pattern: string, value: unknown): boolean {
  // Parsing rounds a large number, which could then equal another workload's ID.
  if (typeof value !== 'string' && typeof value !== 'boolean' && !Number.isSafeInteger(value)) return false;
  return pattern.endsWith('*') ? String(value).startsWith(pattern.slice(0, -1)) : String(value) === pattern;
}

function isSelective({ claim, value }: ClaimCondition): boolean {
  if (genericClaims.test(claim)) return false;
  return !value.endsWith('*') || !genericSubjects.some((start) => start.startsWith(value.slice(0, -1)));
}
