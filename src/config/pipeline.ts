/**
 * The way of every change of documents into the log. The member that took the call does the work, by the state that it has; the machine refuses the command as
 * stale if that has moved meanwhile, and the member begins again.
 */

import type { Revision } from '../base/ids.js';
import { limits } from '../base/limits.js';
import type { Command } from '../machine/commands/all.js';
import type { Machine } from '../machine/machine.js';
import { type Publication, withKeptTypes } from '../model/publication.js';
import type { Call, ResultKind, ResultOf } from '../server/call.js';
import { atLevel } from '../server/level.js';
import { needsPreparing, type Prepared, prepare } from './prepare.js';
import { levelToMerge, type Wish } from './wish.js';

export interface Submission<Kind extends ResultKind> {
  /** A function where it depends on the state, as that of a rollback does. */
  readonly wish: Wish | ((machine: Machine) => Wish);
  readonly requestId: string;
  /** Of the result. */
  readonly kind: Kind;
  /** May be called several times, and must have no effect. */
  command(publication: Publication): Command;
  /** @param publication has no changes if the result is the remembered one of an earlier request */
  done(result: ResultOf<Kind>, revision: Revision, publication: Prepared): void;
}

/** What goes wrong, and what `done` throws, is the answer. */
export function submitPublication<Answer, Kind extends ResultKind>(
  call: Call<Answer>,
  submission: Submission<Kind>,
): void {
  const { wish, requestId, kind, command, done } = submission;
  const wishAt = (machine: Machine): Wish => (typeof wish === 'function' ? wish(machine) : wish);
  let tries = 0;

  function send(publication: Prepared): void {
    const onStale = ++tries < limits.preparations ? prepareAndSend : undefined;
    const onResult = (result: ResultOf<Kind>, revision: Revision) => done(result, revision, publication);
    call.apply(command(publication), requestId, kind, onResult, onStale);
  }

  // After a barrier, so that nothing is refused by a schema that is gone.
  function prepareAndSend(): void {
    call.readAt(undefined, (machine) => {
      // A repeat gets the first answer, even if it would be refused by now.
      if (machine.remembers(requestId, call.principal))
        send({ changes: [], preconditions: [], preparedAt: machine.revision });
      else call.after(prepare(call, wishAt(machine)), send);
    });
  }

  const first = wishAt(call.machine);
  if (first.changes.some((change) => needsPreparing(call.machine, change))) {
    call.checkCommand(command(first), requestId);
    atLevel(call, levelToMerge(first.changes), prepareAndSend);
  } else send(withKeptTypes(first, call.machine));
}
