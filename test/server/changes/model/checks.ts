/** The model's rules. They come from the manual and from what callers meant, not from the commands' declarations. */
import { reasonOf } from '../../../../src/client/errors.js';
import type { Operation } from './operations.js';
import { changedSubjects, isAbout, partsOf, stateOf } from './state.js';
import type { Commit, Intent, World } from './world.js';

/** See "Freezes" in docs/reference/releases.md. */
const frozenTypes = ['document', 'schema', 'settings', 'threshold', 'history', 'release'];
export const undoableTypes = ['document', 'schema', 'policy', 'settings', 'status', 'weight'];

export function* violationsOf({ intent, wallMs, before, after, entries }: Commit): Generator<string> {
  for (const subject of changedSubjects(before, after)) {
    const { type, namespace } = partsOf(subject);
    const what = `"${intent.name}" changed ${subject} from ${before.get(subject)} to ${after.get(subject)}`;
    if (!intent.isByOwner && !entries.some((entry) => isAbout(entry, subject))) yield `no entry: ${what}`;
    const { untilMs = 0 } = JSON.parse(before.get(`freeze ${namespace}`) ?? '{}');
    if (wallMs < untilMs && frozenTypes.includes(type) && !intent.passesFreeze) yield `frozen: ${what}`;
    if (intent.undoes && undoableTypes.includes(type) && discardsLater(intent.undoes, subject, before.get(subject)))
      yield `lost update: ${what}`;
    if (intent.isByOperator && after.get(subject) === '[]') yield `locked out: ${what}`;
  }
}

/** Undoing the start of a release also undoes its promotion, which is another commit. */
function discardsLater({ before, after }: Commit, subject: string, value: string | undefined): boolean {
  return before.get(subject) !== after.get(subject) && after.get(subject) !== value;
}

/**
 * Plays a second person who answers the same alert, and undoes the newest entry. If that is an undo, she must be warned.
 * @param warned collects the kinds of steps that she was warned about
 */
export function secondResponder({ log, root }: World, violations: string[], warned: Set<string>): Operation {
  const undoes = log.commits.findLast(({ entries }) => entries.length > 0);
  const intent: Intent = { name: 'second responder', passesFreeze: true, isUndo: true, undoes };
  const run = async () => {
    const { id = 0 } = undoes?.entries.find(({ automatic }) => !automatic) ?? {};
    const { steps, warnings, token } = await root.changes.undo(id, { whole: true, dryRun: true });
    // A document that follows its layer is covered by the layer's warning.
    for (const { kind, name, action, recentRollback } of undoes?.intent.isUndo ? steps : [])
      if (recentRollback && warnings.some((each) => each.includes(recentRollback))) warned.add(kind);
      else if (action !== 'merge' && action !== 'abort') violations.push(`no warning: entry ${id}, ${kind} ${name}`);
    await root.changes.undo(id, { whole: true, ifPlan: token });
  };
  return { ...intent, run };
}

/**
 * Undoes every commit, newest first.
 * @returns the violations, and the types of the subjects that were restored
 */
export async function undoAll({ log, root, replica }: World) {
  const violations: string[] = [];
  const restored = new Set<string>();
  for (const { intent, before, after, entries } of log.commits.filter((each) => each.entries.length > 0).reverse()) {
    const start = stateOf(replica.machine);
    const left: string[] = [];
    const subjects = changedSubjects(before, after);
    // A layer precedes its dependents, which return with it.
    for (const entry of entries.toReversed()) {
      const { undoable } = await root.changes.get(entry.id);
      const reason = await root.changes.undo(entry.id).then(() => undefined, reasonOf);
      if (reason === 'UNDO_BLOCKED' || (reason === 'NOT_UNDOABLE' && !undoable))
        left.push(...subjects.filter((subject) => isAbout(entry, subject)));
    }
    const end = stateOf(replica.machine);
    for (const subject of new Set([...subjects, ...changedSubjects(start, end)])) {
      const { type } = partsOf(subject);
      // A later change was left, which its own undo has said. A release cannot go back a step: its undo aborts it.
      if (intent.isByOwner || left.includes(subject) || start.get(subject) !== after.get(subject)) continue;
      const expected = type === 'release' ? undefined : before.get(subject);
      if (end.get(subject) === expected) restored.add(type);
      else
        violations.push(
          `not restored: after undoing "${intent.name}", ${subject} is ${end.get(subject)} instead of ${expected}`,
        );
    }
  }
  return { violations, restored };
}
