/**
 * The `etcdserverpb.Auth` methods for authenticating and reading. Users and roles are shared with all other protocols.
 */
import { ANONYMOUS } from '../../base/ids.js';
import type { AuthView } from '../../core/machine/views.js';
import { permissionsOf, rootPermission } from '../../core/model/etcd-permission.js';
import { need } from '../../core/model/grant.js';
import { ROOT_ROLE, type User } from '../../core/model/users.js';
import type { UnaryCall } from '../../server/call/unary-call.js';
import type { Handlers } from '../../server/grpc/handlers.js';
import { type AuthenticateRequest, type AuthenticateResponseIn, authService } from '../../wire/proto/gen/etcd.js';
import { readUsers, roleNamed, serveAuthChanges, userNamed } from './auth-changes.js';
import { etcdError } from './errors.js';
import { etcdHeader } from './header.js';

export function serveAuth(table: Handlers): void {
  table.unary(authService.authenticate, onAuthenticate);
  table.unary(authService.authStatus, (_request, call) => {
    // As in etcd, anyone may call this, but a token must be valid if one is sent.
    call.require(...(call.caller.principal === ANONYMOUS ? [] : [need.status]));
    read(call, ({ enabled, revision }) => ({ enabled, authRevision: revision }));
  });
  table.unary(authService.userList, (_request, call) => {
    call.require(need.admin);
    read(call, ({ users }) => ({ users: users.all().map(({ name }) => name) }));
  });
  table.unary(authService.roleList, (_request, call) => {
    call.require(need.admin);
    read(call, ({ roles }) => ({ roles: roles.all().map(({ name }) => name) }));
  });
  table.unary(authService.userGet, ({ name }, call) =>
    readOwn(
      call,
      (user) => user.name === name,
      (auth) => ({ roles: [...userNamed(auth, name).roles] }),
    ),
  );
  table.unary(authService.roleGet, ({ role }, call) =>
    readOwn(
      call,
      (user) => user.roles.includes(role),
      (auth) => {
        const { grants } = roleNamed(auth, role);
        const isAdmin = role === ROOT_ROLE || grants.some(({ kind }) => kind === 'admin');
        return { perm: isAdmin ? [rootPermission] : permissionsOf(grants) };
      },
    ),
  );
  serveAuthChanges(table);
}

/** Issues a token. Clients that get "authentication is not enabled" continue without one. */
function onAuthenticate({ name, password }: AuthenticateRequest, call: UnaryCall<AuthenticateResponseIn>): void {
  call.require();
  // Catch up first. Otherwise a password that was just changed on another member could yield an invalid token.
  call.after(call.authenticator.catchUp(), () => {
    if (!call.machine.auth.enabled) throw etcdError('AuthNotEnabled');
    call.after(call.caller.login(name, password), ({ token }) =>
      call.reply({ header: etcdHeader(call.replica, call.revision), token }),
    );
  });
}

function read<Res extends object>(call: UnaryCall<Res>, response: (auth: AuthView) => NoInfer<Res>): void {
  readUsers(call, ({ auth, revision }) =>
    call.reply({ header: etcdHeader(call.replica, revision), ...response(auth) }),
  );
}

/** Serves a read that users may make about themselves and their own roles, and administrators about anyone. */
function readOwn<Res extends object>(
  call: UnaryCall<Res>,
  isOwn: (user: User) => boolean,
  response: (auth: AuthView) => NoInfer<Res>,
): void {
  call.require(need.status);
  read(call, (auth) => {
    const holder = auth.holderOf(call.caller.principal);
    if (!holder || !isOwn(holder.user)) call.require(need.admin);
    return response(auth);
  });
}
