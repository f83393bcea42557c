/**
 * Publishes documents. The member that received the request merges layers, validates schemas and encrypts secrets
 * against its local state. If that state has changed by the time the command is applied, the state machine rejects the
 * command as stale and the member retries.
 */

import type { Revision } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { wallNow } from '../../base/wall-clock.js';
import type { Command } from '../../core/machine/commands/all.js';
import type { ConfigPublishCommand } from '../../core/machine/commands/config-publish.js';
import type { ConfigRollbackCommand } from '../../core/machine/commands/config-rollback.js';
import type { ProposeCommand } from '../../core/machine/commands/propose.js';
import type { ReleaseBeginCommand } from '../../core/machine/commands/release-begin.js';
import { asError } from '../../core/machine/failure.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import { type ConfigChange, withKeptType } from '../../core/model/publication.js';
import { execute, readBarrier } from '../call/async-call.js';
import { type Call, resultOf } from '../call/call.js';
import { checkDeletions } from './in-use.js';
import type { Merged } from './merge-and-check.js';
import { needsPreparing, type Prepared, prepare } from './prepare.js';
import { asRequested, type RequestedChange } from './publish-request.js';

/** A command that lists its changes. */
export type ChangeCommand = ConfigPublishCommand | ReleaseBeginCommand | ProposeCommand;
/** A command whose changes have not been prepared yet. */
export type PublishCommand = ChangeCommand | ConfigRollbackCommand;

interface Applied {
  readonly revision: Revision;
  /** The new version of each change. */
  readonly versions: readonly number[];
}

export interface Published extends Applied {
  /** Includes the dependents of changed layers. Empty if the request was a duplicate. */
  readonly changes: readonly ConfigChange[];
  readonly merged?: Merged[] | undefined;
}

/**
 * A command that needs no preparation is queued before this returns, which preserves the order of writes on a
 * connection.
 */
export async function publish<Res>(call: Call<Res>, command: PublishCommand, requestId: string): Promise<Published> {
  const requested = changesOf(command, call.machine);
  const isPlain = !requested.some((change) => needsPreparing(call.machine, change));

  for (let attempt = 1; ; attempt++) {
    let prepared: Prepared;
    if (isPlain && attempt === 1) prepared = { changes: requested.map((change) => withKeptType(change, call.machine)) };
    else {
      // Wait for a read barrier, or a schema that was just deleted on another member could still reject the request.
      await readBarrier(call);
      // A duplicate request gets the original response, even if it would now be rejected.
      prepared = call.machine.hasCachedOutcome(requestId, call.caller.principal)
        ? { changes: [], preparedAt: call.revision }
        : await prepare(call, changesOf(command, call.machine));
      await checkDeletions(call, { ...command, ...prepared });
    }
    const applied = await tryApply(call, withPrepared(command, prepared), requestId, attempt);
    if (applied) return { changes: prepared.changes, merged: prepared.merged, ...applied };
  }
}

/**
 * Makes one attempt to apply a command built from local state. Resolves to undefined if the command was stale and
 * should be rebuilt.
 * @throws QuorateError if the state machine rejects the command; PUBLICATION_STALE after the last attempt
 */
export async function tryApply<Res>(
  call: Call<Res>,
  command: Command,
  requestId: string,
  attempt: number,
): Promise<Applied | undefined> {
  const outcome = await execute(call, command, requestId);
  const { result, revision } = outcome;
  if (result.kind !== 'error') return { revision, versions: resultOf(outcome, 'configPublish').versions };
  if (result.reason === 'PUBLICATION_STALE' && attempt < limits.prepareAttempts) return undefined;
  throw asError(result);
}

function changesOf(command: PublishCommand, machine: StateMachine): readonly RequestedChange[] {
  if (command.kind !== 'configRollback') return command.changes;
  const { namespace, key, toVersion, ifVersion } = command;
  const target = machine.configVersion(namespace, key, toVersion);
  // Return no changes for a version that cannot be restored, and let the state machine report why.
  if (!target || target.deleted || target.forgotten) return [];
  return [{ namespace, key, content: asRequested(target), ifVersion }];
}

function withPrepared(command: PublishCommand, { merged: _, ...publication }: Prepared): PublishCommand {
  // Take the timestamp now: preparation can take seconds, and history should show the time of the write.
  const publishedAtMs = wallNow();
  if (command.kind !== 'configRollback') return { ...command, ...publication, publishedAtMs };
  const prepared = publication.preparedAt === undefined ? undefined : { ...publication, preconditions: [] };
  return { ...command, prepared, publishedAtMs };
}
