/** Changes to users, and enabling authentication. A rejected change has no effect. */

import { limits } from '../../../base/limits.js';
import { message } from '../../model/messages/message.js';
import { ROOT_ROLE, ROOT_USER, type User } from '../../model/users.js';
import { shown } from '../../model/validate.js';
import { failure } from '../failure.js';
import type { Parts } from '../parts.js';
import type { ErrorResult } from '../types.js';
import type { AuthView } from '../views.js';
import { madeByCaller } from './authorship.js';
import { adminNeeded, roleNotFound, ssoHasMappedRoles, ssoHasNoCredentials, tooMany, userNotFound } from './errors.js';
import type { AuthTable } from './table.js';

export interface NewUser {
  readonly user: string;
  /** Undefined if the user authenticates only with a certificate or a token. */
  readonly passwordHash?: string | undefined;
}

export interface UserRole {
  readonly user: string;
  readonly role: string;
}

export function addUser(parts: Parts, change: NewUser, roles: readonly string[] = []): ErrorResult | undefined {
  const { auth } = parts;
  const { user: name, passwordHash } = change;
  if (auth.users.get(name)) return failure('USER_EXISTS', message('userExists', shown(name)), { user: name });
  if (auth.users.size >= limits.users) return tooMany('Users', limits.users);
  if (roles.length > limits.rolesPerUser) return tooMany('UserRoles', limits.rolesPerUser);
  const missing = roles.find((role) => !isRole(auth, role));
  if (missing !== undefined) return roleNotFound(missing);
  const id = auth.newPrincipal();
  auth.users.set(name, { id, name, roles: [...new Set(roles)].sort(), password: passwordOf(parts, passwordHash) });
  return undefined;
}

/** Deletes the user and all of its tokens. */
export function deleteUser(auth: AuthTable, name: string): ErrorResult | undefined {
  const user = auth.users.get(name);
  if (!user) return userNotFound(name);
  if (mustStayAdmin(auth, user)) return adminNeeded();
  for (const { sha256 } of auth.tokens.all((token) => token.user === name)) auth.tokens.delete(sha256);
  auth.users.delete(name);
  return undefined;
}

export function setPassword(parts: Parts, { user: name, passwordHash }: NewUser): ErrorResult | undefined {
  const { auth } = parts;
  const user = auth.users.get(name);
  if (!user) return userNotFound(name);
  if (user.sso) return ssoHasNoCredentials(name);
  auth.users.set(name, { ...user, password: passwordOf(parts, passwordHash) });
  return undefined;
}

export function setSaslPassword(parts: Parts, name: string, encrypted: string | undefined): ErrorResult | undefined {
  const { auth } = parts;
  const user = auth.users.get(name);
  if (!user) return userNotFound(name);
  if (user.sso) return ssoHasNoCredentials(name);
  const sasl = encrypted === undefined ? undefined : { id: auth.newPrincipal(), encrypted, ...madeByCaller(parts) };
  auth.users.set(name, { ...user, sasl });
  return undefined;
}

export function setPerson(auth: AuthTable, name: string, person: string | undefined): ErrorResult | undefined {
  const user = auth.users.get(name);
  if (!user) return userNotFound(name);
  // Keep the passwords last, so the JSON matches that of a member that loaded the record without one and adds it later.
  const { id, roles, password, sasl, sso } = user;
  auth.users.set(name, { id, name, roles, person, password, sasl, sso });
  return undefined;
}

export function grantRole(auth: AuthTable, { user: name, role }: UserRole): ErrorResult | undefined {
  const user = auth.users.get(name);
  if (!user) return userNotFound(name);
  if (user.sso) return ssoHasMappedRoles(name, user.sso.issuer);
  if (!isRole(auth, role)) return roleNotFound(role);
  if (user.roles.includes(role)) return undefined;
  if (user.roles.length >= limits.rolesPerUser) return tooMany('UserRoles', limits.rolesPerUser);
  auth.users.set(name, { ...user, roles: [...user.roles, role].sort() });
  return undefined;
}

export function revokeRole(auth: AuthTable, { user: name, role }: UserRole): ErrorResult | undefined {
  const user = auth.users.get(name);
  if (!user) return userNotFound(name);
  if (user.sso) return ssoHasMappedRoles(name, user.sso.issuer);
  if (!user.roles.includes(role))
    return failure('ROLE_NOT_GRANTED', message('roleNotGranted', shown(name), shown(role)), { user: name, role });
  if (role === ROOT_ROLE && mustStayAdmin(auth, user)) return adminNeeded();
  auth.users.set(name, { ...user, roles: user.roles.filter((each) => each !== role) });
  return undefined;
}

/**
 * Ensures that the cluster has an administrator before authentication is enabled.
 * @param admin the user to create, or to give this password and the root role. If undefined, the user root must already
 * have the root role, as in etcd.
 */
export function ensureAdmin(parts: Parts, admin: NewUser | undefined): ErrorResult | undefined {
  const { auth } = parts;
  if (admin && !auth.users.get(admin.user)) return addUser(parts, admin, [ROOT_ROLE]);
  if (admin) return grantRole(auth, { user: admin.user, role: ROOT_ROLE }) ?? setPassword(parts, admin);
  const root = auth.users.get(ROOT_USER);
  if (auth.enabled || root?.roles.includes(ROOT_ROLE)) return undefined;
  return failure('ADMIN_NEEDED', message('administratorRequired'), {
    missing: root ? 'role' : 'user',
  });
}

/** Users of single sign-on do not count, because an issuer's outage would lock them out. */
export function mustStayAdmin(auth: AuthView, user: User): boolean {
  const isAdmin = ({ roles, sso }: User): boolean => !sso && roles.includes(ROOT_ROLE);
  return auth.enabled && isAdmin(user) && (user.name === ROOT_USER || auth.users.all(isAdmin).length === 1);
}

export function isRole(auth: AuthTable, name: string): boolean {
  return name === ROOT_ROLE || auth.roles.get(name) !== undefined;
}

function passwordOf(parts: Parts, hash: string | undefined): User['password'] {
  return hash === undefined ? undefined : { id: parts.auth.newPrincipal(), hash, ...madeByCaller(parts) };
}
