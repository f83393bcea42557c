/** Tokens that workloads get in exchange for a JWT, for programs that read their credential only once. */
import type { Principal } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { message } from '../../model/messages/message.js';
import type { JwtSubject, Token } from '../../model/users.js';
import { shown } from '../../model/validate.js';
import { failure } from '../failure.js';
import type { ErrorResult } from '../types.js';
import { invalidToken, tooMany } from './errors.js';
import type { AuthTable } from './table.js';

export interface TokenDerivation {
  /** The rule that the caller's JWT matches. */
  readonly parent: Principal;
  readonly sha256: string;
  readonly expiresAtMs: number;
  readonly subject: JwtSubject;
}

/** Whether the derivation only extends a token. That changes no permission, so the auth revision stays. */
export function isExtension(auth: AuthTable, { parent, sha256 }: TokenDerivation): boolean {
  return auth.tokens.get(sha256)?.derived?.parent === parent;
}

/** Creates or extends the token. Derived tokens have their own limits, so that many pods cannot use up a user's. */
export function deriveToken(auth: AuthTable, derivation: TokenDerivation, wallMs: number): ErrorResult | undefined {
  const { parent, sha256, subject } = derivation;
  const rule = auth.holderOf(parent)?.token;
  if (!rule?.rule) return invalidToken;
  const { user, grants } = rule;
  const expiresAtMs = Math.min(derivation.expiresAtMs, rule.expiresAtMs);
  const name = `${rule.name.slice(0, limits.labelLength - 13)}/${sha256.slice(0, 12)}`;
  const known = auth.tokens.get(sha256);
  if (known && isExtension(auth, derivation)) {
    auth.tokens.set(sha256, { ...known, expiresAtMs: Math.max(known.expiresAtMs, expiresAtMs) });
    return undefined;
  }
  const isLive = (token: Token): boolean => token.derived !== undefined && token.expiresAtMs > wallMs;
  const conflicts = (token: Token): boolean =>
    (token === known || (token.user === user && token.name === name)) && (!token.derived || isLive(token));
  if (auth.tokens.count(conflicts) > 0)
    return failure('TOKEN_EXISTS', message('tokenExists', shown(user), shown(name)), { user, name });
  if (auth.tokens.count(isLive) >= limits.derivedTokens) return tooMany('DerivedTokens', limits.derivedTokens);
  if (auth.tokens.count((each) => isLive(each) && each.derived?.parent === parent) >= limits.derivedTokensPerRule)
    return tooMany('RuleTokens', limits.derivedTokensPerRule);
  for (const each of auth.tokens.all((token) => token.derived !== undefined && !isLive(token)))
    auth.tokens.delete(each.sha256);
  auth.tokens.set(sha256, {
    id: auth.newPrincipal(),
    user,
    name,
    sha256,
    grants,
    expiresAtMs,
    derived: { parent, subject },
  });
  return undefined;
}

/** Deletes a token or a rule, and the tokens that were derived from it. */
export function deleteToken(auth: AuthTable, token: Token): void {
  if (token.rule) for (const { sha256 } of derivedFrom(auth, token)) auth.tokens.delete(sha256);
  auth.tokens.delete(token.sha256);
}

/** Makes derived tokens follow a replaced rule. Their JWTs are gone, so with other conditions they must be derived again. */
export function updateDerivedTokens(auth: AuthTable, before: Token, after: Token): void {
  const hasSameConditions = JSON.stringify(before.rule) === JSON.stringify(after.rule);
  for (const token of derivedFrom(auth, before)) {
    const expiresAtMs = Math.min(token.expiresAtMs, after.expiresAtMs);
    if (hasSameConditions) auth.tokens.set(token.sha256, { ...token, grants: after.grants, expiresAtMs });
    else auth.tokens.delete(token.sha256);
  }
}

function derivedFrom(auth: AuthTable, { id }: Token): Token[] {
  return auth.tokens.all(({ derived }) => derived?.parent === id);
}
