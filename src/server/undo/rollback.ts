/** Plans a rollback of selected documents, as the undo of the entries that it discards. */

import { groupIdOf } from '../../core/machine/changes/related-entries.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { ChangeEntry } from '../../core/model/change-entry.js';
import { fullName } from '../../core/model/config-keys.js';
import { inSteps } from '../call/async-call.js';
import type { Call } from '../call/call.js';
import { scan } from '../changes/scan.js';
import { hasNoOwnChange } from './entry-targets.js';
import { leftOf, leftSince } from './left.js';
import { type PlanOptions, planUndo } from './planner.js';
import { covers, type Selection, type Targets } from './targets.js';
import { asPart, byId, restOfChanges, undoableOf, type WholePlan } from './whole-change.js';

const namedCommands = 3;

/** @param toMs set for a rollback to a time, which also lists the unrelated entries that it leaves */
export async function planRollback<Res>(
  call: Call<Res>,
  selection: Selection,
  targets: Targets,
  options: PlanOptions,
  toMs?: number,
): Promise<WholePlan> {
  const discarded = await discardedBy(call.machine, targets);
  const rest = (await inSteps(call, restOfChanges(call, discarded))).filter((each) => !covers(selection, each));
  const undoable = undoableOf(call, rest);
  const added = new Set(options.whole ? undoable : []);
  const plan = await planUndo(call, [...added].sort(byId), options, targets);
  const stays = rest.filter((each) => !added.has(each));
  const described = options.whole
    ? { ...plan, restOfChange: undoable.length, ...leftOf(call, stays) }
    : asPart(call, plan, rest, commandsFor(discarded, undoable));
  return toMs === undefined ? described : { ...described, ...(await leftSince(call, selection, toMs, [...added])) };
}

/** Returns the entries whose effect the targets remove, newest first. An entry and its earlier undo cancel out. */
async function discardedBy(machine: StateMachine, { documents, aborts }: Targets): Promise<ChangeEntry[]> {
  /** Follows each document's ancestry backward. `ancestor` is the newest version that can still be in effect. */
  const open = new Map(
    documents
      .filter(({ action }) => action !== 'none')
      .map((target) => [fullName(target), { target, ancestor: Number.POSITIVE_INFINITY }]),
  );
  const releases = new Set(aborts.map(({ release }) => release.id));
  const found: ChangeEntry[] = [];
  await scan(machine.changeLog.before(), (entry) => {
    if (entry.kind === 'release' && entry.action === 'started' && releases.delete(entry.release)) found.push(entry);
    const state = entry.kind === 'document' && open.get(fullName(entry));
    // The ancestry ends where the namespace was removed, although the version numbers continue.
    if (state && machine.changeLog.wasRemovedAfter(entry)) open.delete(fullName(entry));
    else if (state && entry.version <= state.ancestor) {
      const { restores, action } = state.target;
      const back = entry.undoesCreation ? 0 : entry.rollbackTo;
      const counts = action === 'merge' ? entry.layers : !hasNoOwnChange(machine, entry);
      if (entry.version > restores && counts && (back === undefined || back < restores)) found.push(entry);
      state.ancestor = back ?? entry.previousVersion ?? entry.version - 1;
      if (state.ancestor <= restores) open.delete(fullName(entry));
    }
    return open.size + releases.size > 0;
  });
  return found;
}

function commandsFor(discarded: readonly ChangeEntry[], rest: readonly ChangeEntry[]): string {
  const split = new Set(rest.map(groupIdOf));
  const commands = discarded
    .filter((each) => split.delete(groupIdOf(each)))
    .map(({ id }) => `"quorate undo ${id} --whole"`);
  return commands.slice(0, namedCommands).join(', then ') + (commands.length > namedCommands ? ' and so on' : '');
}
