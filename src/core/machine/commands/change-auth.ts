/** The command that changes users, roles, tokens and issuers. */

import { unreachable } from '../../../base/assert.js';
import { need } from '../../model/grant.js';
import { message } from '../../model/messages/message.js';
import type { Token } from '../../model/users.js';
import { deriveToken, isExtension, type TokenDerivation } from '../auth/derived-tokens.js';
import type { LoginSession } from '../auth/ended-sessions.js';
import {
  addIssuer,
  deleteIssuer,
  type FetchedKeys,
  type IssuerUpdate,
  type NewIssuer,
  setIssuerKeys,
  updateIssuer,
} from '../auth/issuer-changes.js';
import { accessDigest, checkLockout } from '../auth/lockout.js';
import { resourcesOfChange } from '../auth/resources.js';
import { addGrants, addRole, deleteRole, type RoleGrants, revokeGrants } from '../auth/role-changes.js';
import { type SsoLogin, syncSsoUser } from '../auth/sso-users.js';
import type { AuthTable } from '../auth/table.js';
import {
  addToken,
  announceExpiry,
  type NewToken,
  narrowToken,
  revokeToken,
  type TokenGrants,
  type TokenName,
} from '../auth/token-changes.js';
import {
  addUser,
  deleteUser,
  ensureAdmin,
  grantRole,
  type NewUser,
  revokeRole,
  setPassword,
  setPerson,
  setSaslPassword,
  type UserRole,
} from '../auth/user-changes.js';
import { staleError } from '../config/staleness.js';
import { levelTooLow } from '../failure.js';
import { scopes } from '../gate.js';
import { compactRemoved } from '../namespaces/handover.js';
import type { Parts } from '../parts.js';
import { replaySince } from '../replay-levels.js';
import { surchargeOfAuth } from '../surcharge.js';
import type { ErrorResult } from '../types.js';
import type { CommandType } from './command-type.js';

/** Stored in the log as JSON, so the field names are part of the log format. */
export type AuthChange = AuthAction & {
  /** Rejects the change if no administrator with a password would remain. */
  readonly preventsLockout?: true;
  /** The caller's accessDigest when the member found that the change does not lock it out. */
  readonly ifAccess?: string | undefined;
};

type AuthAction =
  /** If authentication was disabled, `signingKey` replaces the old key, which invalidates existing sessions. */
  | { readonly action: 'enable'; readonly signingKey: string; readonly admin?: NewUser | undefined }
  /** Has no effect if a signing key already exists. */
  | { readonly action: 'setSigningKey'; readonly signingKey: string }
  | { readonly action: 'rotateSigningKey'; readonly signingKey: string }
  | { readonly action: 'disable' }
  | ({ readonly action: 'addUser'; readonly roles?: readonly string[] } & NewUser)
  /** With `byUser`, users may change their own password without admin permission. */
  | ({ readonly action: 'setPassword'; readonly byUser?: true } & NewUser)
  /** Without `encrypted`, the SASL password is removed. */
  | { readonly action: 'setSaslPassword'; readonly user: string; readonly encrypted?: string | undefined }
  | { readonly action: 'setPerson'; readonly user: string; readonly person?: string | undefined }
  | { readonly action: 'deleteUser'; readonly user: string }
  | ({ readonly action: 'grantRole' | 'revokeRole' } & UserRole)
  | ({ readonly action: 'addRole' | 'addGrants' | 'revokeGrants' } & RoleGrants)
  | { readonly action: 'deleteRole'; readonly role: string }
  | ({ readonly action: 'addToken' } & NewToken)
  | ({ readonly action: 'revokeToken' } & TokenName)
  /** `grants` are those that the token loses. */
  | ({ readonly action: 'narrowToken' } & TokenGrants)
  | ({ readonly action: 'deriveToken' } & TokenDerivation)
  /** A member sends it in its own name, when it sees a token in use that will soon expire. */
  | { readonly action: 'announceExpiry'; readonly sha256: string }
  | ({ readonly action: 'addIssuer' } & NewIssuer)
  | ({ readonly action: 'updateIssuer' } & IssuerUpdate)
  | { readonly action: 'deleteIssuer'; readonly issuer: string }
  /** Members send it in their own name, when the keys that they fetched differ from the stored ones. */
  | ({ readonly action: 'setIssuerKeys' } & FetchedKeys)
  /** Members send it in their own name, when a person logs in for the first time or with other groups. */
  | ({ readonly action: 'syncSsoUser' } & SsoLogin)
  /** Members send it in their own name, so that no quota can keep a user from logging out. */
  | ({ readonly action: 'endSession' } & LoginSession);

export interface ChangeAuthCommand {
  readonly kind: 'changeAuth';
  readonly change: AuthChange;
}

/** The frequent changes that give nobody new access. Any other counts as one that might. */
const grantsNothing: ReadonlySet<AuthChange['action']> = new Set([
  'deriveToken',
  'revokeToken',
  'narrowToken',
  'announceExpiry',
  'setIssuerKeys',
  'endSession',
] as const);

