/** How protocols change users, roles and tokens. */
import { QuorateError } from '../base/errors.js';
import type { Revision } from '../base/ids.js';
import { since } from '../base/levels.js';
import { limits } from '../base/limits.js';
import type { AuthChange } from '../machine/commands/change-auth.js';
import type { Call } from './call.js';
import { atLevel } from './level.js';

export function changeAuth<Answer>(
  call: Call<Answer>,
  change: AuthChange,
  requestId: string,
  answer: (revision: Revision) => Answer,
): void {
  atLevel(call, change.action === 'setPerson' ? since.proposals : since.users, () =>
    call.apply({ kind: 'changeAuth', change }, requestId, 'changeAuth', (_result, revision) =>
      call.reply(answer(revision)),
    ),
  );
}

/** Hashing is costly: require first what the caller needs. @param password undefined: there is none, nor a hash */
export function withPasswordHash<Answer>(
  call: Call<Answer>,
  password: string | undefined,
  step: (hash: string | undefined) => void,
): void {
  if (password === undefined) step(undefined);
  else if (password.length <= limits.passwordLength) call.after(call.authenticator.hashNewPassword(password), step);
  else
    throw new QuorateError('INVALID_FIELD', `password must have at most ${limits.passwordLength} characters`, {
      field: 'password',
    });
}
