/** Plans the undo of one entry of the change log, or of the whole change that it is part of. */

import { QuorateError } from '../../base/errors.js';
import type { ChangeEntry } from '../../core/model/change-entry.js';
import { type DocumentName, fullName } from '../../core/model/config-keys.js';
import { need } from '../../core/model/grant.js';
import type { Access } from '../call/access.js';
import { inSteps } from '../call/async-call.js';
import type { Call } from '../call/call.js';
import { hasNoOwnChange } from './entry-targets.js';
import { leftOf, obstacleTo } from './left.js';
import type { Plan } from './plan.js';
import { type PlanOptions, planUndo } from './planner.js';
import { asPart, byId, restOfChanges, undoableOf, type WholePlan } from './whole-change.js';

/** @throws QuorateError NOT_UNDOABLE */
export async function planEntry<Res>(call: Call<Res>, entry: ChangeEntry, options: PlanOptions): Promise<WholePlan> {
  const obstacle = obstacleTo(call.machine, entry);
  if (obstacle)
    throw new QuorateError('NOT_UNDOABLE', `entry ${entry.id} cannot be undone: ${obstacle}`, { id: String(entry.id) });
  const rest = await inSteps(call, restOfChanges(call, [entry]));
  if (!options.whole) return asPart(call, await planUndo(call, [entry], options), rest, '--whole');
  const undoable = undoableOf(call, rest);
  // A dependent returns with its layer, and keeps any later change of its own.
  const follows = undoable.length > 0 && entry.kind === 'document' && hasNoOwnChange(call.machine, entry);
  const entries = [...undoable, ...(follows ? [] : [entry])].sort(byId);
  const left = rest.filter((each) => obstacleTo(call.machine, each));
  let plan = await planUndo(call, entries, options);
  const stranded = strandedDependents(call, entry, plan);
  // The undo must not succeed without the entry that was asked for, so that one gets its blocked step.
  if (follows && stranded.some(({ id }) => id === entry.id))
    plan = await planUndo(call, [...entries, entry].sort(byId), options);
  const others = stranded.filter(({ id }) => id !== entry.id);
  const obstacles = new Map(others.map(({ id }) => [id, 'it came from a layer that you may not read']));
  return { ...plan, restOfChange: undoable.length, ...leftOf(call, [...left, ...others], obstacles) };
}

/** Returns the dependents in the entry's group that the plan leaves, because the caller cannot see their layer's entry. */
function strandedDependents({ machine, permissions }: Access, entry: ChangeEntry, { steps }: Plan): ChangeEntry[] {
  const planned = new Set(
    steps.filter(({ kind }) => kind === 'document').map(({ namespace, name }) => fullName({ namespace, key: name })),
  );
  const isHidden = ({ namespace, key }: DocumentName) => !permissions.allows(need.document('read', namespace, key));
  const stranded: ChangeEntry[] = [];
  for (const each of machine.changeLog.groupOf(entry)) {
    if (each.kind !== 'document' || isHidden(each) || !each.layers?.some(isHidden)) continue;
    if (!planned.has(fullName(each)) && !machine.changeLog.undoneBy(each)) stranded.push(each);
  }
  return stranded;
}
