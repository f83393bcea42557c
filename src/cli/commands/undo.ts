import { type Command, Option } from 'commander';
import { QuorateError } from '../../base/errors.js';
import { printableShellWord } from '../../base/text/shell-word.js';
import type { UndoOptions, UndoPlan } from '../../client/index.js';
import { callCommand } from '../../terminal/call.js';
import { positive } from '../../terminal/parse.js';
import { type Session, withClient } from '../../terminal/session.js';
import type { Terminal } from '../../terminal/terminal.js';
import { yesOption } from '../risks.js';
import { addPreviewOptions, runUndo, type UndoFlags, wouldBeRefused } from '../undo-flow.js';
import { waitOption } from './config/adoption-text.js';
import { addAuthorOptions } from './config/change-options.js';

type Options = UndoFlags & { readonly whole?: boolean };

const rejections: readonly string[] = ['UNDO_BLOCKED', 'UNDO_CONFLICT', 'PERMISSION_DENIED'];

export function undoCommand(terminal: Terminal): Command {
  const command = callCommand('undo', 'undo a change of the timeline').argument(
    '<id>',
    'an ID from "quorate changes"',
    positive,
  );
  return addAuthorOptions(addPreviewOptions(command))
    .option('--whole', 'undo all entries of the same publication, push or apply (the default)')
    .addOption(new Option('--only', 'undo only this entry').conflicts('whole'))
    .option(
      '--force',
      "discard a later change too, and skip the trial of changed health checks and the service's minimum of usable instances",
    )
    .addOption(yesOption())
    .addOption(waitOption())
    .addHelpText(
      'after',
      `
Restores a changed or deleted document, aborts or rolls back a release, restores a schema, a policy or a service's
settings, or reverts a drain or an override. It works during a freeze. "quorate config rollback" returns many
documents to a time.

Examples:
  quorate undo 4711 --dry-run --diff
  quorate undo 4711 --comment "checkout fails with this limit"`,
    )
    .action((id: number, options: Options, self: Command) =>
      withClient(self, terminal, (session) => {
        const send = (undo: UndoOptions, preview?: UndoPlan) =>
          session.client.changes.undo(id, { ...undo, whole: !options.only }).catch(async (error: unknown) => {
            const isBlocked = preview?.restOfChange && !options.only && wouldBeRefused(preview, options);
            throw isBlocked ? await withOnlyCommand(error, id, options, session) : error;
          });
        return runUndo(send, { ...options, widens: !options.whole && !options.only }, session, terminal);
      }),
    );
}

/** Adds the command that undoes just the entry, if that would pass. */
async function withOnlyCommand(error: unknown, id: number, options: Options, { client }: Session): Promise<unknown> {
  if (!(error instanceof QuorateError) || !rejections.includes(error.reason)) return error;
  const { force, override } = options;
  const alone = await client.changes.undo(id, { dryRun: true, override }).catch(() => undefined);
  if (!alone || wouldBeRefused(alone, { force })) return error;
  const flags = `${force ? ' --force' : ''}${override ? ` --override ${printableShellWord(override)}` : ''}`;
  const advice = `"quorate undo ${id} --only${flags}" undoes just this entry`;
  return new QuorateError(error.reason, `${error.message}; ${advice}`, error.metadata);
}
