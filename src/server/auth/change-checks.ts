/**
 * Rejects a rule that admits strangers, and a change that locks out its own caller. The member checks these instead of the
 * state machine, because only it has the claims of the caller's JWT.
 */

import { QuorateError } from '../../base/errors.js';
import type { Principal } from '../../base/ids.js';
import { wallNow } from '../../base/wall-clock.js';
import { mustStayAdmin } from '../../core/machine/auth/user-changes.js';
import type { AuthChange } from '../../core/machine/commands/change-auth.js';
import type { AuthView } from '../../core/machine/views.js';
import { AccessChange, type Accessor, type AccessState, type AccessToken } from '../../core/model/access.js';
import { missingAccountClaim } from '../../core/model/known-issuers.js';
import { grantsOfToken } from '../../core/model/token-grants.js';
import type { Token } from '../../core/model/users.js';
import { shown } from '../../core/model/validate.js';
import type { Workload } from './workload.js';

interface Caller {
  readonly principal: Principal;
  readonly workload?: Workload | undefined;
}

/** Returns false for a change that passes the checks whatever the state is. */
export function needsChecks(change: AuthChange): boolean {
  return effectOf(change) !== undefined;
}

/** @throws QuorateError INVALID_FIELD, ADMIN_NEEDED */
export function checkChange(auth: AuthView, caller: Caller, change: AuthChange): void {
  if (change.action === 'addToken' && change.rule) {
    const { issuer, conditions } = change.rule;
    const claim = missingAccountClaim(auth.issuers.get(issuer)?.url ?? '', conditions);
    if (claim) {
      const problem = `anyone can get a JWT from issuer ${shown(issuer)}, so a rule must name your account, for example by ${claim}`;
      throw new QuorateError('INVALID_FIELD', problem, { field: 'claims' });
    }
  }
  if (auth.enabled && locksOut(auth, caller, change))
    throw new QuorateError(
      'ADMIN_NEEDED',
      'this change would lock you out, because you would lose the permission "admin"; keep your own access, or make the change as another administrator',
    );
}

function locksOut(auth: AuthView, { principal, workload }: Caller, change: AuthChange): boolean {
  const holder = auth.holderOf(principal);
  const effect = effectOf(change);
  if (!holder || !effect) return false;
  const { user } = holder;
  const token = holder.token?.derived ? auth.holderOf(holder.token.derived.parent)?.token : holder.token;
  // These two are ways to log out.
  if (change.action === 'revokeToken' ? !token?.rule : change.action === 'deleteUser' && user.sso) return false;
  // The state machine keeps this user's role root, and has the better message.
  if (['deleteUser', 'revokeRole', 'deleteRole'].includes(change.action) && mustStayAdmin(auth, user)) return false;
  let caller: Accessor = { kind: 'user', user: user.name, needsPassword: principal === user.password?.id };
  if (token) caller = { kind: 'token', user: user.name, name: token.name };
  if (token?.rule && workload)
    caller = { kind: 'jwt', issuer: token.rule.issuer, claims: workload.claims, kid: workload.key.kid };
  const tokens = workload
    ? auth.trust.rules.filter(({ expiresAtMs }) => expiresAtMs > wallNow())
    : token
      ? [token]
      : [];
  const before = stateOf(auth, tokens, [user.name, ...('user' in change ? [change.user] : [])]);
  return new AccessChange(before, { ...before, ...effect(before) }, wallNow()).locksOut(caller);
}

/** Returns only the records that concern these tokens and users. */
function stateOf(auth: AuthView, tokens: readonly Token[], names: readonly string[]): AccessState {
  const users = [...names, ...tokens.map(({ user }) => user)].flatMap((name) => auth.users.get(name) ?? []);
  const { issuers } = auth.trust;
  return {
    users: new Map(users.map(({ name, roles, sso, password }) => [name, { roles, sso, hasPassword: !!password }])),
    roles: { get: (name) => auth.roles.get(name)?.grants },
    issuers: new Map(issuers.map((issuer) => [issuer.name, issuer])),
    tokens,
  };
}

type Effect = (before: AccessState) => Partial<AccessState>;

/** Returns undefined if the change cannot take the `admin` permission from anyone. */
function effectOf(change: AuthChange): Effect | undefined {
  switch (change.action) {
    case 'deleteUser':
      return ({ users }) => ({ users: changed(users, change.user, () => undefined) });
    case 'setPassword':
      if (change.passwordHash !== undefined) return undefined;
      return ({ users }) => ({ users: changed(users, change.user, (user) => ({ ...user, hasPassword: false })) });
    case 'revokeRole':
      return ({ users }) => ({
        users: changed(users, change.user, (user) => ({
          ...user,
          roles: user.roles.filter((role) => role !== change.role),
        })),
      });
    case 'revokeGrants':
      return change.grants.some(({ kind }) => kind === 'admin') ? withoutRole(change.role) : undefined;
    case 'deleteRole':
      return withoutRole(change.role);
    case 'revokeToken':
      return ({ tokens }) => ({ tokens: tokens.filter((each) => !isSameToken(each, change)) });
    case 'addToken': {
      if (!change.rule) return undefined;
      const added = { ...change, grants: grantsOfToken(change.grants, false) };
      return ({ tokens }) => {
        const at = tokens.findIndex((each) => isSameToken(each, change));
        return { tokens: at < 0 ? [...tokens, added] : change.replaces ? tokens.with(at, added) : tokens };
      };
    }
    case 'updateIssuer':
      return ({ issuers }) => ({ issuers: changed(issuers, change.issuer, (old) => ({ ...old, ...change.settings })) });
    case 'deleteIssuer':
      return ({ issuers, tokens }) => ({
        issuers: changed(issuers, change.issuer, () => undefined),
        tokens: tokens.filter(({ rule }) => rule?.issuer !== change.issuer),
      });
    default:
      return undefined;
  }
}

function withoutRole(role: string): Effect {
  return ({ roles }) => ({ roles: { get: (name) => (name === role ? undefined : roles.get(name)) } });
}

function isSameToken(a: AccessToken, b: Pick<Token, 'user' | 'name'>): boolean {
  return a.user === b.user && a.name === b.name;
}

function changed<Value>(map: ReadonlyMap<string, Value>, name: string, change: (value: Value) => Value | undefined) {
  const [copy, before] = [new Map(map), map.get(name)];
  const after = before && change(before);
  if (after) copy.set(name, after);
  else copy.delete(name);
  return copy;
}
