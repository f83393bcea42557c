/** Shared helpers with which all protocols change users, roles and tokens. */
import { QuorateError } from '../../base/errors.js';
import type { Revision } from '../../base/ids.js';
import { since } from '../../base/levels.js';
import { limits } from '../../base/limits.js';
import type { AuthChange } from '../../core/machine/commands/change-auth.js';
import type { VerbOf } from '../../core/model/grant.js';
import type { Call } from './call.js';
import { atLevel } from './level.js';

export function changeAuth<Res>(
  call: Call<Res>,
  change: AuthChange,
  requestId: string,
  toResponse: (revision: Revision) => Res,
): void {
  atLevel(call, levelFor(change), () =>
    call.apply({ kind: 'changeAuth', change }, requestId, 'changeAuth', (_result, revision) =>
      call.reply(toResponse(revision)),
    ),
  );
}

/**
 * The feature level that each verb requires. A member that does not know a verb would deny writes that other members
 * apply.
 */
const levelOfVerb: Readonly<Record<VerbOf<'config'>, number>> = {
  read: since.users,
  write: since.users,
  approve: since.proposals,
  override: since.proposals,
  secrets: since.secrets,
};

function levelFor(change: AuthChange): number {
  if (change.action === 'setPerson') return since.proposals;
  if (change.action === 'setSaslPassword') return since.sasl;
  const grants = 'grants' in change ? change.grants : [];
  if (grants.some(({ kind }) => kind === 'node')) return since.agents;
  const used = Object.entries(levelOfVerb).filter(([verb]) =>
    grants.some((grant) => grant.kind === 'config' && grant.verb === verb),
  );
  return Math.max(since.users, ...used.map(([, level]) => level));
}

/**
 * Hashes a password, then runs `step`. Hashing is expensive, so check the caller's permissions first.
 * @param password if undefined, `step` receives no hash
 */
export function withPasswordHash<Res>(
  call: Call<Res>,
  password: string | undefined,
  step: (hash: string | undefined) => void,
): void {
  if (password === undefined) step(undefined);
  else if (password.length <= limits.passwordLength)
    call.after(call.authenticator.hashNewPassword(password, call.caller.userId), step);
  else
    throw new QuorateError('INVALID_FIELD', `password must have at most ${limits.passwordLength} characters`, {
      field: 'password',
    });
}
