import { isProvisional } from '../../base/errors.js';
import { wallNow } from '../../base/wall-clock.js';
import { asError } from '../../core/machine/failure.js';
import type { Access } from '../call/access.js';
import { checkDeletions } from './in-use.js';
import { type Prepared, prepare } from './prepare.js';
import type { ChangeCommand } from './publish.js';
import type { PublishRequest } from './publish-request.js';

/** The checks of a release do not depend on its canaries, so its plan may be missing. */
type CheckedCommand = ChangeCommand | (PublishRequest & { readonly kind: 'releaseBegin' });

/** Throws the error that publishing the command would cause on this member's state, without writing anything. */
export async function dryRun(call: Access, command: CheckedCommand, { skipsSchemas = false } = {}): Promise<Prepared> {
  const { merged, ...publication } = await prepare(call, command.changes, { dryRun: true, skipsSchemas });
  const prepared = { ...command, ...publication };
  const { machine, caller } = call;
  const wallMs = wallNow();
  const rejection =
    prepared.kind === 'releaseBegin'
      ? machine.checkRelease(prepared, wallMs)
      : machine.check(prepared, caller.principal, wallMs);
  if (rejection && !isProvisional(rejection.reason)) throw asError(rejection);
  await checkDeletions(call, prepared);
  return { ...publication, merged };
}
