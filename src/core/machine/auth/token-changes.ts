/** Changes to tokens. A rejected change has no effect. */

import { limits } from '../../../base/limits.js';
import { grantText } from '../../model/grant-text.js';
import { message } from '../../model/messages/message.js';
import type { ClaimCondition, Rule } from '../../model/rule.js';
import { grantsOfToken } from '../../model/token-grants.js';
import type { Token } from '../../model/users.js';
import { shown } from '../../model/validate.js';
import { failure } from '../failure.js';
import type { Parts } from '../parts.js';
import { replaySince } from '../replay-levels.js';
import type { ErrorResult } from '../types.js';
import { madeByCaller } from './authorship.js';
import { deleteToken, updateDerivedTokens } from './derived-tokens.js';
import { issuerNotFound, ssoHasNoCredentials, tooMany, tooManyGrants, userNotFound } from './errors.js';
import type { AuthTable } from './table.js';

export interface NewToken extends Omit<Token, 'id' | 'createdAtMs' | 'madeBy' | 'isExpiring' | 'derived'> {
  /** Replaces the rule of the same name, if there is one. It keeps its principal, so its streams stay open. */
  readonly replaces?: true | undefined;
  /** Also lets the token read secrets, among the documents that its grants cover. */
  readonly readsSecrets?: true | undefined;
}
export type TokenName = Pick<Token, 'user' | 'name'>;
export type TokenGrants = Pick<Token, 'user' | 'name' | 'grants'>;

/** Adds a token or a rule, and deletes the expired tokens that are no longer needed. */
export function addToken(parts: Parts, token: NewToken): ErrorResult | undefined {
  const { auth, wallMs, level } = parts;
  const { user, name, sha256, expiresAtMs, rule } = token;
  const owner = auth.users.get(user);
  if (!owner) return userNotFound(user);
  if (owner.sso) return ssoHasNoCredentials(user);
  const ruleError = rule && checkRule(auth, rule, level);
  if (ruleError) return ruleError;
  const permissions = auth.permissionsOf(owner.id, wallMs);
  const excessGrant = token.grants.find((grant) => !permissions?.allows(grant));
  if (excessGrant) {
    const reason = message('tokenExceedsUser', shown(user), shown(grantText(excessGrant)));
    return failure('PERMISSION_DENIED', reason, { user });
  }
  const expired = auth.tokens.all((each) => each.expiresAtMs <= wallMs);
  const known = auth.tokens.get(sha256);
  const replaced = known?.rule && (token.replaces || known.expiresAtMs <= wallMs) ? known : undefined;
  const isKept = (each: Token): boolean => each.expiresAtMs > wallMs && each !== replaced;
  const own = auth.tokens.all((each) => each.user === user && isKept(each));
  if (known !== replaced || own.some((each) => each.name === name))
    return failure('TOKEN_EXISTS', message('tokenExists', shown(user), shown(name)), {
      user,
      name,
    });
  if (own.filter((each) => !each.derived).length >= limits.tokensPerUser)
    return tooMany('UserTokens', limits.tokensPerUser);
  if (auth.tokens.count((each) => isKept(each) && !each.derived) >= limits.tokens)
    return tooMany('Tokens', limits.tokens);
  const grants = grantsOfToken(token.grants, token.readsSecrets === true && level >= replaySince.tokenExpiry);
  const error = tooManyGrants(grants, limits.tokenGrantBytes);
  if (error) return error;
  const kept = new Set(level >= replaySince.expiredCredentials ? stillNamed(expired, token, wallMs) : []);
  for (const each of expired) if (!kept.has(each)) auth.tokens.delete(each.sha256);
  const created = level >= replaySince.tokenExpiry && { createdAtMs: wallMs, ...madeByCaller(parts) };
  const added = { id: replaced?.id ?? auth.newPrincipal(), user, name, sha256, grants, expiresAtMs, ...created, rule };
  auth.tokens.set(sha256, added);
  if (replaced) updateDerivedTokens(auth, replaced, added);
  return undefined;
}