export const changeAuth: CommandType<'changeAuth', ChangeAuthCommand> = {
  toMessage: ({ change }) => ({ json: JSON.stringify(change) }),
  fromMessage: ({ json }) => ({ kind: 'changeAuth', change: JSON.parse(json) as AuthChange }),
  /** Users manage their own password and tokens. A token may not, or it could extend its own access past its expiry. */
  missingPermission(permissions, { change }, { auth }, principal) {
    if (change.action === 'deriveToken' && change.parent === principal) return undefined;
    const holder = auth.holderOf(principal);
    const isOwn = holder !== undefined && !holder.token && holder.user.name === ownerOf(change);
    return isOwn ? undefined : permissions.missing(need.admin);
  },
  validate({ auth, level, principal }, { change: { ifAccess } }) {
    const hasMoved = ifAccess && level >= replaySince.fullTimeline && ifAccess !== accessDigest(auth, principal);
    return hasMoved ? staleError(message('changedSinceRead')) : undefined;
  },
  scope: scopes.noNamespace,
  timeline: {
    entries: ['access', 'issuer'],
    resources: ({ auth }, { change }) => resourcesOfChange(auth, change),
    omits: ['housekeeping'],
  },
  undo: {
    access: () =>
      'an undo never grants access; use "quorate grant", "quorate revoke", "quorate user" or "quorate token"',
    issuer: () => 'an undo never grants access; use "quorate issuer"',
  },
  apply(parts, { change }) {
    if (parts.level < replaySince.users) return levelTooLow('users need all members to know them');
    const checksLockout = change.preventsLockout && parts.level >= replaySince.lockoutCheck;
    const keepsRevision = change.action === 'deriveToken' && isExtension(parts.auth, change);
    const revocable = parts.level >= replaySince.revokedTokens ? tokensAtStake(parts.auth, change) : [];
    const error = (checksLockout ? checkLockout(parts.auth, change) : undefined) ?? applyChange(parts, change);
    if (error) return error;
    const revoked = revocable.filter(({ sha256 }) => !parts.auth.tokens.get(sha256));
    parts.auth.revokedTokens.add(revoked, parts.wallMs);
    if (!grantsNothing.has(change.action)) compactRemoved(parts);
    if (!keepsRevision)
      parts.auth.commit(change.action === 'enable' || (parts.auth.enabled && change.action !== 'disable'));
    return { kind: 'ok' };
  },
  // An operator must be able to log in to a full cluster to free memory, so the quota rejects only large auth records.
  growth: ({ auth }, { change }) => ({ kind: 'none', bytes: 0, surcharge: surchargeOfChange(auth, change) }),
};

/** Returns the tokens that the change might revoke. Other changes delete only expired or outdated ones. */
function tokensAtStake({ tokens }: AuthTable, change: AuthChange): Token[] {
  if (change.action === 'deleteIssuer') return tokens.all(({ derived }) => derived !== undefined);
  const revokes = change.action === 'revokeToken' || change.action === 'narrowToken' || change.action === 'deleteUser';
  return revokes ? tokens.all(({ user }) => user === change.user) : [];
}

function surchargeOfChange(auth: AuthTable, change: AuthChange): number {
  const addedTo = (record: unknown): number => surchargeOfAuth([record, change]) - surchargeOfAuth(record);
  switch (change.action) {
    case 'addUser':
    case 'addRole':
    case 'addToken':
      return addedTo(undefined);
    case 'addGrants':
      return addedTo(auth.roles.get(change.role));
    case 'grantRole':
      return addedTo(auth.users.get(change.user));
    default:
      return 0;
  }
}

function ownerOf(change: AuthChange): string | undefined {
  if (change.action === 'setPassword') return change.byUser && change.user;
  // A rule could capture the JWTs of other users' workloads, or make them ambiguous.
  if (change.action === 'addToken' && change.rule) return undefined;
  return change.action === 'addToken' || change.action === 'revokeToken' ? change.user : undefined;
}

function applyChange(parts: Parts, change: AuthChange): ErrorResult | undefined {
  const { auth, quotas, wallMs } = parts;
  switch (change.action) {
    case 'enable': {
      const error = ensureAdmin(parts, change.admin);
      if (!error && !auth.enabled) auth.signingKey = change.signingKey;
      return error;
    }
    case 'setSigningKey':
      auth.signingKey ??= change.signingKey;
      return undefined;
    case 'rotateSigningKey':
      auth.rotateSigningKey(change.signingKey);
      return undefined;
    case 'disable':
      // Disabling authentication keeps login sessions valid, so a retried request is still deduplicated under its user.
      return undefined;
    case 'addUser':
      return addUser(parts, change, change.roles);
    case 'setPassword':
      return setPassword(parts, change);
    case 'setSaslPassword':
      return setSaslPassword(parts, change.user, change.encrypted);
    case 'setPerson':
      return setPerson(auth, change.user, change.person);
    case 'deleteUser': {
      const error = deleteUser(auth, change.user);
      if (!error) quotas.delete({ scope: 'user', name: change.user });
      return error;
    }
    case 'grantRole':
      return grantRole(auth, change);
    case 'revokeRole':
      return revokeRole(auth, change);
    case 'addRole':
      return addRole(auth, change);
    case 'addGrants':
      return addGrants(auth, change);
    case 'revokeGrants':
      return revokeGrants(auth, change);
    case 'deleteRole':
      return deleteRole(auth, change.role);
    case 'addToken':
      return addToken(parts, change);
    case 'revokeToken':
      return revokeToken(parts, change);
    case 'narrowToken':
      return narrowToken(parts, change);
    case 'announceExpiry':
      announceExpiry(parts, change.sha256);
      return undefined;
    case 'deriveToken':
      return deriveToken(auth, change, wallMs);
    case 'addIssuer':
      return addIssuer(parts, change);
    case 'updateIssuer':
      return updateIssuer(parts, change);
    case 'deleteIssuer':
      return deleteIssuer(parts, change.issuer);
    case 'setIssuerKeys':
      return setIssuerKeys(auth, change);
    case 'syncSsoUser':
      return syncSsoUser(auth, change);
    case 'endSession':
      auth.endedSessions.add(change, wallMs);
      return undefined;
    default:
      return unreachable(change);
  }
}
