/** Keeps an administrator who can log in with a password, which is the only way into the console. */

import type { Principal } from '../../../base/ids.js';
import { sha256 } from '../../model/digest.js';
import type { Grant } from '../../model/grant.js';
import { message } from '../../model/messages/message.js';
import { ANONYMOUS_ROLE, ROOT_ROLE, type User } from '../../model/users.js';
import type { AuthChange } from '../commands/change-auth.js';
import { failure } from '../failure.js';
import type { ErrorResult } from '../types.js';
import type { AuthView } from '../views.js';

/** Returns an error if the change would take the `admin` permission or the password from the last user with both. */
export function checkLockout(auth: AuthView, change: AuthChange): ErrorResult | undefined {
  if (!auth.enabled) return undefined;
  const adminRoles = new Set([ROOT_ROLE, ...auth.roles.all(({ grants }) => hasAdmin(grants)).map(({ name }) => name)]);
  const admins = auth.users.all(
    ({ password, roles }) => password !== undefined && roles.some((r) => adminRoles.has(r)),
  );
  const remains = (user: User): boolean =>
    user.roles.some((role) => adminRoles.has(role) && !removesAccess(change, user.name, role));
  if (admins.length === 0 || admins.some(remains)) return undefined;
  return failure('ADMIN_NEEDED', message('lockout'));
}

/** Returns true if the user could no longer log in as an administrator through this role. */
function removesAccess(change: AuthChange, user: string, role: string): boolean {
  switch (change.action) {
    case 'deleteUser':
      return change.user === user;
    case 'setPassword':
      return change.user === user && change.passwordHash === undefined;
    case 'revokeRole':
      return change.user === user && change.role === role;
    case 'deleteRole':
      return change.role === role;
    case 'revokeGrants':
      return change.role === role && role !== ROOT_ROLE && hasAdmin(change.grants);
    default:
      return false;
  }
}

function hasAdmin(grants: readonly Grant[]): boolean {
  return grants.some(({ kind }) => kind === 'admin');
}

/**
 * Hashes the records that give a caller its access. The auth revision would not do as a precondition, because every token
 * exchange moves it. Members of different versions must agree on the result.
 */
export function accessDigest(auth: AuthView, principal: Principal): string {
  const { user, token } = auth.holderOf(principal) ?? {};
  const roles = [...(user?.roles ?? []), ANONYMOUS_ROLE].map((name) => auth.roles.get(name));
  const usesIssuer = user?.sso ?? token?.rule ?? token?.derived;
  const trust = usesIssuer && [auth.issuers.all(), auth.tokens.all(({ rule }) => rule !== undefined)];
  // A workload that loses its rule may match another user's.
  const others = token?.rule && [auth.users.all(({ sso }) => !sso), auth.roles.all()];
  return sha256(JSON.stringify([user, roles, trust, others]));
}
