/** Changes to tokens. A rejected change has no effect. */
import { limits } from '../../../base/limits.js';
import { allNames, type Grant, need } from '../../model/grant.js';
import { grantText } from '../../model/grant-text.js';
import { message } from '../../model/messages/message.js';
import type { Token } from '../../model/users.js';
import { shown } from '../../model/validate.js';
import { failure } from '../failure.js';
import type { ErrorResult } from '../types.js';
import { tooMany, tooManyGrants, userNotFound } from './errors.js';
import type { AuthTable } from './table.js';

export type NewToken = Omit<Token, 'id'>;
export type TokenName = Pick<Token, 'user' | 'name'>;

/**
 * Default grants of a token: everything an application needs, limited to its user's permissions, and no admin access.
 */
const defaultTokenGrants: readonly Grant[] = [
  { kind: 'config', verb: 'write', ...allNames },
  { kind: 'service', verb: 'manage', ...allNames },
  { kind: 'key', verb: 'readwrite', ...allNames },
  need.session,
  need.metrics,
];

/** Adds a token and deletes all expired tokens. */
export function addToken(auth: AuthTable, token: NewToken, wallMs: number): ErrorResult | undefined {
  const { user, name, sha256, expiresAtMs } = token;
  const owner = auth.users.get(user);
  if (!owner) return userNotFound(user);
  const rights = auth.rightsOf(owner.id, wallMs);
  const excessGrant = token.grants.find((grant) => !rights?.allows(grant));
  if (excessGrant) {
    const why = message('tokenExceedsUser', shown(user), shown(grantText(excessGrant)));
    return failure('PERMISSION_DENIED', why, { user });
  }
  const expired = auth.tokens.all((each) => each.expiresAtMs <= wallMs);
  const own = auth.tokens.all((each) => each.user === user && each.expiresAtMs > wallMs);
  if (auth.tokens.get(sha256) || own.some((each) => each.name === name))
    return failure('TOKEN_EXISTS', message('tokenExists', shown(user), shown(name)), {
      user,
      name,
    });
  if (own.length >= limits.tokensPerUser) return tooMany('UserTokens', limits.tokensPerUser);
  if (auth.tokens.size - expired.length >= limits.tokens) return tooMany('Tokens', limits.tokens);
  const grants = token.grants.length > 0 ? token.grants : defaultTokenGrants;
  const error = tooManyGrants(grants, limits.tokenGrantBytes);
  if (error) return error;
  for (const each of expired) auth.tokens.delete(each.sha256);
  auth.tokens.set(sha256, { id: auth.newPrincipal(), user, name, sha256, grants, expiresAtMs });
  return undefined;
}

export function revokeToken(auth: AuthTable, { user, name }: TokenName): ErrorResult | undefined {
  const [token] = auth.tokens.all((each) => each.user === user && each.name === name);
  if (!token) return failure('TOKEN_NOT_FOUND', message('tokenNotFound', shown(user), shown(name)), { user, name });
  auth.tokens.delete(token.sha256);
  return undefined;
}
