import { isProvisional } from '../../base/errors.js';
import { asError } from '../../core/machine/failure.js';
import { KEYED_HASH } from '../../core/model/secret.js';
import type { Access } from '../call/access.js';
import { markSecrets } from './encrypt.js';
import { type Merged, mergeAndCheck } from './merge-and-check.js';
import type { ChangeCommand } from './publish.js';
import type { RequestedChange } from './publish-request.js';

/**
 * Throws the error that publishing the command would cause on this member's state. It writes nothing, so secrets are
 * not encrypted: the first one in a namespace would create a data key.
 */
export async function dryRun(call: Access, command: ChangeCommand): Promise<Merged[]> {
  const preparedAt = call.revision;
  const { changes, merged } = await mergeAndCheck(call, markSecrets(call, command.changes));
  const prepared = { ...command, changes: changes.map(asIfEncrypted), preparedAt };
  const { machine, caller } = call;
  const rejection =
    prepared.kind === 'releaseBegin'
      ? machine.checkRelease(prepared)
      : machine.check(prepared, caller.principal, caller.wallMs);
  if (rejection && !isProvisional(rejection.reason)) throw asError(rejection);
  return merged;
}

function asIfEncrypted(change: RequestedChange): RequestedChange {
  const { content } = change;
  return content !== 'delete' && content.secret ? { ...change, content: { ...content, sha256: KEYED_HASH } } : change;
}
