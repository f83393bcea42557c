/** The `etcdserverpb.Auth` methods that change users and roles. Requests are validated in the same order as in etcd. */

import { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import type { AuthChange } from '../../core/machine/commands/change-auth.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { AuthView } from '../../core/machine/views.js';
import { grantOf } from '../../core/model/etcd-permission.js';
import { type NamedGrant, need } from '../../core/model/grant.js';
import { grantText } from '../../core/model/grant-text.js';
import { ANONYMOUS_ROLE, ROOT_ROLE, ROOT_USER, type Role, type User } from '../../core/model/users.js';
import { checkAuthName } from '../../core/model/validate.js';
import { newSigningKey } from '../../server/auth/sessions.js';
import { staleRead } from '../../server/call/call.js';
import { changeAuth, withPasswordHash } from '../../server/call/change-auth.js';
import type { UnaryCall } from '../../server/call/unary-call.js';
import type { Handlers } from '../../server/grpc/handlers.js';
import {
  type AuthEnableResponseIn,
  type AuthRoleAddRequest,
  type AuthRoleDeleteRequest,
  type AuthRoleGrantPermissionRequest,
  type AuthRoleRevokePermissionRequest,
  type AuthUserAddRequest,
  type AuthUserChangePasswordRequest,
  type AuthUserDeleteRequest,
  type AuthUserGrantRoleRequest,
  type AuthUserRevokeRoleRequest,
  authService,
} from '../../wire/proto/gen/etcd.js';
import { etcdError } from './errors.js';
import { etcdHeader } from './header.js';

export function serveAuthChanges(table: Handlers): void {
  table.unary(authService.authEnable, changing(enable));
  table.unary(authService.authDisable, changing(disable));
  table.unary(authService.userAdd, changing(addUser));
  table.unary(authService.userDelete, changing(deleteUser));
  table.unary(authService.userChangePassword, changing(changePassword));
  table.unary(authService.userGrantRole, changing(grantRole));
  table.unary(authService.userRevokeRole, changing(revokeRole));
  table.unary(authService.roleAdd, changing(addRole));
  table.unary(authService.roleDelete, changing(deleteRole));
  table.unary(authService.roleGrantPermission, changing(grantPermission));
  table.unary(authService.roleRevokePermission, changing(revokePermission));
}

/** An auth change, with its password not yet hashed. Undefined if the request would change nothing. */
type Plan = (AuthChange & { readonly password?: string | undefined }) | undefined;

/**
 * Builds a handler for an auth change. The state machine makes the final decision, but `plan` runs first so that a
 * no-op needs no password hash.
 */
function changing<Req>(
  plan: (auth: AuthView, request: Req) => Plan,
): (request: Req, call: UnaryCall<AuthEnableResponseIn>) => void {
  return (request, call) => {
    call.require(need.admin);
    readUsers(call, ({ auth }) => {
      const response = (revision = call.revision) => ({ header: etcdHeader(call.replica, revision) });
      const planned = plan(auth, request);
      if (!planned) {
        call.reply(response());
        return;
      }
      const { password, ...change } = planned;
      withPasswordHash(call, change, password, (hashed) => changeAuth(call, hashed, '', response));
    });
  };
}

/**
 * Reads users and roles after a read barrier. If this member still knows of no user or role after trying to catch up,
 * it skips the barrier and responds from local state, which needs no quorum.
 */
export function readUsers<Res extends object>(call: UnaryCall<Res>, read: (machine: StateMachine) => void): void {
  const proceed = (): void => call.readAt(call.machine.auth.isUnused ? staleRead : undefined, read);
  if (call.machine.auth.isUnused) call.after(call.authenticator.catchUp(), proceed);
  else proceed();
}

function enable(auth: AuthView): Plan {
  if (auth.enabled) return undefined;
  const root = auth.users.get(ROOT_USER);
  if (!root?.roles.includes(ROOT_ROLE)) throw etcdError(root ? 'RootRoleNotExist' : 'RootUserNotExist');
  return { action: 'enable', signingKey: newSigningKey() };
}

function disable(auth: AuthView): Plan {
  return auth.enabled ? { action: 'disable' } : undefined;
}

function addUser(auth: AuthView, request: AuthUserAddRequest): Plan {
  const { name, options } = request;
  if (name === '') throw etcdError('UserEmpty');
  if (auth.users.get(name)) throw etcdError('UserAlreadyExist');
  return {
    action: 'addUser',
    user: checkAuthName(name, 'user'),
    password: options?.no_password ? undefined : passwordOf(request),
  };
}

function deleteUser(auth: AuthView, { name }: AuthUserDeleteRequest): Plan {
  return { action: 'deleteUser', user: userNamed(auth, name).name };
}

function changePassword(auth: AuthView, request: AuthUserChangePasswordRequest): Plan {
  return { action: 'setPassword', user: userNamed(auth, request.name).name, password: passwordOf(request) };
}

/**
 * Returns the request's password, or undefined if it is empty. As in etcd, a hash is ignored when a password is given.
 */
function passwordOf({ password, hashedPassword }: AuthUserChangePasswordRequest): string | undefined {
  if (password === '' && hashedPassword !== '')
    throw new QuorateError('INVALID_FIELD', 'hashedPassword is not supported: send the password');
  return password || undefined;
}

function grantRole(auth: AuthView, { user, role }: AuthUserGrantRoleRequest): Plan {
  if (userNamed(auth, user).roles.includes(role)) return undefined;
  return { action: 'grantRole', user, role: role === ROOT_ROLE ? role : roleNamed(auth, role).name };
}

function revokeRole(auth: AuthView, { name, role }: AuthUserRevokeRoleRequest): Plan {
  if (!userNamed(auth, name).roles.includes(role)) throw etcdError('RoleNotGranted');
  return { action: 'revokeRole', user: name, role };
}

function addRole(_auth: AuthView, { name }: AuthRoleAddRequest): Plan {
  if (name === '') throw etcdError('RoleEmpty');
  return { action: 'addRole', role: checkAuthName(name, 'role'), grants: [] };
}

function deleteRole(auth: AuthView, { role }: AuthRoleDeleteRequest): Plan {
  if (auth.enabled && role === ROOT_ROLE) throw etcdError('InvalidAuthMgmt');
  return { action: 'deleteRole', role: roleNamed(auth, role).name };
}

function grantPermission(auth: AuthView, { name, perm }: AuthRoleGrantPermissionRequest): Plan {
  if (!perm) throw etcdError('PermissionNotGiven');
  const grant = grantOf(perm);
  if (!grant) throw etcdError('InvalidAuthMgmt');
  const role = roleNamed(auth, name).name;
  // Reject grants to the anonymous role: a script written for etcd would not know that they apply to unauthenticated
  // callers.
  if (role === ANONYMOUS_ROLE)
    throw new QuorateError(
      'INVALID_FIELD',
      `role ${role} applies to anonymous callers: choose another name, ` +
        'or use "quorate grant" to give everyone access to keys',
    );
  if (isLonger(grant, limits.grantLength))
    throw new QuorateError('INVALID_FIELD', `a permission must have at most ${limits.grantLength} characters`);
  return { action: 'addGrants', role, grants: [grant], anyVerb: true };
}

function revokePermission(auth: AuthView, { role, key, range_end }: AuthRoleRevokePermissionRequest): Plan {
  const { name } = roleNamed(auth, role);
  const grant = grantOf({ permType: 0, key, range_end });
  if (!grant || isLonger(grant, limits.roleGrantBytes)) throw etcdError('PermissionNotGranted');
  return { action: 'revokeGrants', role: name, grants: [grant], anyVerb: true };
}

/** Whether a grant's text form exceeds a length. A huge grant is rejected without being formatted. */
function isLonger(grant: NamedGrant, maxLength: number): boolean {
  return Math.max(grant.key.length, grant.end?.length ?? 0) > maxLength || grantText(grant).length > maxLength;
}

/** @throws QuorateError UserNotFound */
export function userNamed(auth: AuthView, name: string): User {
  const user = auth.users.get(name);
  if (!user) throw etcdError('UserNotFound');
  return user;
}

/** @throws QuorateError RoleNotFound */
export function roleNamed(auth: AuthView, name: string): Role {
  const role = auth.roles.get(name);
  if (!role) throw etcdError('RoleNotFound');
  return role;
}
