/** Errors for authentication and authorization. Their text is replicated state: see failure.ts before changing it. */
import { ANONYMOUS, type Principal } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { type Grant, type RequiredPermission, truncateNames } from '../../model/grant.js';
import { grantText } from '../../model/grant-text.js';
import { shown } from '../../model/validate.js';
import { failure } from '../failure.js';
import type { ErrorResult } from '../types.js';
import type { AuthTable } from './table.js';

/** Limits the permission text in an error, because keys can be long and errors of bulk writes are stored. */
const maxPermissionChars = 400;

export function denied(auth: AuthTable, principal: Principal, missing: RequiredPermission): ErrorResult {
  const short = 'verb' in missing ? { ...missing, ...truncateNames(missing, maxPermissionChars) } : missing;
  const need = grantText(short).slice(0, maxPermissionChars);
  if (principal === ANONYMOUS)
    return failure('LOGIN_REQUIRED', 'this cluster has users: log in with a password, a token or a certificate', {
      need,
    });
  const holder = auth.holderOf(principal);
  if (!holder) return invalidToken;
  const { user, token } = holder;
  const who = `${token ? `token ${shown(token.name)} of ` : ''}user ${shown(user.name)}`;
  const why = missing.kind === 'leasedKeys' ? 'may not write all that hangs on the lease' : `lacks the grant "${need}"`;
  return failure('PERMISSION_DENIED', `${who} ${why}`, { user: user.name, need });
}

export const invalidToken = failure('INVALID_TOKEN', 'the token or session is unknown, expired or revoked');

export function userNotFound(user: string): ErrorResult {
  return failure('USER_NOT_FOUND', `there is no user ${shown(user)}`, { user });
}

export function roleNotFound(role: string): ErrorResult {
  return failure('ROLE_NOT_FOUND', `there is no role ${shown(role)}`, { role });
}

export function adminNeeded(): ErrorResult {
  return failure(
    'ADMIN_NEEDED',
    'while users are on, the role root stays with the user root, and with the last user who has it',
  );
}

export function tooMany(what: string, max: number): ErrorResult {
  return failure('AUTH_LIMIT', `there can be at most ${max} ${what}`);
}

export function tooManyGrants(
  grants: readonly Grant[],
  maxBytes: number = limits.roleGrantBytes,
): ErrorResult | undefined {
  const bytes = grants.reduce((sum, grant) => sum + grantText(grant).length, 0);
  return bytes > maxBytes ? tooMany('characters in these grants together', maxBytes) : undefined;
}
