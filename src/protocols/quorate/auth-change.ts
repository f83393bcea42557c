/** Validates requests that change users, roles and tokens, and converts them to commands. */

import { NEVER_MS } from '../../base/auth/never.js';
import { tokenHash } from '../../base/auth/token-secret.js';
import { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { wallNow } from '../../base/wall-clock.js';
import type { RoleGrants } from '../../core/machine/auth/role-changes.js';
import type { AuthChange } from '../../core/machine/commands/change-auth.js';
import { type Grant, need } from '../../core/model/grant.js';
import { parseGrant } from '../../core/model/grant-text.js';
import { conditionsOf } from '../../core/model/rule.js';
import {
  checkAuthName,
  checkIssuerName,
  checkRange,
  checkRequestId,
  checkTokenHash,
  invalidField,
} from '../../core/model/validate.js';
import { newSigningKey } from '../../server/auth/sessions.js';
import { changeAuth, withPasswordHash } from '../../server/call/change-auth.js';
import { headerOf } from '../../server/call/header.js';
import type { UnaryCall } from '../../server/call/unary-call.js';
import type { AuthRole, ChangeAuthRequest, ChangeAuthResponseIn, NewToken } from '../../wire/proto/gen/quorate.js';
import { tokenView } from './auth-reads.js';
import { ownRemains } from './remains.js';
import { withEncryptedPassword } from './sasl-password.js';

type ChangeCall = UnaryCall<ChangeAuthResponseIn>;

/**
 * @param options.preventsLockout keeps an administrator who can log in to the console. A caller with a client
 * certificate is exempt, because it needs no password to get back in.
 */
export function onChange(request: ChangeAuthRequest, call: ChangeCall, { preventsLockout = false } = {}): void {
  const { requestId, enable, addUser, setPassword, addToken, revokeToken } = request;
  checkRequestId(requestId);
  const holder = call.machine.auth.holderOf(call.caller.principal);
  const own = setPassword ?? addToken ?? revokeToken;
  const user = own?.user || holder?.user.name || '';
  const needs = own && !addToken?.rule && !holder?.token && user === holder?.user.name ? [] : [need.admin];
  // Detect a retry of a request that removed its own caller's permission, for example by enabling authentication. The
  // retry gets the original response instead of a denial, and its password is not hashed again.
  const isRepeat =
    call.machine.hasCachedOutcome(requestId, call.caller.principal) && call.caller.denialOf(needs) !== undefined;
  if (!isRepeat) call.require(...needs);
  const change = changeOf(request, user);
  const password = (enable ?? addUser ?? setPassword)?.password || undefined;
  const isProtected = preventsLockout && !isRepeat && holder?.user.id !== call.caller.principal;
  const { permissions } = call;
  const submit = (prepared: AuthChange): void =>
    changeAuth(call, isProtected ? { ...prepared, preventsLockout: true } : prepared, requestId, (revision) => {
      const token = change.action === 'addToken' ? call.machine.auth.tokens.get(change.sha256) : undefined;
      const remains = holder && ownRemains(call, change, holder.user.name, permissions);
      return { header: headerOf(call.replica, revision), token: token && tokenView(call.machine.auth, token), remains };
    });
  const saslPassword = isRepeat ? undefined : request.setSaslPassword?.password;
  if (change.action === 'setSaslPassword' && saslPassword)
    withEncryptedPassword(call, change.user, saslPassword, (encrypted) => submit({ ...change, encrypted }));
  else withPasswordHash(call, change, isRepeat ? undefined : password, submit);
}

/**
 * Converts a ChangeAuth request to a validated change.
 * @param user the owner of the password or token
 */
function changeOf(request: ChangeAuthRequest, user: string): AuthChange {
  const { enable, addUser, deleteUser, grantRole, revokeRole, addRole, deleteRole, addGrants, revokeGrants } = request;
  if (enable) {
    if (enable.password === '') throw missing('password');
    return { action: 'enable', signingKey: newSigningKey(), admin: { user: checkAuthName(enable.user, 'user') } };
  }
  if (request.disable) return { action: 'disable' };
  if (request.rotateSessionKey) return { action: 'rotateSigningKey', signingKey: newSigningKey() };
  if (addUser) return { action: 'addUser', user: checkAuthName(addUser.user, 'user'), roles: rolesOf(addUser.roles) };
  if (request.setPassword) return { action: 'setPassword', user: checkAuthName(user, 'user'), byUser: true };
  if (request.setSaslPassword)
    return { action: 'setSaslPassword', user: checkAuthName(request.setSaslPassword.user, 'user') };
  if (deleteUser !== undefined) return { action: 'deleteUser', user: checkAuthName(deleteUser, 'user') };
  if (request.setPerson) {
    const { user: name, person } = request.setPerson;
    return {
      action: 'setPerson',
      user: checkAuthName(name, 'user'),
      person: person ? checkAuthName(person, 'person') : undefined,
    };
  }
  const userRole = grantRole ?? revokeRole;
  if (userRole) {
    const names = { user: checkAuthName(userRole.user, 'user'), role: checkAuthName(userRole.role, 'role') };
    return { action: grantRole ? 'grantRole' : 'revokeRole', ...names };
  }
  if (addRole) return { action: 'addRole', ...roleGrantsOf(addRole) };
  if (deleteRole !== undefined) return { action: 'deleteRole', role: checkAuthName(deleteRole, 'role') };
  if (addGrants) return { action: 'addGrants', ...roleGrantsOf(addGrants) };
  if (revokeGrants) return { action: 'revokeGrants', ...roleGrantsOf(revokeGrants) };
  if (request.addToken) return tokenOf(request.addToken, checkAuthName(user, 'user'));
  if (!request.revokeToken) throw missing('change');
  return {
    action: 'revokeToken',
    user: checkAuthName(user, 'user'),
    name: checkAuthName(request.revokeToken.name, 'name'),
  };
}

function rolesOf(roles: readonly string[]): readonly string[] {
  if (roles.length > limits.rolesPerUser)
    throw new QuorateError('AUTH_LIMIT', `a user can have at most ${limits.rolesPerUser} roles`);
  return roles.map((role) => checkAuthName(role, 'role'));
}

function roleGrantsOf({ name, grants }: AuthRole): RoleGrants {
  return { role: checkAuthName(name, 'role'), grants: grantsOf(grants) };
}

function grantsOf(texts: readonly string[]): readonly Grant[] {
  if (texts.join('').length > limits.roleGrantBytes)
    throw new QuorateError('AUTH_LIMIT', `grants must not exceed ${limits.roleGrantBytes} characters in total`);
  return texts.map(parseGrant);
}

function tokenOf({ name, sha256, grants, ttlMs, secrets, rule, replace }: NewToken, user: string): AuthChange {
  if (!rule) checkTokenHash(sha256);
  checkRange(ttlMs, 'ttl_ms', 1, limits.maxTokenMs);
  const expiresAtMs = rule && ttlMs === 0 ? NEVER_MS : wallNow() + (ttlMs || limits.tokenMs);
  const token = {
    user,
    name: checkAuthName(name, 'name'),
    sha256,
    grants: grantsOf(grants),
    expiresAtMs,
    readsSecrets: secrets || undefined,
  };
  if (!rule) {
    if (replace) throw invalidField('replace', 'applies only to rules');
    return { action: 'addToken', ...token };
  }
  if (sha256 !== '') throw invalidField('sha256', 'must be empty, because a rule has no secret');
  if (name.includes('/')) throw invalidField('name', 'of a rule must not contain "/"');
  checkIssuerName(rule.issuer, 'issuer');
  return {
    action: 'addToken',
    ...token,
    sha256: `rule:${tokenHash(JSON.stringify([user, name]))}`,
    rule: { issuer: rule.issuer, conditions: conditionsOf(rule.claims) },
    replaces: replace || undefined,
  };
}

function missing(field: string): QuorateError {
  return new QuorateError('INVALID_FIELD', `${field} is missing`, { field });
}
