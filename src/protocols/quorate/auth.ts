/** `quorate.v1.AuthService`. */

import { QuorateError } from '../../base/errors.js';
import { UNKNOWN_CALLER } from '../../base/ids.js';
import { need } from '../../core/model/grant.js';
import type { AnonymousCallers } from '../../server/auth/anonymous-callers.js';
import type { Call } from '../../server/call/call.js';
import { headerOf } from '../../server/call/header.js';
import { protocolOf } from '../../server/call/protocol-of.js';
import type { UnaryCall } from '../../server/call/unary-call.js';
import type { Handlers } from '../../server/grpc/handlers.js';
import { authService, type LoginRequest, type LoginResponseIn } from '../../wire/proto/gen/quorate.js';
import { onChange } from './auth-change.js';
import { onList, onWhoAmI, onWhoCan } from './auth-reads.js';
import { onExchangeJwt } from './jwt-exchange.js';
import { onListRemains } from './remains.js';
import { onFinishSso, onStartSso, type SsoOptions } from './sso.js';

export function serveUsers(table: Handlers, anonymous: AnonymousCallers, sso: SsoOptions): void {
  table.unary(authService.login, onLogin);
  table.unary(authService.startSso, (request, call) => onStartSso(request, call, sso));
  table.unary(authService.finishSso, (request, call) => onFinishSso(request, call, sso));
  table.unary(authService.logout, (_request, call) =>
    logOut(call, (pending) => call.reply({ header: headerOf(call.replica, call.revision), pending })),
  );
  table.unary(authService.whoAmI, onWhoAmI);
  table.unary(authService.change, onChange);
  table.unary(authService.exchangeJwt, (request, call) => {
    call.require(need.status);
    whenIdentified(call, () => onExchangeJwt(request, call));
  });
  table.unary(authService.list, onList);
  table.unary(authService.whoCan, onWhoCan);
  table.unary(authService.listRemains, onListRemains);
  table.unary(authService.listAnonymousCallers, (_request, call) => {
    call.require(need.audit);
    const callers = anonymous.all().map((caller) => ({ ...caller, protocol: protocolOf(caller.call) }));
    call.reply({ header: headerOf(call.replica, call.revision), sinceMs: anonymous.sinceMs, callers });
  });
}

/** Login also works while authentication is disabled, so that clients can be given credentials before it is enabled. */
export function onLogin({ user: name, password }: LoginRequest, call: UnaryCall<LoginResponseIn>): void {
  call.require();
  const acceptsLogin = (): boolean => call.machine.auth.enabled || call.machine.auth.users.get(name) !== undefined;
  const login = (): void => {
    if (!acceptsLogin())
      throw new QuorateError('USERS_OFF', 'authentication is not enabled in this cluster; connect without credentials');
    call.after(call.caller.login(name, password), ({ token, untilMs }) =>
      call.reply({ header: headerOf(call.replica, call.revision), session: token, expiresAtMs: untilMs }),
    );
  };
  if (acceptsLogin()) login();
  else call.after(call.authenticator.catchUp(), login);
}

/** @param done `isPending` is true if only this member knows of the logout so far */
export function logOut<Res>(call: Call<Res>, done: (isPending: boolean) => void): void {
  call.require();
  // Clients identify a member in this way, so even one without data must respond at once.
  if (call.caller.credential === undefined) done(false);
  else whenIdentified(call, () => call.after(call.caller.logout(), (isCommitted) => done(!isCommitted)));
}

/**
 * For requests that need no quorum. Catches up if the caller's session may have just been created on another member,
 * or if this member lacks the data to identify anyone.
 */
export function whenIdentified<Res>(call: Call<Res>, step: () => void): void {
  const { caller, authenticator } = call;
  const isUnknown = caller.principal === UNKNOWN_CALLER || (caller.isAnonymous && authenticator.lacksData);
  if (!isUnknown || caller.isLoggedOut) step();
  else call.after(authenticator.catchUp(), () => call.proceed(step));
}
