/** Prepares the change that sets a user's SASL password. */
import { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { userNotFound } from '../../core/machine/auth/errors.js';
import { asError } from '../../core/machine/failure.js';
import { checkAtMost } from '../../core/model/validate.js';
import type { Call } from '../../server/call/call.js';
import { dataKeyOf } from '../../server/config/encrypt.js';
import { encryptSaslPassword, SASL_NAMESPACE } from '../../server/secrets/sasl-passwords.js';

/** Encrypts a SASL password, then runs `step`. Check the caller's permissions first. */
export function withEncryptedPassword<Res>(
  call: Call<Res>,
  user: string,
  password: string,
  step: (encrypted: string) => void,
): void {
  checkAtMost('password', password.length, 'characters', limits.passwordLength);
  call.readAt(undefined, () => call.after(encrypt(call, user, password), step));
}

async function encrypt<Res>(call: Call<Res>, name: string, password: string): Promise<string> {
  const user = call.machine.auth.users.get(name);
  if (!user) throw asError(userNotFound(name));
  if (user.password && (await call.authenticator.isSamePassword(password, user.password.hash))) {
    const message =
      'the SASL password must differ from the login password, because DIGEST-MD5 makes a password easier to guess';
    throw new QuorateError('INVALID_FIELD', message, { field: 'password' });
  }
  return encryptSaslPassword(await dataKeyOf(call, SASL_NAMESPACE), name, password);
}
