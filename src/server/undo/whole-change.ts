/** Finds the rest of the change that an undo is part of, and says so if the undo leaves it. */

import type { Steps } from '../../base/async/steps.js';
import { groupIdOf } from '../../core/machine/changes/related-entries.js';
import type { ChangeEntry } from '../../core/model/change-entry.js';
import type { Access } from '../call/access.js';
import { visiblePart } from '../changes/visibility.js';
import { hasNoOwnChange } from './entry-targets.js';
import { isEffect, type Left, leftOf, obstacleTo } from './left.js';
import type { Plan } from './plan.js';

export interface WholePlan extends Plan, Left {
  /** The number of other entries of the same change that can be undone, whether or not the plan covers them. */
  readonly restOfChange: number;
}

const namedEntries = 5;

export const byId = (a: ChangeEntry, b: ChangeEntry) => a.id - b.id;

/** Returns the other entries of the groups that undoing these ones would leave in effect, newest first. */
export function* restOfChanges(call: Access, entries: readonly ChangeEntry[]): Steps<ChangeEntry[]> {
  const { changeLog } = call.machine;
  const releaseOf = (each: ChangeEntry) => ('release' in each ? each.release : undefined);
  const ids = new Set(entries.map(({ id }) => id));
  const releases = new Set(entries.map(releaseOf));
  // Any entry of a release stands for all of its documents.
  const wholeReleases = new Set(entries.flatMap((each) => (each.kind === 'release' ? each.release : [])));
  const rest: ChangeEntry[] = [];
  for (const entry of new Map(entries.map((each) => [groupIdOf(each), each])).values())
    for (const stored of changeLog.groupOf(entry)) {
      const each = !ids.has(stored.id) && visiblePart(changeLog, stored, call.permissions);
      if (!each || isEffect(each) || changeLog.undoneBy(stored)) continue;
      if (each.kind === 'release' ? releases.has(each.release) : wholeReleases.has(releaseOf(each) ?? 0)) continue;
      if (each.kind !== 'document' || !hasNoOwnChange(call.machine, each)) rest.push(each);
      yield;
    }
  return rest.sort(byId).reverse();
}

export function undoableOf({ machine }: Access, entries: readonly ChangeEntry[]): ChangeEntry[] {
  return entries.filter((each) => !obstacleTo(machine, each));
}

/**
 * Adds a warning if the plan leaves entries that could be undone.
 * @param remedy the option or command that undoes the whole change
 */
export function asPart(call: Access, plan: Plan, rest: readonly ChangeEntry[], remedy: string): WholePlan {
  const undoable = undoableOf(call, rest);
  const named = leftOf(call, undoable.slice(0, namedEntries)).left.map(({ id, summary }) => `entry ${id} (${summary})`);
  const more = undoable.length > named.length ? ` and ${undoable.length - named.length} more` : '';
  const warning = `this undoes only part of a change, and leaves ${named.join(', ')}${more}; ${remedy} undoes all of it`;
  const warnings = named.length > 0 ? [warning, ...plan.warnings] : plan.warnings;
  return { ...plan, warnings, restOfChange: undoable.length, ...leftOf(call, rest) };
}
