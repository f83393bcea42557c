import { UNKNOWN_CALLER } from '../../../base/ids.js';
import { allNames, type NamedGrant, type NamedKind, need } from '../../../core/model/grant.js';
import { namesText } from '../../../core/model/grant-text.js';
import { ANONYMOUS_ROLE } from '../../../core/model/users.js';
import type { Access } from '../../../server/call/access.js';
import { type Call, staleRead } from '../../../server/call/call.js';
import type { Session } from '../../../wire/http/access.js';
import { authService } from '../../../wire/proto/gen/quorate.js';
import { onLogin } from '../auth.js';
import { json, native, type RouteHandlers } from './router.js';

export function sessionRoutes(cluster: string) {
  return {
    'GET /session': json((_input, call) => {
      call.require();
      whenIdentified(call, () => call.reply(sessionOf(call, cluster)));
    }),
    'POST /session': native(
      authService.login,
      onLogin,
      (input) => input,
      ({ session, expiresAtMs }, { cookie }) => {
        cookie.set(session);
        return { expiresAtMs };
      },
    ),
    'DELETE /session': json((_input, call, { cookie }) => {
      call.require();
      // Remove the cookie whatever happens next, so that the browser is logged out even without a quorum.
      cookie.remove();
      whenIdentified(call, () =>
        call.after(call.caller.logout(), (isCommitted) => call.reply(isCommitted ? {} : { pending: true })),
      );
    }),
  } satisfies Partial<RouteHandlers>;
}

/** These routes need no quorum, but an unknown session may have just been created on another member, so catch up. */
function whenIdentified<Res>(call: Call<Res>, step: () => void): void {
  if (call.caller.principal !== UNKNOWN_CALLER || call.caller.isLoggedOut) step();
  else call.after(call.authenticator.catchUp(), () => call.readAt(staleRead, step));
}

function sessionOf({ machine: { auth }, caller: { principal }, rights, replica }: Access, cluster: string): Session {
  const { user, token } = auth.holderOf(principal) ?? {};
  const roles = [...(user?.roles ?? [])];
  const grants = [...auth.grantsOf([...roles, ANONYMOUS_ROLE]), ...(token?.grants ?? [])];
  // To list the names that the caller may access, test only the name ranges of the grants. Any range that both a token
  // and its user allow appears in a grant of one of them.
  const names = (kind: NamedKind, verb: NamedGrant['verb']): string[] => {
    const named = [allNames, ...grants.flatMap((grant) => ('verb' in grant && grant.kind === kind ? grant : []))];
    return [...new Set(named.filter(({ key, end }) => rights.allows({ kind, verb, key, end })).map(namesText))];
  };
  const may = {
    status: rights.allows(need.status),
    members: rights.allows(need.members),
    audit: rights.allows(need.audit),
    admin: rights.isAdmin,
    readKeys: rights.allows(need.some(need.keys('read', allNames.key, allNames.end))),
    writeKeys: rights.allows(need.some(need.keys('write', allNames.key, allNames.end))),
    readDocuments: names('config', 'read'),
    writeDocuments: names('config', 'write'),
    approveDocuments: names('config', 'approve'),
    overrideDocuments: names('config', 'override'),
    readServices: names('service', 'read'),
    manageServices: names('service', 'manage'),
  };
  return { cluster, member: replica.memberName, usersOn: auth.enabled, user: user?.name, roles, may };
}
