/** RPCs that read users, roles and tokens. Responses never include password or token hashes. */

import { groupBy } from '../../base/collections/group-by.js';
import { QuorateError } from '../../base/errors.js';
import { ANONYMOUS } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { wallNow } from '../../base/wall-clock.js';
import type { AuthView } from '../../core/machine/views.js';
import { effectiveGrants } from '../../core/model/effective-grants.js';
import { type Grant, need } from '../../core/model/grant.js';
import { grantText, parseGrant } from '../../core/model/grant-text.js';
import { Permissions } from '../../core/model/permissions.js';
import { ANONYMOUS_ROLE, DNS_ROLE, type Token } from '../../core/model/users.js';
import { isExpiring } from '../../server/auth/token-expiry.js';
import { headerOf } from '../../server/call/header.js';
import type { UnaryCall } from '../../server/call/unary-call.js';
import { indirectReaders } from '../../server/remains/indirect-readers.js';
import type {
  AllowedUserIn,
  AuthRoleIn,
  AuthTokenIn,
  ListAuthRequest,
  ListAuthResponseIn,
  WhoAmIRequest,
  WhoAmIResponseIn,
  WhoCanRequest,
  WhoCanResponseIn,
} from '../../wire/proto/gen/quorate.js';

/** Checking a grant takes about as long as encoding this many bytes. */
const bytesPerGrant = 32;

export function onWhoAmI(_request: WhoAmIRequest, call: UnaryCall<WhoAmIResponseIn>): void {
  // A caller with invalid credentials gets an error instead of being reported as anonymous.
  call.require(...(call.caller.principal === ANONYMOUS ? [] : [need.status]));
  call.readAt(undefined, ({ auth, revision }) => {
    const { user, token } = auth.holderOf(call.caller.principal) ?? {};
    const ownCredential = user?.id === call.caller.principal ? 'certificate' : user?.sso ? 'sso' : 'password';
    const by = token?.rule ? 'jwt' : token ? 'token' : ownCredential;
    const roles = new Set([...(user?.roles ?? []), ...(auth.roles.get(ANONYMOUS_ROLE) ? [ANONYMOUS_ROLE] : [])]);
    call.reply({
      header: headerOf(call.replica, revision),
      enabled: auth.enabled,
      ...(user && { user: user.name, by }),
      roles: [...roles].map((role) => roleView(auth, role)),
      token: token && tokenView(auth, token),
    });
  });
}

export function onList({ kind, name, pageToken }: ListAuthRequest, call: UnaryCall<ListAuthResponseIn>): void {
  if (!['users', 'roles', 'tokens'].includes(kind))
    throw new QuorateError('INVALID_FIELD', 'kind must be users, roles or tokens', { field: 'kind' });
  const holder = call.machine.auth.holderOf(call.caller.principal);
  const isOwn = kind === 'tokens' && holder && !holder.token && ['', holder.user.name].includes(name);
  call.require(isOwn ? need.status : need.admin);
  call.readAt(undefined, ({ auth, revision }) => {
    const only = isOwn && !call.permissions.isAdmin ? holder.user.name : name;
    const matchesName = (each: string): boolean => only === '' || each === only;
    const page = new Page(pageToken);
    const response: ListAuthResponseIn = { header: headerOf(call.replica, revision) };
    if (kind === 'users')
      response.users = page.of(
        auth.users.all((user) => matchesName(user.name)),
        ({ name, roles, password, sasl, person, sso }) => ({
          name,
          person,
          roles: [...roles],
          hasPassword: password !== undefined,
          hasSaslPassword: sasl && true,
          issuer: sso?.issuer,
          sub: sso?.sub,
          groups: sso && [...sso.groups],
        }),
      );
    else if (kind === 'roles')
      response.roles = page.of(
        auth.roles.all((role) => matchesName(role.name)),
        (role) => roleView(auth, role.name),
      );
    else {
      const tokens = auth.tokens.all((token) => matchesName(token.user));
      response.tokens = page.of(
        tokens.map((token) => ({ name: `${token.user}\n${token.name}`, token })),
        ({ token }) => tokenView(auth, token),
        ({ token }) => grantsOfUser(auth, token.user).length * bytesPerGrant,
      );
    }
    call.reply({ ...response, nextPageToken: page.next });
  });
}

