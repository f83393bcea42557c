/** `etcdserverpb.Auth`: logging in and reading. Users and roles are the same as over every other protocol. */
import { ANONYMOUS } from '../../base/ids.js';
import type { AuthTable } from '../../core/machine/auth/table.js';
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
    // For everybody, but a token that is shown must be good (etcd).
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

/** Clients that hear that authentication is off go on without a token. */
function onAuthenticate({ name, password }: AuthenticateRequest, call: UnaryCall<AuthenticateResponseIn>): void {
  call.require();
  // Or a password that was just changed at another member would get a token that is good for nothing.
  call.after(call.authenticator.catchUp(), () => {
    if (!call.machine.auth.enabled) throw etcdError('AuthNotEnabled');
    call.after(call.caller.login(name, password), ({ token }) =>
      call.reply({ header: etcdHeader(call.replica, call.revision), token }),
    );
  });
}

function read<Res extends object>(call: UnaryCall<Res>, answer: (auth: AuthTable) => NoInfer<Res>): void {
  readUsers(call, ({ auth, revision }) => call.reply({ header: etcdHeader(call.replica, revision), ...answer(auth) }));
}

/** Users may read about themselves and their roles, administrators about all. */
function readOwn<Res extends object>(
  call: UnaryCall<Res>,
  isOwn: (user: User) => boolean,
  answer: (auth: AuthTable) => NoInfer<Res>,
): void {
  call.require(need.status);
  read(call, (auth) => {
    const holder = auth.holderOf(call.caller.principal);
    if (!holder || !isOwn(holder.user)) call.require(need.admin);
    return answer(auth);
  });
}
