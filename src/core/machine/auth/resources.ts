/** The users, roles, tokens and issuers as the change log records them. */
import { unreachable } from '../../../base/assert.js';
import { need } from '../../model/grant.js';
import { grantText } from '../../model/grant-text.js';
import { Permissions } from '../../model/permissions.js';
import type { User } from '../../model/users.js';
import type { ResourceState } from '../changes/resource-entries.js';
import type { AuthChange } from '../commands/change-auth.js';
import { findSsoUser } from './sso-users.js';
import type { AuthTable } from './table.js';
import type { TokenName } from './token-changes.js';

export function resourcesOfChange(auth: AuthTable, change: AuthChange): ResourceState[] {
  switch (change.action) {
    case 'enable':
      return [...(change.admin ? [userState(auth, change.admin.user)] : []), authenticationState(auth)];
    case 'disable':
      return [authenticationState(auth)];
    case 'rotateSigningKey':
      return [{ ...authenticationState(auth), hidden: { sessionKey: auth.signingKey } }];
    case 'addUser':
    case 'setPassword':
    case 'setSaslPassword':
    case 'setPerson':
    case 'deleteUser':
    case 'grantRole':
    case 'revokeRole':
      return [userState(auth, change.user)];
    case 'syncSsoUser':
      return [userState(auth, findSsoUser(auth, change)?.name ?? '')];
    case 'addRole':
    case 'addGrants':
    case 'revokeGrants':
    case 'deleteRole': {
      const grants = auth.roles.get(change.role)?.grants;
      return [{ resource: access('role', change.role), fields: grants && { grants: grants.map(grantText) }, grants }];
    }
    case 'addToken':
    case 'revokeToken':
    case 'narrowToken':
      return [tokenState(auth, change)];
    case 'addIssuer':
    case 'updateIssuer':
    case 'deleteIssuer':
      return [issuerState(auth, change.issuer)];
    // Logins, and the records that members keep for them.
    case 'setSigningKey':
    case 'deriveToken':
    case 'announceExpiry':
    case 'setIssuerKeys':
    case 'endSession':
      return [];
    default:
      return unreachable(change);
  }
}

function access(type: 'user' | 'role' | 'token' | 'authentication', name: string) {
  return { kind: 'access', namespace: '', type, name } as const;
}

function authenticationState({ enabled }: AuthTable): ResourceState {
  return { resource: access('authentication', ''), fields: { enabled } };
}

function userState(auth: AuthTable, name: string): ResourceState {
  const user = auth.users.get(name);
  return {
    resource: access('user', name),
    fields: user && { roles: user.roles, person: user.person },
    hidden: { password: user?.password?.id, saslPassword: user?.sasl?.id },
    grants: grantsOf(auth, user),
  };
}

function grantsOf({ roles }: AuthTable, user: User | undefined) {
  return user?.roles.flatMap((role) => roles.get(role)?.grants ?? []);
}

function tokenState(auth: AuthTable, { user, name }: TokenName): ResourceState {
  const [token] = auth.tokens.all((each) => each.user === user && each.name === name);
  const allowed = Permissions.of(token?.grants ?? [], true);
  return {
    resource: access('token', `${user}/${name}`),
    fields: token && {
      grants: token.grants.map(grantText),
      expiresAtMs: token.expiresAtMs,
      issuer: token.rule?.issuer,
      claims: token.rule?.conditions.map(({ claim, value }) => `${claim}=${value}`),
    },
    // A token has no more than its user, however wide its own grants are.
    grants: grantsOf(auth, auth.users.get(user))?.filter((each) => 'verb' in each && allowed.allows(need.some(each))),
  };
}

function issuerState({ issuers }: AuthTable, name: string): ResourceState {
  const resource = { kind: 'issuer', namespace: '', name } as const;
  const issuer = issuers.get(name);
  if (!issuer) return { resource, fields: undefined };
  const { url, audience, inCluster, maxLifetimeMs, clientId, scopes, groupsClaim, staticKeys } = issuer;
  return {
    resource,
    fields: {
      url,
      audience,
      inCluster,
      maxLifetimeMs,
      clientId,
      scopes,
      groupsClaim,
      groupMap: issuer.groupMap.map(({ group, role }) => `${group}=${role}`),
      sessionLifetimeMs: issuer.sessionLifetimeMs || undefined,
      disableDeviceFlow: issuer.disableDeviceFlow || undefined,
    },
    hidden: {
      clientSecret: issuer.encryptedSecret,
      ca: issuer.ca,
      keys: staticKeys.map((key) => JSON.stringify(key)).join(),
    },
  };
}
