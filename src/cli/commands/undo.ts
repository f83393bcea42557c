import { type Command, Option } from 'commander';
import { callCommand } from '../../terminal/call.js';
import { positive } from '../../terminal/parse.js';
import { type Session, withClient } from '../../terminal/session.js';
import type { Terminal } from '../../terminal/terminal.js';
import { isAttended, yesOption } from '../risks.js';
import { addPreviewOptions, runUndo, type UndoFlags } from '../undo-flow.js';
import { waitOption } from './config/adoption-text.js';
import { addAuthorOptions } from './config/change-options.js';

type Options = UndoFlags & { readonly whole?: boolean };

export function undoCommand(terminal: Terminal): Command {
  const command = callCommand('undo', 'undo a change of the timeline').argument(
    '<id>',
    'an ID from "quorate changes"',
    positive,
  );
  return addAuthorOptions(addPreviewOptions(command))
    .option('--whole', 'undo all entries of the same publication, push or apply (the default in a terminal)')
    .addOption(new Option('--only', 'undo only this entry (the default in scripts and with --yes)').conflicts('whole'))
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
      withClient(self, terminal, async (session) => {
        // A script can run in a terminal too, so an undo is widened only if a person will confirm it.
        const canAsk = !options.yes && isAttended(session, terminal);
        const isWidened = canAsk && !options.whole && !options.only && (await isPart(id, session));
        if (isWidened) terminal.write(`entry ${id} is part of a larger change; --only undoes just this entry\n`);
        const whole = options.whole || isWidened;
        const flags = { ...options, isWide: isWidened };
        await runUndo((undo) => session.client.changes.undo(id, { ...undo, whole }), flags, session, terminal);
      }),
    );
}

/** Returns true if undoing only the entry would leave others of the same change that could be undone. */
async function isPart(id: number, { client }: Session): Promise<boolean> {
  const { left = [] } = await client.changes.undo(id, { dryRun: true });
  return left.some(({ undoable }) => undoable);
}
