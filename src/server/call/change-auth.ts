/** Shared helpers with which all protocols change users, roles and tokens. */
import { isProvisional, QuorateError } from '../../base/errors.js';
import type { Revision } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { accessDigest } from '../../core/machine/auth/lockout.js';
import type { AuthChange } from '../../core/machine/commands/change-auth.js';
import { asError } from '../../core/machine/failure.js';
import { checkChange, needsChecks } from '../auth/change-checks.js';
import { isSaslPassword } from '../secrets/sasl-passwords.js';
import type { Call } from './call.js';

export function changeAuth<Res>(
  call: Call<Res>,
  change: AuthChange,
  requestId: string,
  toResponse: (revision: Revision) => Res,
): void {
  const submit = (checked: AuthChange): void =>
    call.execute({ kind: 'changeAuth', change: checked }, requestId, ({ result, revision }) => {
      if (result.kind !== 'error') call.reply(toResponse(revision));
      // Another change to the caller's access came first, so check again.
      else if (isProvisional(result.reason)) changeAuth(call, change, requestId, toResponse);
      else throw asError(result);
    });
  const isRetry = (): boolean => call.machine.hasCachedOutcome(requestId, call.caller.principal);
  if (!needsChecks(change) || isRetry()) submit(change);
  else
    call.readAt(undefined, ({ auth }) => {
      if (!isRetry()) checkChange(auth, call.caller, change);
      submit(auth.enabled ? { ...change, ifAccess: accessDigest(auth, call.caller.principal) } : change);
    });
}

/**
 * Hashes a password, then runs `step` with the hash added to the change. Hashing is expensive, so check the caller's
 * permissions first.
 * @param password if undefined, `step` receives the change as it is
 */
export function withPasswordHash<Res>(
  call: Call<Res>,
  change: AuthChange,
  password: string | undefined,
  step: (change: AuthChange) => void,
): void {
  if (password === undefined) step(change);
  else if (password.length <= limits.passwordLength)
    call.after(call.authenticator.hashNewPassword(password, call.caller.userId), (hash) => {
      // Check after hashing, so that this is no cheap way to guess a SASL password.
      checkNotSaslPassword(call, change, password);
      step(withHash(change, hash));
    });
  else
    throw new QuorateError('INVALID_FIELD', `password must have at most ${limits.passwordLength} characters`, {
      field: 'password',
    });
}

function checkNotSaslPassword<Res>(call: Call<Res>, change: AuthChange, password: string): void {
  const name = change.action === 'enable' ? change.admin?.user : change.action === 'setPassword' && change.user;
  const user = name && call.machine.auth.users.get(name);
  if (!user || !isSaslPassword(call.keyring, user, password)) return;
  const message =
    'the login password must differ from the SASL password, because DIGEST-MD5 makes a password easier to guess';
  throw new QuorateError('INVALID_FIELD', message, { field: 'password' });
}

function withHash(change: AuthChange, passwordHash: string): AuthChange {
  if (change.action === 'enable') return { ...change, admin: change.admin && { ...change.admin, passwordHash } };
  return change.action === 'addUser' || change.action === 'setPassword' ? { ...change, passwordHash } : change;
}
