import { Argument, type Command } from 'commander';
import { ownerWarning } from '../../../base/documents/provenance.js';
import { recentRollbackText, repeatedRollback } from '../../../base/documents/recent-rollback.js';
import { QuorateError } from '../../../base/errors.js';
import { formatInstant, relateInstant } from '../../../base/text/instant.js';
import { wallNow } from '../../../base/wall-clock.js';
import type { UndoOptions, UndoPlan } from '../../../client/index.js';
import { callCommand } from '../../../terminal/call.js';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import { escapeControls } from '../../../terminal/output/table.js';
import { type DocumentName, documentPrefix, positive } from '../../../terminal/parse.js';
import { type Session, withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { optionalRead } from '../../optional-read.js';
import { Risks } from '../../risks.js';
import { addPreviewOptions, runUndo, splitsChange, type UndoFlags } from '../../undo-flow.js';
import { rejectTrailingSlash } from '../../unset-variable.js';
import { reportAdoption, waitOption } from './adoption-text.js';
import { addChangeOptions, type ChangeOptions, changeOptions } from './change-options.js';
import { stableVersion } from './former-version.js';
import { mergedText, printMergeWarnings } from './layering.js';

type Options = ChangeOptions & UndoFlags & { readonly to?: number | string };

export function rollbackCommand(terminal: Terminal): Command {
  const command = callCommand('rollback', 'roll back a document, a prefix or a namespace to an earlier version or time')
    .addArgument(
      new Argument('<documents>', 'one document, a prefix such as prod/web/, or a namespace').argParser(documentPrefix),
    )
    .option(
      '--to <version|time>',
      'a version, a duration ago such as 30m, or a timestamp (default: the previous version of a document)',
      versionOrTime,
    );
  return addChangeOptions(addPreviewOptions(command))
    .option('-y, --yes', 'do not ask for confirmation; a prefix or a namespace needs it without a terminal')
    .addOption(waitOption())
    .addHelpText(
      'after',
      `
A rollback publishes the earlier content as new versions, and works during a freeze. With a time, it also deletes
the documents that were created since, recreates those that were deleted, and aborts the releases that were started.
Without --to, it aborts the document's open release if there is one, and exits with 4 if the last change was itself
an undo from the last hour. A time from "quorate config history" selects that version. In a terminal, it asks before
it deletes a document, replaces a rollback from the last hour, or undoes only part of a change.

Examples:
  quorate config rollback prod/db/url
  quorate config rollback prod/db/url --to 3 --comment "4 was wrong"
  quorate config rollback prod/web/ --to 30m --dry-run --diff
  quorate config rollback prod --to "2027-03-01 09:00 Europe/Paris" --yes`,
    )
    .action((name: DocumentName, options: Options, self: Command) => {
      const { to, dryRun, diff } = options;
      const isFolder = name.key === '' || /[/*]$/.test(name.key);
      if (isFolder && typeof to !== 'string')
        throw new CommandError('a prefix or a namespace is rolled back to a time, such as --to 30m', CommandExit.USAGE);
      // Without --yes, someone sees the preview before anything changes.
      if (name.key === '' && options.yes && !dryRun) rejectTrailingSlash(self.args, 'the rollback');
      if (typeof to === 'number' && diff && !dryRun)
        throw new CommandError('with a version, --diff needs --dry-run', CommandExit.USAGE);
      return withClient(self, terminal, (session) =>
        typeof to === 'number' && !dryRun && !options.override
          ? toVersion(name, to, options, session, terminal)
          : withPreview(name, isFolder, options, session, terminal),
      );
    });
}

function versionOrTime(text: string): number | string {
  return /^-?[\d.]*$/.test(text) ? positive(text) : text;
}

function withPreview(
  { namespace, key }: DocumentName,
  isFolder: boolean,
  options: Options,
  session: Session,
  terminal: Terminal,
): Promise<void> {
  const selection = {
    namespace,
    ...(isFolder ? { prefix: key.replace(/\*$/, '') } : { key }),
    ifVersion: options.ifVersion,
  };
  const send = async (undo: UndoOptions, preview?: UndoPlan) => {
    // A duration would mean another time after the confirmation.
    const to = preview?.toMs === undefined ? options.to : new Date(preview.toMs);
    const plan = await session.client.config.undo({ ...selection, to }, undo).catch(withOwnFlag);
    if (!preview && plan.toMs !== undefined && !session.format)
      terminal.write(`back to ${formatInstant(plan.toMs)} (${relateInstant(plan.toMs, Date.now())}):\n`);
    return plan;
  };
  // Members do not reject the preview, and their rejection of the rollback would come after the confirmation.
  const objection = ({ steps }: UndoPlan) =>
    options.to === undefined ? repeatedRollback({ namespace, key }, steps) : undefined;
  const flags = { ...options, force: options.replace, isWide: isFolder, isRollback: true, objection };
  return runUndo(send, flags, session, terminal);
}

/** The member's advice is for `quorate undo`, whose --force is --replace here. */
function withOwnFlag(error: unknown): never {
  if (!(error instanceof QuorateError) || error.reason !== 'UNDO_CONFLICT') throw error;
  throw new QuorateError(error.reason, error.message.replace('; --force ', '; --replace '), error.metadata);
}

/** Asks the planner what the rollback would do. If the cluster or the caller cannot, the history tells part of it. */
async function risksOf(name: DocumentName, to: number, { client: { config }, connection: { timeoutMs } }: Session) {
  const again = 'Roll it back again?';
  const plan = await optionalRead(config.undo({ ...name, to }, { dryRun: true, timeoutMs }));
  if (plan?.steps.length) {
    const own = plan.steps.find((step) => step.kind === 'document' && step.name === name.key);
    // The document would be merged with its current layers again, and keep its value.
    if (own?.action === 'none' && own.toVersion)
      throw new QuorateError(
        'UNDO_BLOCKED',
        escapeControls(`cannot roll back ${name.namespace}/${name.key}: ${own.blocked}; roll back the layer instead`),
      );
    const partly = splitsChange(plan) ? 'Roll back only this document?' : undefined;
    const warnings = [...plan.warnings, ...(own?.warnings ?? [])];
    return { warnings, question: plan.steps.some((step) => step.recentRollback) ? again : partly };
  }
  const stable = await stableVersion(config, name);
  const recent = stable && recentRollbackText(stable, wallNow());
  return { warnings: recent ? [`${name.namespace}/${name.key}: ${recent}`] : [], question: recent && again };
}

/** Writes with the RPC that members of every version have. */
async function toVersion(
  name: DocumentName,
  version: number,
  options: Options,
  session: Session,
  terminal: Terminal,
): Promise<void> {
  const { client, format, currentUser, printResult } = session;
  const risks = new Risks(session, terminal);
  const { warnings, question } = await risksOf(name, version, session);
  for (const warning of warnings) terminal.writeError(`warning: ${escapeControls(warning)}`);
  if (question) {
    risks.note();
    await risks.confirm(question, options);
  }
  const published = await client.config.rollback(name, version, await changeOptions(options, currentUser));
  printResult(
    { ...name, ...published, toVersion: version },
    () =>
      `${name.namespace}/${name.key}: version ${published.version} with the content of version ${version}${mergedText(name, published.merged)}`,
  );
  const owner = published.directory && ownerWarning(published.directory);
  if (owner && !warnings.includes(owner)) terminal.writeError(`warning: ${escapeControls(owner)}`);
  printMergeWarnings(published.merged, terminal);
  reportAdoption(published.uptake, format, terminal);
}
