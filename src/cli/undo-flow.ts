/** The common part of `config rollback` and `undo`: preview, confirm, and carry out exactly what was shown. */

import type { Command } from 'commander';
import { inOrder } from '../base/async/concurrently.js';
import { QuorateError } from '../base/errors.js';
import type { Undone, UndoOptions, UndoPlan, UndoStep } from '../client/index.js';
import { confirmed } from '../terminal/auth/prompts.js';
import { CommandError, CommandExit } from '../terminal/exit-codes.js';
import { writeContent } from '../terminal/output/printable.js';
import { counted, escapeControls } from '../terminal/output/table.js';
import type { Session } from '../terminal/session.js';
import type { Terminal } from '../terminal/terminal.js';
import { reportAdoption } from './commands/config/adoption-text.js';
import { overrideOption } from './override-option.js';
import { Risks } from './risks.js';
import { extentText, leftLines, nothingText, stepDiff, stepText } from './undo-text.js';

export interface UndoFlags {
  readonly dryRun?: boolean | undefined;
  readonly diff?: boolean | undefined;
  readonly partial?: boolean | undefined;
  readonly force?: boolean | undefined;
  readonly override?: string | undefined;
  /** Set if the user has chosen to undo only part of a change. */
  readonly only?: boolean | undefined;
  /** Set if the undo covers the whole change, although the user has named only one entry. */
  readonly widens?: boolean;
  /** Skips the confirmation. */
  readonly yes?: boolean | undefined;
  /** True for an undo that needs a confirmation even if nothing looks risky, such as that of a namespace. */
  readonly isWide?: boolean;
  /** Returns the reason to reject the previewed undo, if there is one. */
  readonly objection?: (preview: UndoPlan) => string | undefined;
  /** True for `config rollback`, which deletes even a document in use, because nothing may delay it. */
  readonly isRollback?: boolean;
  readonly author?: string | undefined;
  readonly comment?: string | undefined;
  readonly commit?: string | undefined;
  readonly wait?: number | undefined;
}

/** @param preview the dry run, once there has been one */
type Send = (options: UndoOptions, preview?: UndoPlan) => Promise<Undone>;

export function addPreviewOptions(command: Command): Command {
  return command
    .option('--dry-run', 'show what would change, without changing it')
    .option('--diff', 'also show the diff of each document and schema')
    .option('--partial', 'skip what cannot be undone, instead of changing nothing')
    .addOption(overrideOption('bypass the freeze, release policy or review that blocks a step'));
}

export async function runUndo(send: Send, flags: UndoFlags, session: Session, terminal: Terminal): Promise<void> {
  const { format, printResult } = session;
  const { dryRun, partial, force, override, comment, commit } = flags;
  const preview = await send({ dryRun: true, override });
  const objection = flags.objection?.(preview);
  if (objection && !dryRun) throw new QuorateError('UNDO_CONFLICT', escapeControls(objection));
  const isWidened = flags.widens && Boolean(preview.restOfChange);
  if (isWidened && !format) terminal.write('this entry is part of a larger change; --only undoes just the entry\n');
  if (!format) await show(preview, flags, session, terminal);
  for (const warning of preview.warnings) terminal.writeError(`warning: ${escapeControls(warning)}`);
  if (preview.steps.length === 0) return printResult(preview, () => nothingText(preview));
  const isRefused = wouldBeRefused(preview, flags);
  const risks = new Risks(session, terminal);
  const taken = preview.steps.filter(({ blocked }) => !blocked);
  if (taken.some(isRisky) || (splitsChange(preview) && !flags.only) || isWidened) risks.note();
  const deletions = taken.filter(({ kind, action }) => kind === 'document' && action === 'delete');
  await risks.checkDeletions(
    deletions.map(({ namespace, name }) => ({ namespace, key: name })),
    !flags.isRollback,
  );
  if (objection) return printResult(preview, () => `dry run: the undo would be refused: ${escapeControls(objection)}`);
  if (dryRun) {
    const outcome = isRefused ? `would be refused${remedyOf(preview, flags)}` : `would make ${extentText(preview)}`;
    return printResult(preview, () => `dry run: the undo ${outcome}`);
  }
  const question = questionOf(preview, taken);
  // The member explains a refusal, so there is nothing to confirm.
  if (!isRefused && !flags.isWide) await risks.confirm(question, flags);
  else if (!isRefused && !flags.yes && !(await confirmed(question, session)))
    throw new CommandError(`this would make ${extentText(preview)}: confirm with --yes`, CommandExit.USAGE);
  const author = flags.author ?? (await session.currentUser());
  const options = { ifPlan: preview.token, partial, force, override, author, comment, commit, waitMs: flags.wait };
  const { revision, applied, uptake } = await send(options, preview);
  // The response to a retry has no steps.
  printResult(
    { ...preview, revision, applied, uptake },
    () => `undone at revision ${revision}: ${extentText(preview)}`,
  );
  reportAdoption(uptake, format, terminal);
}

export function wouldBeRefused({ revisions, steps }: UndoPlan, { partial, force }: UndoFlags): boolean {
  return revisions === 0 || steps.some((step) => (step.blocked ? !partial : step.changedSince && !force));
}

/** A rollback to a time also lists unrelated entries in `left`. */
export function splitsChange({ toMs, left = [], restOfChange = 0 }: UndoPlan): boolean {
  return toMs === undefined ? left.some(({ undoable }) => undoable) : restOfChange > 0;
}

function isRisky({ kind, action, recentRollback, warnings }: UndoStep): boolean {
  return action === 'delete' || recentRollback !== undefined || (kind === 'schema' && warnings.length > 0);
}

function questionOf(plan: UndoPlan, taken: readonly UndoStep[]): string {
  const deletions = taken.filter(({ action }) => action === 'delete').length;
  if (plan.steps.length === 1 && deletions === 1) return 'Delete it?';
  if (plan.steps.length === 1 && taken[0]?.recentRollback) return 'Roll it back again?';
  return `Make ${extentText(plan)}${deletions > 0 ? `, including ${counted(deletions, 'deletion')}` : ''}?`;
}

async function show(plan: UndoPlan, { diff }: UndoFlags, { client }: Session, terminal: Terminal): Promise<void> {
  const withDiff = async (step: UndoStep) => ({ step, text: diff && (await stepDiff(client.config, step, terminal)) });
  for await (const { step, text } of inOrder(plan.steps, withDiff)) {
    terminal.write(`${stepText(step)}\n`);
    if (text) writeContent(terminal, `${text}\n`);
  }
  for (const line of leftLines(plan)) terminal.write(`${line}\n`);
  if (plan.revisions > 1)
    terminal.writeError('warning: this does not fit into one revision, so readers will see it in parts');
}

function remedyOf({ steps, revisions }: UndoPlan, { partial }: UndoFlags): string {
  if (revisions === 0) return '';
  return !partial && steps.some(({ blocked }) => blocked)
    ? ' without --partial'
    : ', because it would discard a later change';
}
