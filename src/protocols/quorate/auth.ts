/** `quorate.v1.AuthService`. */
import type { AnonymousCallers } from '../../auth/anonymous-callers.js';
import { QuorateError } from '../../base/errors.js';
import { need } from '../../model/grant.js';
import { authService, type LoginRequest, type LoginResponseIn } from '../../proto/gen/quorate.js';
import type { Handlers } from '../../server/handlers.js';
import { headerOf } from '../../server/header.js';
import { protocolOf } from '../../server/protocol-of.js';
import type { UnaryCall } from '../../server/unary-call.js';
import { onChange } from './auth-change.js';
import { onList, onWhoAmI, onWhoCan } from './auth-reads.js';

export function serveUsers(table: Handlers, anonymous: AnonymousCallers): void {
  table.unary(authService.login, onLogin);
  table.unary(authService.whoAmI, onWhoAmI);
  table.unary(authService.change, onChange);
  table.unary(authService.list, onList);
  table.unary(authService.whoCan, onWhoCan);
  table.unary(authService.listAnonymousCallers, (_request, call) => {
    call.require(need.audit);
    const callers = anonymous.all().map((caller) => ({ ...caller, protocol: protocolOf(caller.call) }));
    call.reply({ header: headerOf(call.replica, call.revision), sinceMs: anonymous.sinceMs, callers });
  });
}

/** Also while users are off, so that programs can be given their names first. */
export function onLogin({ user: name, password }: LoginRequest, call: UnaryCall<LoginResponseIn>): void {
  call.require();
  const isAsked = (): boolean => call.machine.auth.enabled || call.machine.auth.users.get(name) !== undefined;
  const login = (): void => {
    if (!isAsked()) throw new QuorateError('USERS_OFF', 'users are off in this cluster: call without a name');
    call.after(call.caller.login(name, password), ({ token, untilMs }) =>
      call.reply({ header: headerOf(call.replica, call.revision), session: token, expiresAtMs: untilMs }),
    );
  };
  if (isAsked()) login();
  else call.after(call.authenticator.catchUp(), login);
}
