import { UNKNOWN_CALLER } from '../../../base/ids.js';
import { allNames, type NamedGrant, type NamedKind, need } from '../../../core/model/grant.js';
import { namesText } from '../../../core/model/grant-text.js';
import { ANONYMOUS_ROLE } from '../../../core/model/users.js';
import type { Access } from '../../../server/call/access.js';
import { staleRead } from '../../../server/call/call.js';
import type { Session } from '../../../wire/http/access.js';
import { authService } from '../../../wire/proto/gen/quorate.js';
import { onLogin } from '../auth.js';
import { json, native, type RouteHandlers } from './router.js';

export function sessionRoutes(cluster: string) {
  return {
    'GET /session': json((_input, call) => {
      call.require();
      const reply = (): void => call.reply(sessionOf(call, cluster));
      // This route needs no quorum, but an unknown session may have just been created on another member, so catch up.
      if (call.caller.principal === UNKNOWN_CALLER)
        call.after(call.authenticator.catchUp(), () => call.readAt(staleRead, reply));
      else reply();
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
      cookie.remove();
      call.reply({});
    }),
  } satisfies Partial<RouteHandlers>;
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
    readDocuments: names('config', 'read'),
    writeDocuments: names('config', 'write'),
    approveDocuments: names('config', 'approve'),
    overrideDocuments: names('config', 'override'),
    readServices: names('service', 'read'),
    manageServices: names('service', 'manage'),
  };
  return { cluster, member: replica.memberName, usersOn: auth.enabled, user: user?.name, roles, may };
}
