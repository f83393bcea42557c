/** Decides which rule a JWT matches. Errors quote nothing from the JWT. */

import { QuorateError } from '../../base/errors.js';
import type { Principal } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { wallNow } from '../../base/wall-clock.js';
import type { JwtTrust } from '../../core/machine/auth/table.js';
import { type Claims, claimAt } from '../../core/model/claims.js';
import {
  acceptsAudience,
  acceptsLifetime,
  describeUrlMismatch,
  type Issuer,
  keysOf,
  type PublicKey,
} from '../../core/model/issuer.js';
import { decidingRule, unmetCondition } from '../../core/model/rule.js';
import type { JwtSubject, Token } from '../../core/model/users.js';

export function invalidJwt(problem: string): QuorateError {
  return new QuorateError('INVALID_TOKEN', `the JWT ${problem}`);
}

export const expiredJwt = invalidJwt('has expired');
export const unknownKey = invalidJwt("is not signed with one of its issuer's keys");
const untrusted = 'is from an issuer that this cluster does not trust';
const unknownIssuer = invalidJwt(untrusted);
const otherAudience = invalidJwt('is for another audience');
const tooLong = invalidJwt('lasts longer than its issuer\'s settings allow ("quorate issuer set --max-lifetime")');
const noRule = invalidJwt('matches no rule; "quorate issuer test --jwt-file" shows an administrator why');

/** Rejects a verified JWT whose rule has expired. The caller is told no more than that no rule matches. */
export class ExpiredRuleError extends QuorateError {
  /** Not a property, so that the rule is never logged or sent with the error. */
  readonly #rule: Token;

  constructor(rule: Token, reason = noRule.reason) {
    super(reason, noRule.message, noRule.metadata);
    this.#rule = rule;
  }

  get rule(): Token {
    return this.#rule;
  }
}

/** Claims that name the pod or the CI run: those of Kubernetes, GitHub Actions and GitLab CI. */
const workloadClaims = { '/kubernetes.io/pod/name': 'pod', run_id: 'run', job_id: 'job' };

/** The bearer of a JWT whose signature has been verified. Its rule is looked up again whenever the trust changes. */
export class Workload {
  /** The end of the JWT's validity, including the allowance for clock skew. */
  readonly untilMs: number;
  readonly subject: JwtSubject;
  private match: { readonly trust: JwtTrust; readonly result: Token | QuorateError } | undefined;

  constructor(
    readonly claims: Claims,
    readonly key: PublicKey,
  ) {
    this.untilMs = Math.floor(Number(claims.exp) * 1_000) + limits.jwtClockSkewMs;
    const [workload] = Object.entries(workloadClaims).flatMap(([claim, kind]) => {
      const name = textOf(claimAt(claims, claim));
      return name === undefined ? [] : `${kind} ${name}`;
    });
    this.subject = { sub: textOf(claims.sub), workload };
  }

  ruleIn(trust: JwtTrust): Token | QuorateError {
    const { match } = this;
    if (match?.trust === trust) return match.result;
    const result = this.findRule(trust);
    this.match = { trust, result };
    return result;
  }

  /** Whether the JWT still acts as this rule. */
  isBoundTo(principal: Principal, trust: JwtTrust): boolean {
    const rule = this.ruleIn(trust);
    return 'id' in rule && rule.id === principal;
  }

  private findRule(trust: JwtTrust): Token | QuorateError {
    const candidates = issuersFor(this.claims, trust);
    if (candidates instanceof QuorateError) return candidates;
    // Many Kubernetes clusters have the same URL, so only the key tells them apart.
    const issuers = candidates.filter((issuer) => keysOf(issuer).some((key) => isSameKey(key, this.key)));
    if (issuers.length === 0) return unknownKey;
    const now = wallNow();
    const matching = trust.rules.filter(
      ({ rule }) => issuers.some(({ name }) => name === rule.issuer) && !unmetCondition(rule, this.claims),
    );
    const live = matching.filter(({ expiresAtMs }) => expiresAtMs > now);
    const [expired] = live.length === 0 ? matching : [];
    return expired ? new ExpiredRuleError(expired) : (decidingRule(live) ?? noRule);
  }
}

/** Returns the issuers that accept these claims, or why there is none. The signature is not considered. */
export function issuersFor(claims: Claims, trust: JwtTrust): readonly Issuer[] | QuorateError {
  const named = trust.issuers.filter(({ url }) => url === claims.iss);
  if (named.length === 0) {
    const [hint] = trust.issuers.flatMap(({ url }) => describeUrlMismatch(url, claims.iss) ?? []);
    return hint ? invalidJwt(`${untrusted}: ${hint}`) : unknownIssuer;
  }
  const addressed = named.filter((issuer) => acceptsAudience(issuer, claims));
  if (addressed.length === 0) return otherAudience;
  const accepting = addressed.filter((issuer) => acceptsLifetime(issuer, claims, wallNow()));
  return accepting.length > 0 ? accepting : tooLong;
}

export function isSameKey(a: PublicKey, b: PublicKey): boolean {
  return a === b || JSON.stringify(a) === JSON.stringify(b);
}

function textOf(value: unknown): string | undefined {
  if (typeof value !== 'string' && typeof value !== 'number') return undefined;
  // The round trip replaces lone surrogates, which a stored record cannot hold.
  return Buffer.from(String(value).slice(0, limits.labelLength)).toString();
}
