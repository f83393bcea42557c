/** Errors for authentication and authorization. Their text is replicated state: see failure.ts before changing it. */
import { ANONYMOUS, type Principal } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { type Grant, type RequiredPermission, truncateNames } from '../../model/grant.js';
import { grantText } from '../../model/grant-text.js';
import { message, nested } from '../../model/messages/message.js';
import type { Token } from '../../model/users.js';
import { shown } from '../../model/validate.js';
import { failure } from '../failure.js';
import { replaySince } from '../replay-levels.js';
import type { ErrorResult } from '../types.js';
import type { AuthView } from '../views.js';

/** Limits the permission text in an error, because keys can be long and errors of bulk writes are stored. */
const maxPermissionChars = 400;

export function denied(
  { auth, level }: { readonly auth: AuthView; readonly level: number },
  principal: Principal,
  missing: RequiredPermission,
): ErrorResult {
  const short = 'verb' in missing ? { ...missing, ...truncateNames(missing, maxPermissionChars) } : missing;
  const need = grantText(short).slice(0, maxPermissionChars);
  if (principal === ANONYMOUS)
    return failure('LOGIN_REQUIRED', message('loginRequired'), {
      need,
    });
  const holder = auth.holderOf(principal);
  if (!holder) return invalidToken;
  const { user, token } = holder;
  const who = nested(token ? message('token', shown(token.name), shown(user.name)) : message('user', shown(user.name)));
  if (token && level >= replaySince.tokenExpiry && limitingToken(auth, principal, missing)) {
    const isSecret = 'verb' in missing && missing.verb === 'secrets';
    const limit = isSecret ? message('tokenWithoutSecrets', who, need) : message('tokenTooNarrow', who, need);
    return failure('PERMISSION_DENIED', limit, { user: user.name, need, token: token.name });
  }
  const reason = missing.kind === 'leasedKeys' ? message('leasedKeysDenied', who) : message('missingGrant', who, need);
  return failure('PERMISSION_DENIED', reason, { user: user.name, need });
}

/** Returns the caller's token if its user has a permission that the caller is missing. */
export function limitingToken(auth: AuthView, principal: Principal, missing: RequiredPermission): Token | undefined {
  const holder = auth.holderOf(principal);
  return holder?.token && auth.permissionsOf(holder.user.id, 0)?.allows(missing) ? holder.token : undefined;
}

export const invalidToken = failure('INVALID_TOKEN', message('invalidToken'));

export function userNotFound(user: string): ErrorResult {
  return failure('USER_NOT_FOUND', message('userNotFound', shown(user)), { user });
}

export function roleNotFound(role: string): ErrorResult {
  return failure('ROLE_NOT_FOUND', message('roleNotFound', shown(role)), { role });
}

export function issuerNotFound(name: string): ErrorResult {
  return failure('ISSUER_NOT_FOUND', message('issuerNotFound', shown(name)), { name });
}

/** A password or token would outlast the person's account at the issuer, so not even an administrator may add one. */
export function ssoHasNoCredentials(user: string): ErrorResult {
  return failure('SSO_USER', message('ssoCredentials', shown(user)), { user });
}

export function ssoHasMappedRoles(user: string, issuer: string): ErrorResult {
  return failure('SSO_USER', message('ssoRoles', shown(user), issuer), { user });
}

export function adminNeeded(): ErrorResult {
  return failure('ADMIN_NEEDED', message('rootRoleRequired'));
}

export function tooMany(
  what:
    | 'Users'
    | 'Roles'
    | 'Tokens'
    | 'Issuers'
    | 'DerivedTokens'
    | 'RuleTokens'
    | 'UserRoles'
    | 'UserTokens'
    | 'GrantCharacters',
  max: number,
): ErrorResult {
  return failure('AUTH_LIMIT', message(`tooMany${what}`, max));
}

export function tooManyGrants(
  grants: readonly Grant[],
  maxBytes: number = limits.roleGrantBytes,
): ErrorResult | undefined {
  const bytes = grants.reduce((sum, grant) => sum + grantText(grant).length, 0);
  return bytes > maxBytes ? tooMany('GrantCharacters', maxBytes) : undefined;
}
