import { checkoutCliPath } from '../../../base/package.js';
import { wallNow } from '../../../base/wall-clock.js';
import { allNames, type NamedGrant, type NamedKind, need } from '../../../core/model/grant.js';
import { namesText } from '../../../core/model/grant-text.js';
import { ANONYMOUS_ROLE } from '../../../core/model/users.js';
import { invalidField } from '../../../core/model/validate.js';
import type { Access } from '../../../server/call/access.js';
import type { Session } from '../../../wire/http/access.js';
import { authService } from '../../../wire/proto/gen/quorate.js';
import { logOut, onLogin, whenIdentified } from '../auth.js';
import { onFinishSso, onStartSso, type SsoOptions } from '../sso.js';
import { json, native, type RouteHandlers } from './router.js';

const cliPath = checkoutCliPath();

export interface SessionOptions extends SsoOptions {
  readonly clusterName: string;
  readonly dataDirectory?: string;
}

export function sessionRoutes(options: SessionOptions) {
  return {
    'GET /session': json((_input, call) => {
      call.require();
      whenIdentified(call, () => call.reply(sessionOf(call, options)));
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
    'POST /session/sso': native(
      authService.startSso,
      (request, call) => onStartSso(request, call, options),
      (input) => input,
      ({ url, flow }) => ({ url, flow }),
    ),
    'POST /session/sso/finish': native(
      authService.finishSso,
      (request, call) => onFinishSso(request, call, options),
      (input) => input,
      ({ session, expiresAtMs }, { cookie }) => {
        if (session === '') throw invalidField('flow', 'must come from POST /session/sso');
        cookie.set(session, Math.ceil((expiresAtMs - wallNow()) / 1_000) * 1_000);
        return { expiresAtMs };
      },
    ),
    'DELETE /session': json((_input, call, { cookie }) => {
      // Remove the cookie whatever happens next, so that the browser is logged out even without a quorum.
      cookie.remove();
      logOut(call, (pending) => call.reply(pending ? { pending } : {}));
    }),
  } satisfies Partial<RouteHandlers>;
}

function sessionOf(
  { machine: { auth }, caller, permissions, replica }: Access,
  { clusterName: cluster, dataDirectory, singleSignOn }: SessionOptions,
): Session {
  const { user, token } = auth.holderOf(caller.principal) ?? {};
  const roles = [...(user?.roles ?? [])];
  const grants = [...auth.grantsOf([...roles, ANONYMOUS_ROLE]), ...(token?.grants ?? [])];
  // To list the names that the caller may access, test only the name ranges of the grants. Any range that both a token
  // and its user allow appears in a grant of one of them.
  const names = (kind: NamedKind, verb: NamedGrant['verb']): string[] => {
    const named = [allNames, ...grants.flatMap((grant) => ('verb' in grant && grant.kind === kind ? grant : []))];
    return [...new Set(named.filter(({ key, end }) => permissions.allows({ kind, verb, key, end })).map(namesText))];
  };
  const may = {
    status: permissions.allows(need.status),
    members: permissions.allows(need.members),
    audit: permissions.allows(need.audit),
    admin: permissions.isAdmin,
    readKeys: permissions.allows(need.some(need.keys('read', allNames.key, allNames.end))),
    writeKeys: permissions.allows(need.some(need.keys('write', allNames.key, allNames.end))),
    readDocuments: names('config', 'read'),
    writeDocuments: names('config', 'write'),
    approveDocuments: names('config', 'approve'),
    overrideDocuments: names('config', 'override'),
    readServices: names('service', 'read'),
    manageServices: names('service', 'manage'),
  };
  const offered = singleSignOn.offered.map(({ name }) => name);
  const sso = { issuer: user?.sso?.issuer, issuers: offered.length > 0 ? offered : undefined };
  return {
    cluster,
    member: replica.memberName,
    usersOn: auth.enabled,
    user: user?.name,
    roles,
    may,
    ...sso,
    cliPath: may.admin ? cliPath : undefined,
    dataDirectory: may.admin ? dataDirectory : undefined,
  };
}
