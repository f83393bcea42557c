/** Formats the plan of an undo for output. */
import { formatInstant } from '../base/text/instant.js';
import type { ConfigClient, UndoPlan, UndoStep } from '../client/index.js';
import { difference, diffText } from '../terminal/output/diff-text.js';
import { placeholderFor } from '../terminal/output/document-format.js';
import { counted, escapeControls } from '../terminal/output/table.js';
import type { Terminal } from '../terminal/terminal.js';

export function stepText(step: UndoStep): string {
  const { namespace, name, instance, summary, fromVersion, blocked, changedSince, warnings } = step;
  const lines = [
    `${namespace}${name && `/${name}`}${instance ? ` ${instance}` : ''}${fromVersion ? ` (version ${fromVersion})` : ''}: ${summary}`,
    ...(blocked ? [`  blocked: ${blocked}`] : []),
    ...(changedSince ? [`  changed since: ${changedSince}`] : []),
    ...warnings.map((warning) => `  warning: ${warning}`),
  ];
  return lines.map(escapeControls).join('\n');
}

/** Lists the entries that stay in effect, each with the way to undo it. */
export function leftLines({ left = [], moreLeft = 0, toMs }: UndoPlan): string[] {
  if (left.length === 0) return [];
  const count = counted(left.length + moreLeft, 'entry', 'entries');
  const listing = toMs === undefined ? 'quorate changes' : `quorate changes --since ${formatInstant(toMs)}`;
  return [
    `this leaves ${count} ${toMs === undefined ? 'of the same change' : 'since then'} in effect:`,
    ...left.map(
      ({ id, summary, undoable, remedy }) => `  ${id}  ${summary}  (${undoable ? '' : 'no undo: '}${remedy})`,
    ),
    ...(moreLeft > 0 ? [`  and ${moreLeft} more, which "${listing}" lists`] : []),
  ].map(escapeControls);
}

/** Explains a plan without steps. It claims the earlier state only if nothing is known to differ from it. */
export function nothingText({ left = [], warnings, toMs }: UndoPlan): string {
  if (left.length === 0 && warnings.length === 0) return 'nothing to undo: it is already in that state';
  return toMs === undefined ? 'nothing to undo for this entry' : 'nothing to undo in the selected documents';
}

/** Counts the steps that are taken, such as "3 changes in one revision". */
export function extentText({ steps, revisions }: UndoPlan): string {
  const blocked = steps.filter((step) => step.blocked).length;
  const extent = `${counted(steps.length - blocked, 'change')} in ${revisions === 1 ? 'one revision' : `${revisions} revisions`}`;
  return blocked > 0 ? `${extent}, without ${blocked} blocked` : extent;
}

/** Returns undefined if the step restores no content. Secrets are neither fetched nor shown. */
export async function stepDiff(config: ConfigClient, step: UndoStep, terminal: Terminal): Promise<string | undefined> {
  const { fromText = '', toText = '' } = step;
  if (step.kind === 'schema') return diffText(difference(Buffer.from(fromText), Buffer.from(toText)), terminal);
  if (step.kind !== 'document' || (step.action === 'merge' && !step.remerged) || step.action === 'none')
    return undefined;
  if (step.remerged && step.mergedText === undefined) return '(no diff: the merged values are too large for a preview)';
  const name = { namespace: step.namespace, key: step.name };
  const read = async (version: number | undefined, withoutValues: boolean) =>
    version ? (await config.history(name, { limit: 1, beforeVersion: version + 1, withoutValues }))[0] : undefined;
  const sides = (withoutValues: boolean) =>
    Promise.all([read(step.fromVersion, withoutValues), read(step.toVersion, withoutValues)]);
  if ((await sides(true)).some((side) => side?.secret)) return '(secret)';
  const [from, to] = await sides(false);
  if (step.mergedText !== undefined) return diffText(difference(from?.value, Buffer.from(step.mergedText)), terminal);
  return placeholderFor(to) ?? diffText(difference(from?.value, to?.value), terminal);
}