/** Returns the expired tokens that programs may still present, and that the new one does not replace. */
function stillNamed(expired: readonly Token[], added: NewToken, wallMs: number): Token[] {
  return expired
    .filter(({ isExpiring, expiresAtMs }) => isExpiring && wallMs - expiresAtMs < limits.expiredTokenMs)
    .filter(({ user, name, sha256 }) => sha256 !== added.sha256 && (user !== added.user || name !== added.name))
    .sort((a, b) => b.expiresAtMs - a.expiresAtMs || b.id - a.id)
    .slice(0, limits.expiredTokens);
}

function checkRule(auth: AuthTable, { issuer: name, conditions }: Rule, level: number): ErrorResult | undefined {
  const issuer = auth.issuers.get(name);
  if (!issuer) return issuerNotFound(name);
  if (issuer.audience === '')
    return failure('INVALID_FIELD', message('issuerWithoutAudience', shown(name)), { field: 'issuer' });
  if (level < replaySince.customSubjects && admitsStrangers(issuer.url, conditions))
    return failure('INVALID_FIELD', message('ruleAdmitsStrangers', shown(name)), { field: 'claims' });
  return undefined;
}

/** Log entries of level 17 were checked like this, so it must not change. model/known-issuers.ts has the full check. */
function admitsStrangers(issuerUrl: string, conditions: readonly ClaimCondition[]): boolean {
  const [ids, paths] = accountClaims.get(issuerUrl) ?? [];
  const namesAccount = ({ claim: name, value }: ClaimCondition): boolean | undefined => {
    const claim = name.replace(/^\//, '');
    if (value.endsWith('*')) return paths?.test(claim) && value.includes('/');
    return ids?.test(claim) || paths?.test(claim);
  };
  return ids !== undefined && !conditions.some(namesAccount);
}

const accountClaims: ReadonlyMap<string, readonly [ids: RegExp, paths: RegExp]> = new Map([
  [
    'https://token.actions.githubusercontent.com',
    [/^(?:repository_id|repository_owner(?:_id)?|enterprise(?:_id)?|actor_id)$/, /^(?:sub|repository|workflow_ref)$/],
  ],
  ['https://gitlab.com', [/^(?:project_id|namespace_id|user_id)$/, /^(?:sub|project_path|namespace_path)$/]],
]);

/** Idempotent, because several members may see the same token in use. */
export function announceExpiry({ auth, webhooks }: Parts, sha256: string): void {
  const token = auth.tokens.get(sha256);
  if (!token || token.isExpiring) return;
  auth.tokens.set(sha256, { ...token, isExpiring: true });
  webhooks.reportExpiringToken({ user: token.user, name: token.name, expiresAtMs: token.expiresAtMs });
}

/** A name has two tokens if a deleted one has come back from a damaged disk. */
export function revokeToken({ auth, level }: Parts, { user, name }: TokenName): ErrorResult | undefined {
  const tokens = auth.tokens.all((each) => each.user === user && each.name === name);
  if (tokens.length === 0) return tokenNotFound({ user, name });
  for (const token of level >= replaySince.expiredCredentials ? tokens : tokens.slice(0, 1)) deleteToken(auth, token);
  return undefined;
}

/** Revokes some of a token's or rule's grants, and the token itself if none are left, since no grants means the default. */
export function narrowToken({ auth }: Parts, { user, name, grants: lost }: TokenGrants): ErrorResult | undefined {
  const tokens = auth.tokens.all((each) => each.user === user && each.name === name);
  if (tokens.length === 0) return tokenNotFound({ user, name });
  const texts = new Set(lost.map(grantText));
  for (const token of tokens) {
    const narrowed = { ...token, grants: token.grants.filter((grant) => !texts.has(grantText(grant))) };
    if (narrowed.grants.length === 0) deleteToken(auth, token);
    else {
      auth.tokens.set(token.sha256, narrowed);
      if (token.rule) updateDerivedTokens(auth, token, narrowed);
    }
  }
  return undefined;
}

function tokenNotFound({ user, name }: TokenName): ErrorResult {
  return failure('TOKEN_NOT_FOUND', message('tokenNotFound', shown(user), shown(name)), { user, name });
}