/** Paginates by name, starting after the last name of the previous page. */
class Page {
  next = '';

  constructor(private readonly after: string) {}

  /** @param workOf the work of computing a view, in bytes, so that a page of small but costly views ends early too */
  of<Item extends { readonly name: string }, View>(
    all: readonly Item[],
    viewOf: (item: Item) => View,
    workOf = (_item: Item) => 0,
  ): View[] {
    const views: View[] = [];
    let bytes = 0;
    for (const item of all.filter(({ name }) => name > this.after).sort((a, b) => (a.name < b.name ? -1 : 1))) {
      const view = viewOf(item);
      views.push(view);
      bytes += Buffer.byteLength(JSON.stringify(view)) + workOf(item);
      if (bytes < limits.pageBytes) continue;
      this.next = item.name;
      break;
    }
    return views;
  }
}

export function onWhoCan(request: WhoCanRequest, call: UnaryCall<WhoCanResponseIn>): void {
  call.require(need.audit);
  const grant = parseGrant(request.grant);
  const part = 'verb' in grant ? need.some(grant) : grant;
  call.readAt(undefined, ({ auth, revision }) => {
    const now = wallNow();
    const permissionsOfRole = (role: string): Permissions => Permissions.of(auth.grantsOf([role]), false);
    const tokens = groupBy(
      auth.tokens.all(({ derived }) => !derived),
      ({ user }) => user,
    );
    const can = ({ id }: Pick<Token, 'id'>): boolean => auth.permissionsOf(id, now)?.allows(grant) ?? false;
    const remaining = auth.users.all().reverse();
    const users: AllowedUserIn[] = [];
    call.inTurns(() => {
      const user = remaining.pop();
      if (user && can(user))
        users.push({
          name: user.name,
          roles: user.roles.filter((role) => permissionsOfRole(role).allows(part)),
          tokens: (tokens.get(user.name) ?? [])
            .filter(can)
            .map(({ name }) => name)
            .sort(),
        });
      if (user) return false;
      const dns = grant.kind === 'service' && grant.verb === 'read' && permissionsOfRole(DNS_ROLE).allows(grant);
      const direct = { enabled: auth.enabled, anonymous: can({ id: ANONYMOUS }), dns, users };
      call.inSteps(indirectReaders(call, grant), (found) =>
        call.reply({ header: headerOf(call.replica, revision), ...direct, indirectReaders: found }),
      );
      return true;
    });
  });
}

function roleView(auth: AuthView, name: string): AuthRoleIn {
  return { name, grants: auth.grantsOf([name]).map(grantText) };
}

export function tokenView(auth: AuthView, token: Token): AuthTokenIn {
  const { id, user, name, grants, expiresAtMs, rule, derived } = token;
  // The time 0 shows the permissions of an expired token, too.
  const permissions = effectiveGrants(auth.permissionsOf(id, 0) ?? Permissions.none, [
    ...grantsOfUser(auth, user),
    ...grants,
  ]);
  const expiring = isExpiring(token, wallNow());
  const claims = Object.fromEntries(rule?.conditions.map(({ claim, value }) => [claim, value]) ?? []);
  const origin = { rule: rule && { issuer: rule.issuer, claims }, ruleOrder: rule && id, derived: derived && true };
  const created = { createdAtMs: token.createdAtMs, createdBy: token.madeBy && (token.madeBy[0] ?? {}) };
  return { user, name, grants: grants.map(grantText), expiresAtMs, permissions, expiring, ...origin, ...created };
}

function grantsOfUser(auth: AuthView, user: string): readonly Grant[] {
  return auth.grantsOf([...(auth.users.get(user)?.roles ?? []), ANONYMOUS_ROLE]);
}
